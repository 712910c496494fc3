#include "node/agent/machine_claim_watcher.h"

#include "kube/api/node_faults.h"
#include "lib/os/sysinfo.h"

namespace skerry::agent {

MachineClaimWatcher::MachineClaimWatcher(NodeCore& core, MachineClaim& claim)
    : core_(core), claim_(claim), queue_("machine-claim", *this, core.uplink_work()) {
  core.mirror().on_fresh([this](const api::Gvr& gvr) {
    if (gvr == api::kNodes) queue_.enqueue(core_.options().node_name);
  });
  core.mirror().source(api::kNodes).add_handler([this](const api::ObjectPtr&, const api::ObjectPtr& node) {
    if (node && node->meta().name == core_.options().node_name) queue_.enqueue(node->meta().name);
  });
}

void MachineClaimWatcher::start() {
  on_return_.emplace(core_.uplink(), [this] {
    claim_.note_outage();
    queue_.enqueue(core_.options().node_name);
  });
  queue_.start();
}

void MachineClaimWatcher::stop() {
  on_return_.reset();
  queue_.stop();
}

Result<client::Outcome> MachineClaimWatcher::reconcile(const client::Key& name) {
  const api::ObjectPtr mirrored = core_.mirror().source(api::kNodes).get(name);
  if (!mirrored || !core_.mirror().fresh(api::kNodes)) return client::Outcome{};
  const Json node = mirrored->json();
  const milliseconds again = claim_.is_settled(node) ? milliseconds(0) : claim_.advance().value_or(seconds(10));
  if (const std::string rejected = claim_.take_rejected(); !rejected.empty())
    core_.events().record_for_node("Warning", api::node_faults::kDuplicateReason,
                                   api::node_faults::duplicate_message(rejected, core_.options().node_ip.get()));
  if (claim_.is_settled(node)) restore_status(node);
  return client::Outcome{again};
}

// If this machine was disconnected, the other one may have written its own status.
void MachineClaimWatcher::restore_status(const Json& node) {
  if (!json::find(node, {"metadata", "annotations"}).contains(api::node_faults::kDuplicateMachine)) return;
  const Json& addresses = json::list_of(json::find(node, "status"), "addresses");
  if (addresses.empty() || json::str(addresses[0], "address") != core_.options().node_ip.get() ||
      json::str(node, {"status", "nodeInfo", "bootID"}) != os::boot_id())
    core_.status().send_status_again();
}

}  // namespace skerry::agent
