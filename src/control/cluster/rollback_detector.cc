#include "control/cluster/rollback_detector.h"

#include <algorithm>

#include "control/cluster/restored_volumes.h"
#include "lib/base/log.h"
#include "store/store/epochs.h"

namespace skerry::app {

Result<api::epoch_check::Answer> RollbackDetector::check(std::string_view node, std::string_view observation) {
  TRY(store_.barrier());
  const int64_t revision = store_.revision();  // Read first, so that it is not of a later epoch.
  const store::Epochs epochs = store::epochs_of(store_);
  api::epoch_check::Answer answer;
  if (epochs.empty()) return answer;
  const store::Epoch& current = epochs.back();
  answer.epoch = std::to_string(current.id) + "." + std::to_string(current.start) + "." + std::to_string(revision);
  const auto seen = store::parse_observation(observation);
  answer.lacks_writes = seen && !store::was_restored_since(epochs, *seen) &&
                        (std::max(seen->revision, seen->last_write) > revision || store::contradicts(epochs, *seen));
  if (!answer.lacks_writes) return answer;

  auto reported = reported_.lock();
  int64_t& reported_in = (*reported)[std::string(node)];
  if (reported_in == current.id) return answer;
  TRY(mark_synchronous_volumes(store_, clock_));
  reported_in = current.id;
  LOG_WARN("server", "node " << node
                             << " has seen writes that the datastore lacks, as after a start from an old disk image. "
                                "Synchronous volumes wait for their copies. See the node's condition ServerEstranged");
  return answer;
}

}  // namespace skerry::app
