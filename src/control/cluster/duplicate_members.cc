#include "control/cluster/duplicate_members.h"

#include "kube/api/node_faults.h"
#include "lib/base/log.h"
#include "lib/base/random.h"
#include "lib/base/strings.h"

namespace skerry::app {

void report_duplicate_member(const raft::Peer& duplicate, const raft::Members& members, client::Client& client,
                             client::EventRecorder& events) {
  namespace faults = api::node_faults;
  const raft::Member* member = raft::find_member(members, duplicate.id);
  if (member == nullptr) return;
  const std::string message = faults::duplicate_message(duplicate.address, member->address);
  LOG_WARN("server", member->name << ": " << message);
  events.record({"v1", "Node", "", member->name, member->name, "", ""}, "Warning", faults::kDuplicateReason, message);
  Json patch;
  patch["metadata"]["annotations"][faults::kDuplicateMachine] =
      hex_encode(SystemRandom().bytes(8)) + " " + duplicate.address;
  const auto annotated = client.patch(api::kNodes, "", member->name, api::PatchType::kMerge, std::move(patch));
  if (!annotated && !annotated.error().is(Reason::kNotFound))
    LOG_WARN("server", "cannot annotate node " << member->name << ": " << annotated.error().message);
}

}  // namespace skerry::app
