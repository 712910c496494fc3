#include "node/agent/machine_claim.h"

#include <filesystem>
#include <utility>

#include "kube/api/node_faults.h"
#include "lib/base/random.h"
#include "lib/base/strings.h"
#include "lib/os/sysinfo.h"

namespace skerry::agent {
namespace {

namespace faults = api::node_faults;

constexpr seconds kClaimAnswerTimeout{30};

// It survives a restart of Skerry. Containers share the boot ID of their host, but not the network namespace.
std::string this_machine() {
  std::error_code ignored;
  return os::boot_id() + " " + std::filesystem::read_symlink("/proc/self/ns/net", ignored).string();
}

std::string claim_annotation(const Json& node, const char* key) {
  return json::str(node, {"metadata", "annotations", key});
}

}  // namespace

MachineClaim::MachineClaim(NodeCore& core, std::function<void()> on_duplicate)
    : core_(core),
      on_duplicate_(std::move(on_duplicate)),
      machine_(this_machine()),
      queue_("machine-claim", *this, core.uplink_work()) {
  core.mirror().on_fresh([this](const api::Gvr& gvr) {
    if (gvr == api::kNodes) queue_.enqueue(core_.options().node_name);
  });
  core.mirror().source(api::kNodes).add_handler([this](const api::ObjectPtr&, const api::ObjectPtr& node) {
    if (node && node->meta().name == core_.options().node_name) queue_.enqueue(node->meta().name);
  });
}

void MachineClaim::start() {
  on_return_.emplace(core_.uplink(), [this] {
    was_interrupted_ = true;
    queue_.enqueue(core_.options().node_name);
  });
  queue_.start();
}

void MachineClaim::stop() {
  on_return_.reset();
  queue_.stop();
}

Result<client::Outcome> MachineClaim::reconcile(const client::Key& name) {
  const api::ObjectPtr mirrored = core_.mirror().source(api::kNodes).get(name);
  if (!mirrored || !core_.mirror().fresh(api::kNodes)) return client::Outcome{};
  if (const Json node = mirrored->json();
      claim_annotation(node, faults::kMachine) == machine_ && claim_annotation(node, faults::kMachineClaim).empty()) {
    restore_status(node);
    return client::Outcome{};
  }
  auto outcome = contend(name);
  if (outcome || outcome.error().is(Reason::kConflict)) return outcome;
  was_interrupted_ = true;
  return client::Outcome{kClaimAnswerTimeout / 3};
}

Result<client::Outcome> MachineClaim::contend(const std::string& name) {
  const Json node = TRY(core_.uplink().get(api::kNodes, "", name))->json();
  const std::string holder = claim_annotation(node, faults::kMachine),
                    claim = claim_annotation(node, faults::kMachineClaim);
  const MonoTime now = core_.clock().mono();
  const bool was_interrupted = was_interrupted_.exchange(false);
  // A rejection from before an outage does not prove that the holder is running now.
  if (was_interrupted || claim_.empty())
    claim_ = hex_encode(SystemRandom().bytes(8)) + " " + core_.options().node_ip.get();
  if (was_interrupted || unanswered_ != holder + claim) unanswered_since_ = now;
  unanswered_ = holder + claim;
  const auto left = std::chrono::ceil<milliseconds>(unanswered_since_ + kClaimAnswerTimeout - now);

  if (holder == machine_) {
    if (!claim.empty()) TRY(reject(node, claim));
  } else if (claim_annotation(node, faults::kDuplicateMachine) == claim_) {
    on_duplicate_();
  } else if (holder.empty() || (!claim.empty() && left.count() <= 0)) {
    TRY(annotate(node, {{faults::kMachine, machine_}, {faults::kMachineClaim, nullptr}}));
  } else if (claim.empty()) {
    TRY(annotate(node, {{faults::kMachineClaim, claim_}}));
  } else {
    return client::Outcome{left};
  }
  return client::Outcome{};
}

Status MachineClaim::reject(const Json& node, const std::string& claim) {
  TRY(annotate(node, {{faults::kDuplicateMachine, claim}, {faults::kMachineClaim, nullptr}}));
  core_.events().record_for_node(
      "Warning", faults::kDuplicateReason,
      "A second machine, at " + claim.substr(claim.find(' ') + 1) +
          ", has this node's identity, probably from a cloned disk. It stops its pods, and the machine at " +
          core_.options().node_ip.get() + " continues");
  return {};
}

Status MachineClaim::annotate(const Json& node, Json annotations) {
  Json patch;
  patch["metadata"]["annotations"] = std::move(annotations);
  patch["metadata"]["resourceVersion"] = json::str(node, {"metadata", "resourceVersion"});
  TRY(core_.uplink().patch(api::kNodes, "", core_.options().node_name, api::PatchType::kMerge, std::move(patch)));
  return {};
}

// The other machine may have written its own status until it stopped.
void MachineClaim::restore_status(const Json& node) {
  if (claim_annotation(node, faults::kDuplicateMachine).empty()) return;
  const Json& addresses = json::list_of(json::find(node, "status"), "addresses");
  if (addresses.empty() || json::str(addresses[0], "address") != core_.options().node_ip.get() ||
      json::str(node, {"status", "nodeInfo", "bootID"}) != os::boot_id())
    core_.status().send_status_again();
}

}  // namespace skerry::agent
