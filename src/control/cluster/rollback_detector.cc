#include "control/cluster/rollback_detector.h"

#include <algorithm>

#include "control/cluster/restored_volumes.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/json/json.h"
#include "store/store/epochs.h"

namespace skerry::app {
namespace {

// Written when all volumes are held. Its value is the ID of the epoch that lost writes, unless that one continued.
// Below it is the last report of each node.
constexpr char kLastHoldKey[] = "/skerry/lost-writes";

// A node repeats its report to every server until a person acts, but causes only one hold.
Status hold_volumes_once(store::Store& store, const Clock& clock, std::string_view node, const store::Observation& seen,
                         int64_t current_epoch) {
  const auto has_value = [](const Result<store::Value>& stored, const std::string& text) {
    return stored && stored->value && *stored->value == text;
  };
  const std::string key = kLastHoldKey + ("/" + std::string(node)), epoch = std::to_string(seen.epoch_id);
  const std::string report = epoch + "." + std::to_string(seen.revision);
  if (has_value(store.get(key), report)) return {};
  const Result<store::Value> hold = store.get(kLastHoldKey);
  const bool is_known_loss =
      has_value(hold, epoch) || (hold && std::max(seen.revision, seen.last_write) < hold->revision);
  TRY(mark_synchronous_volumes(store, clock, is_known_loss ? node : ""));
  store::Transaction handled;
  handled.deletes = true;  // A full store accepts it too.
  handled.operations.push_back({store::Operation::Kind::kPut, key, make_bytes(report)});
  if (!is_known_loss)
    handled.operations.push_back(
        {store::Operation::Kind::kPut, kLastHoldKey, make_bytes(seen.epoch_id == current_epoch ? "none" : epoch)});
  TRY(store.commit(std::move(handled)));
  LOG_WARN("server", "node " << node
                             << " has seen writes that the datastore lacks, as after a start from an old disk image. "
                                "Synchronous volumes wait for their copies. See the node's condition ServerEstranged");
  return {};
}

Result<std::string> stored_cluster_uid(store::Store& store) {
  const store::Value stored = TRY(store.get("/registry/namespaces/kube-system"));
  if (!stored.value) return internal_error(stored.key + " cannot be read");
  const Json system = TRY(json::parse_json(*stored.value));
  return json::str(system, {"metadata", "uid"});
}

}  // namespace

Result<api::epoch_check::Answer> RollbackDetector::check(std::string_view node, std::string_view question) {
  TRY(store_.barrier());
  const int64_t revision = store_.revision();  // Read first, so that it is not of a later epoch.
  const store::Epochs epochs = TRY(store::epochs_of(store_));
  api::epoch_check::Answer answer;
  if (epochs.empty()) return answer;
  const store::Epoch& current = epochs.back();
  // Only leaders of earlier versions have served since a restore.
  if (raft_cluster_ != 0 && static_cast<uint64_t>(current.origin) != raft_cluster_) return answer;
  answer.epoch = std::to_string(current.id) + "." + std::to_string(current.start) + "." + std::to_string(revision);

  auto terms = split(question, ',');
  terms.resize(3);
  for (auto& term : terms) term = term.substr(term.find('=') + 1);
  const auto seen = store::parse_observation(terms[0]);
  if (!seen || store::was_restored_since(epochs, *seen)) return answer;
  const auto lacking_id = parse_int(terms[2]);
  const bool differs = std::max(seen->revision, seen->last_write) > revision || store::contradicts(epochs, *seen) ||
                       (lacking_id && store::is_still_lost(epochs, *seen, *lacking_id));
  if (!differs) return answer;
  if (const std::string cluster = TRY(stored_cluster_uid(store_)); cluster != terms[1]) return answer;
  const std::lock_guard lock(one_hold_at_a_time_);
  TRY(hold_volumes_once(store_, clock_, node, *seen, current.id));
  answer.lacks_writes = true;
  return answer;
}

}  // namespace skerry::app
