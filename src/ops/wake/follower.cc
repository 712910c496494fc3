#include "ops/wake/follower.h"

#include <algorithm>

#include "kube/api/node.h"
#include "lib/base/log.h"
#include "lib/os/tools.h"
#include "ops/upgrade/os_host.h"
#include "ops/wake/wake_on_lan.h"

namespace skerry::wake {
namespace {

namespace spare = api::spare;

constexpr const char* kPowerOff = "poweroff";
constexpr seconds kPacketInterval{2}, kSlowPacketInterval{30}, kListenInterval{1}, kCommandTimeout{30};
constexpr size_t kMostWakers = 16;

Status run_power_off() {
  os::SpawnOptions options;
  options.argv = {os::path_of_tool(kPowerOff)};
  options.env = upgrade::os_command_environment();
  options.new_session = true;
  const auto result = os::run_command(options, kCommandTimeout);
  // A command that works may never return, or be killed by the shutdown.
  if (!result) return result.error().is(Reason::kTimeout) ? Status() : result.error();
  return result->exit_code == 0 || result->exit_code > 128 ? Status() : os::tool_error(kPowerOff, *result);
}

}  // namespace

Follower::Follower(Host host, client::ObjectSource& nodes, client::Client& uplink, const Clock& clock)
    : host_(std::move(host)), nodes_(nodes), uplink_(uplink), controller_("spares", *this, clock) {
  nodes.add_handler([this](const api::ObjectPtr&, const api::ObjectPtr& node) {
    if (!node) return;
    const auto mentions = [&](const char* key) { return node->bytes()->find(key) != std::string::npos; };
    const bool is_own = node->meta().name == host_.node;
    if (mentions(spare::kState) || (is_own && (mentions(spare::kLabel) || mentions(spare::kReport))))
      controller_.enqueue(node->meta().name);
  });
}

Result<client::Outcome> Follower::reconcile(const client::Key& name) {
  const api::ObjectPtr node = nodes_.get(name);
  if (!node) return client::Outcome{};
  return name == host_.node ? follow(node->json()) : send_packets(node->json());
}

Result<client::Outcome> Follower::send_packets(const Json& node) const {
  const spare::State state = spare::State::of(node);
  const std::string packet = magic_packet(state.mac, host_.node);
  // Without a phase, it is an unreachable spare that may be off.
  const bool is_overdue = state.phase == spare::kWakeFailed || state.phase.empty();
  if (packet.empty() || (state.phase != spare::kChecking && state.phase != spare::kWaking && !is_overdue))
    return client::Outcome{};
  // A failure must not slow the next packet down. The server notices if none arrives.
  for (const Interface& interface : interfaces_for(api::machine_addresses(node)))
    if (const Status sent = broadcast(interface, packet); !sent) LOG_DEBUG("spares", sent.error().message);
  return client::Outcome{is_overdue ? kSlowPacketInterval : kPacketInterval};
}

Result<client::Outcome> Follower::follow(const Json& node) {
  spare::State state = spare::State::of(node);
  if (state.boot_id != host_.boot_id) state = {};
  if (state.phase != spare::kChecking) listener_.reset();
  const Json& reported = json::find(node, {"metadata", "annotations", spare::kReport});
  if (state.phase.empty() && !spare::is_spare(node)) {
    if (!reported.is_null()) TRY(annotate(Json()));
    return client::Outcome{};
  }

  const spare::Report report = observe(node, state);
  const bool is_ordered = state.phase == spare::kPoweringOff || state.phase == spare::kAsleep;
  if (is_ordered && obeyed_id_ != state.id && report.problem.empty() && report.mac == state.mac) {
    TRY(power_off(report));
    return client::Outcome{kListenInterval};
  }
  if (reported != Json(report.text())) TRY(annotate(report.text()));
  return client::Outcome{state.phase == spare::kChecking ? kListenInterval : seconds(0)};
}

spare::Report Follower::observe(const Json& node, const spare::State& state) {
  spare::Report report{.boot_id = host_.boot_id, .id = state.id};
  if (const spare::Report last = spare::Report::of(node); !state.id.empty() && last.id == state.id) {
    report.wakers = last.wakers;
    // Once the host shuts down, its interfaces and programs go away.
    if (obeyed_id_ == state.id) report.mac = last.mac;
  }
  if (!state.id.empty() && obeyed_id_ == state.id) {
    report.powers_off = failure_.empty();
    report.problem = failure_;
    return report;
  }

  const std::vector<Interface> interfaces = interfaces_for(api::machine_addresses(node));
  if (host_.is_server) report.problem = "it is a server";
  else if (interfaces.empty()) report.problem = "its address is not on an Ethernet interface";
  else if (!os::has_tool(kPowerOff)) report.problem = "it has no poweroff command";
  else if (const auto mac = enable_magic_packets(interfaces.front()); !mac) report.problem = mac.error().message;
  else report.mac = *mac;
  if (state.phase != spare::kChecking || !report.problem.empty()) return report;

  if (!listener_) {
    auto listener = listen_on(interfaces.front());
    if (listener) listener_ = std::move(*listener);
    else report.problem = listener.error().message;
  }
  for (std::string& sender : receive_senders(listener_, report.mac))
    if (report.wakers.size() < kMostWakers && nodes_.get(sender) && std::ranges::count(report.wakers, sender) == 0)
      report.wakers.push_back(std::move(sender));
  return report;
}

// The mirror may be old, so the order is read from the server. The conditional write then decides between this node
// and a server that withdraws the order.
Status Follower::power_off(spare::Report report) {
  const api::ObjectPtr node = TRY(uplink_.get(api::kNodes, "", host_.node));
  const spare::State state = spare::State::of(node->json());
  if (state.id != report.id || state.boot_id != host_.boot_id ||
      (state.phase != spare::kPoweringOff && state.phase != spare::kAsleep))
    return {};
  report.powers_off = true;
  TRY(annotate(report.text(), std::to_string(node->meta().revision)));
  LOG_INFO("spares", "powering off, because this spare node is not needed");
  obeyed_id_ = state.id;
  const Status done = run_power_off();
  failure_ = done ? "" : done.error().message;
  return {};
}

Status Follower::annotate(const Json& report, const std::string& resource_version) {
  Json patch;
  patch["metadata"]["annotations"][spare::kReport] = report;
  if (!resource_version.empty()) patch["metadata"]["resourceVersion"] = resource_version;
  TRY(uplink_.patch(api::kNodes, "", host_.node, api::PatchType::kMerge, std::move(patch)));
  return {};
}

}  // namespace skerry::wake
