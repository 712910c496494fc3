// `skerry agent`: a node of a server elsewhere.
#include <utility>

#include "app/commands/command_line.h"
#include "app/config/layout_settings.h"
#include "app/config/module_settings.h"
#include "app/config/settings.h"
#include "app/config/uplink_settings.h"
#include "app/node/data_check.h"
#include "app/node/duplicate.h"
#include "app/node/enrolling.h"
#include "app/node/follow_address.h"
#include "app/node/lifecycle.h"
#include "app/node/memory.h"
#include "app/node/node.h"
#include "app/node/node_tunnel.h"
#include "app/node/stop_deadline.h"
#include "app/node/swapping.h"
#include "app/node/upgrading.h"
#include "embedded/version.h"
#include "kube/client/remote_client.h"
#include "lib/base/log.h"
#include "lib/base/shutdown.h"
#include "lib/base/strings.h"
#include "lib/os/privileges.h"
#include "lib/os/signals.h"
#include "node/join/credentials_keeper.h"
#include "node/join/join.h"

namespace skerry::app {
namespace {

Result<Ending> serve_agent(const Options& options) {
  std::string url = options.text("server");
  while (ends_with(url, "/")) url.pop_back();
  os::protect_process();
  os::block_signals();
  watch_for_stop_signal();
  raise_limits();
  limit_caches_during_start();
  Layout layout = TRY(make_layout(options));
  TRY(lock_data_dir(layout));
  check_data_dir(layout);
  TRY(retire_if_duplicate(layout, node_name(options)));
  for (const std::string& missing : missing_files(options)) LOG_WARN("agent", missing);
  SystemClock clock;
  SystemRandom random;
  const EnrollmentOptions enrollment = enrollment_options(options);
  Status succession;
  os::wait_interruptibly([&] { succession = see_to_succession(options, layout, join_token(enrollment), clock); });
  TRY(retire_if_replaced(layout));
  TRY(std::move(succession));
  NodeConfig config;
  config.name = node_name(options);
  if (options.given("node-ip") || options.given("flannel-iface"))
    (void)TRY(node_ip(options, layout));  // a wrong one does not join
  identity::TimeFloor floor(layout.agent_dir() + "/last-known-time",
                            parse_rfc3339(embedded::kCommitDate).value_or(WallTime{}));
  Result<NodeIdentity> joined = Error();
  os::wait_interruptibly([&] { joined = identity_to_start_with(enrollment, layout, clock, random); });
  config.identity = TRY(joined);
  store_node_name(options);
  const std::vector<IpRange> pods = config.identity.cluster.cluster_cidrs;
  const std::string ip = config.ip = TRY(node_ip(options, layout, pods));

  ServerSearch search(enrollment, layout);
  client::RemoteOptions remote;
  remote.server = url;
  remote.tls = search.tls(config.identity);
  config.identity.server_name = remote.tls.server_name;  // for the node's other connections to the server
  remote.user_agent = "kubelet";                         // by that name its fields are known (metadata.managedFields)
  remote.built = parse_rfc3339(embedded::kCommitDate).value_or(WallTime{});
  TRY(spare_uplink(options, remote));
  client::RemoteClient uplink(remote, clock);
  config.beat = [&] { return uplink.beat(); };
  config.wire_bytes = [&] { return uplink.wire_bytes(); };
  config.far_from_server = true;
  config.on_duplicate = [&] {
    uplink.close();
    stop_as_duplicate(layout, node_name(options));
  };
  uplink.set_spare_servers(search.spares());
  config.uplink_state = [&]() -> Uplink {
    const auto answered = uplink.last_answer();
    if (!answered) return {false, std::nullopt};
    const auto silence = clock.mono() - *answered;
    // An answer to a heartbeat that is missing is as good as a failure.
    return {uplink.reachable() && silence < std::max<milliseconds>(uplink.usual_silence(), seconds(10)) + seconds(10),
            silence};
  };
  config.server_in_use = [&] { return uplink.servers().front(); };
  config.servers = [&](const std::vector<std::string>& urls) { uplink.set_servers(urls); };
  os::HostWatch host;
  auto node = TRY(NodeProcess::start(options, layout, std::move(config), uplink, host, clock));
  NodeTunnel tunnel(uplink, *node);
  TRY(tunnel.start());
  FollowAddress address(host, options, layout, pods, ip, [&](const std::string& now) {
    uplink.forget_connections();  // they end at an address that is gone
    node->set_ip(now);
  });
  // The cluster has got a second family: its ranges come with new certificates, for the next start.
  bool knows_families = pods.size() == 2;
  const auto behind = [&] { return !knows_families && node->families() == 2; };
  const auto renewed = [&](const NodeIdentity& now) {
    if (!std::exchange(knows_families, knows_families || behind()) && now.cluster.cluster_cidrs != pods)
      LOG_WARN("agent", "the cluster is now dual-stack: restart skerry on this node; pods keep running");
    if (Status taken = node->renew(now); !taken)
      LOG_WARN("agent", "cannot apply the renewed certificate: " << taken.error().message);
  };
  const auto claim_name = [&](http::Client& client, const std::string& server) {
    return claim_inheritance(layout, node_name(options), client, server, random);
  };
  CredentialsKeeper keeper({enrollment, layout, clock, random, uplink, search, floor, behind, renewed,
                            [&] { node->record_renewal_error(); }, claim_name},
                           *joined);
  // Without the server, pods run from what is on disk: that is this node's work, so it is ready.
  const Ending ending =
      serve_until_stopped(layout, [&] { return node->registered() || !uplink.reachable() || keeper.locked_out(); });
  if (is_duplicate(layout, node_name(options)) || machine_goes_down()) {
    const ShutdownHold for_grace_periods;
    node->shut_down();
  }
  begin_shutdown();
  uplink.close();  // what waits for the server would keep the node from ending
  return ending;
}

Result<Ending> serve_or_retire(const Options& options) {
  const Ending ending = TRY(serve_agent(options));
  const ShutdownHold until_pods_are_gone;
  TRY(retire_if_duplicate(layout_of(options), node_name(options)));
  TRY(retire_if_replaced(layout_of(options)));
  return ending;
}

}  // namespace

int run_agent(const Args& args) {
  const CommandLine command{
      .name = "agent",
      .table = app::agent_options(),
      .lists_flags = true,
      .check = check_settings,
      .run = [](const Options& options) { return serve_with_upgrades(options, serve_or_retire); }};
  return run_enrolled({"agent", args}, [&] { return run_command(command, args); });
}

}  // namespace skerry::app
