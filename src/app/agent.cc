// `skerry agent`: a node of a server elsewhere.
#include <utility>

#include "app/command_line.h"
#include "app/data_check.h"
#include "app/follow_address.h"
#include "app/join.h"
#include "app/lifecycle.h"
#include "app/node.h"
#include "app/node_tunnel.h"
#include "app/settings.h"
#include "app/upgrading.h"
#include "app/upkeep.h"
#include "app/uplink_settings.h"
#include "base/log.h"
#include "base/strings.h"
#include "client/remote_client.h"
#include "embedded/version.h"
#include "os/privileges.h"

namespace skerry::app {
namespace {

// The one to join with. A file may get another one while this runs.
std::string join_token(const Options& options) {
  const std::string token = options.text("token"), file = options.text("token-file");
  if (!token.empty() || file.empty()) return token;
  auto text = auth::read_secret_file(file);
  if (!text) LOG_INFO("agent", "no token: " << text.error().message);  // a node that has joined needs none
  return text.value_or("");
}

// To what the server says. Only a file is read again while this runs.
std::string locked_out_advice(const Options& options, const std::string& name) {
  const bool reads_file = options.text("token").empty() && !options.text("token-file").empty();
  return "the server no longer takes this machine for the node " + name +
         ", and pods go on as they are. `skerry token create` on the server makes a token with which it joins again: " +
         (reads_file ? "put it into " + options.text("token-file")
                     : "put it into the settings (token) and restart skerry; pods run on") +
         ". The server says: ";
}

Result<Ending> serve_agent(const Options& options) {
  std::string url = options.text("server");
  while (ends_with(url, "/")) url.pop_back();
  os::protect_process();
  block_signals();
  raise_limits();
  Layout layout = TRY(make_layout(options));
  TRY(lock_data_dir(layout));
  check_data_dir(layout);
  for (const std::string& missing : missing_files(options)) LOG_WARN("agent", missing);
  SystemClock clock;
  SystemRandom random;
  NodeConfig config;
  config.name = node_name(options);
  if (options.given("node-ip")) (void)TRY(node_ip(options, layout));  // a wrong one does not join
  Result<NodeIdentity> identity = Error();
  wait_interruptibly([&] { identity = join_cluster(url, join_token(options), config.name, layout, clock, random); });
  config.identity = TRY(std::move(identity));
  const std::vector<IpRange> pods = config.identity.cluster.cluster_cidrs;
  const std::string ip = config.ip = TRY(node_ip(options, layout, pods));

  client::RemoteOptions remote;
  remote.server = url;
  remote.tls = client_tls(config.identity);
  remote.user_agent = "kubelet";  // by that name its fields are known (metadata.managedFields)
  remote.built = parse_rfc3339(embedded::kCommitDate).value_or(WallTime{});
  TRY(spare_uplink(options, remote));
  client::RemoteClient uplink(remote, clock);
  config.beat = [&] { return uplink.beat(); };
  config.wire_bytes = [&] { return uplink.wire_bytes(); };
  config.far_from_server = true;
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
  const std::string name = config.name;
  std::string certificate = config.identity.client.cert_pem, complaint;  // upkeep's from here
  auto node = TRY(NodeProcess::start(options, layout, std::move(config), uplink, clock));
  NodeTunnel tunnel(uplink, *node);
  TRY(tunnel.start());
  FollowAddress address(options, layout, pods, ip, [&](const std::string& now) {
    uplink.forget_connections();  // they end at an address that is gone
    node->set_ip(now);
  });
  const auto locked_out = [&] { return uplink.refused() && uplink.reachable(); };
  // The cluster has got a second family: its ranges come with new certificates, for the next start.
  bool knows_families = pods.size() == 2;
  const auto behind = [&] { return !knows_families && node->families() == 2 && uplink.reachable(); };
  Upkeep upkeep(
      clock,
      [&] {
        const bool refused = locked_out(), anew = refused || behind();
        Result<NodeIdentity> identity = Error();
        for (const std::string& server : uplink.servers()) {  // with an expired certificate none is in use
          identity = join_cluster(server, refused ? join_token(options) : "", name, layout, clock, random, anew);
          if (!identity || identity->client.cert_pem != certificate) break;
        }
        if (!identity) {
          const std::string& why = identity.error().message;
          if (complaint != why) LOG_ERROR("agent", (refused ? locked_out_advice(options, name) : "") << why);
          complaint = why;
          return false;
        }
        complaint.clear();
        if (identity->client.cert_pem == certificate) return !anew;
        if (anew && !std::exchange(knows_families, node->families() == 2) && identity->cluster.cluster_cidrs != pods)
          LOG_WARN("agent", "the cluster has a second family of addresses now: restart skerry here; pods run on");
        certificate = identity->client.cert_pem;
        uplink.set_tls(client_tls(*identity));
        if (Status taken = node->renew(*identity); !taken)
          LOG_WARN("agent", "the renewed certificate: " << taken.error().message);
        return true;
      },
      [&] { return locked_out() || behind(); });
  // Without the server, pods run from what is on disk: that is this node's work, so it is ready.
  const bool makes_way = serve_until_stopped(layout, [&] { return node->registered() || !uplink.reachable(); });
  if (machine_goes_down()) node->shut_down();
  uplink.close();  // what waits for the server would keep the node from ending
  return makes_way ? Ending::kForUpgrade : Ending::kStopped;
}

}  // namespace

int run_agent(const Args& args) {
  return run_command({.name = "agent",
                      .table = app::agent_options(),
                      .help = "Runs a node that belongs to a server elsewhere.\n\nUsage: skerry agent --server URL "
                              "--token TOKEN [FLAGS]\n",
                      .lists_flags = true,
                      .check = check_settings,
                      .run = [](const Options& options) { return serve_with_upgrades(options, serve_agent); }},
                     args);
}

}  // namespace skerry::app
