#include "app/commands/departure.h"

#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <string>

#include "app/commands/own_server.h"
#include "app/config/layout_settings.h"
#include "app/node/lifecycle.h"
#include "app/node/swapping.h"
#include "control/cluster/datastore.h"
#include "control/cluster/member_files.h"
#include "control/cluster/membership.h"
#include "kube/departure/datastore.h"
#include "lib/base/strings.h"
#include "lib/os/fd.h"
#include "lib/os/files.h"
#include "lib/os/socket_address.h"
#include "ops/replace/deed.h"
#include "ops/replace/shelf.h"

namespace skerry::app {
namespace {

constexpr seconds kMirrorListTimeout{5};
constexpr timeval kCopyConnectTimeout{3, 0};

// The node's mirror answers on agents too, and without a quorum.
departure::Objects list_mirrored(const Layout& layout, const std::string& resource) {
  const std::string body = ask_own_node(layout, "/api/v1/" + resource, kMirrorListTimeout).value_or("");
  const Json list = json::parse_json(body).value_or(Json());
  departure::Objects objects;
  for (const Json& item : json::list_of(list, "items")) objects.push_back(api::Object::from_json(item));
  return objects;
}

Json probe_own_members(const Options& options) {
  if (auto probed = ask_own_server(options, kMembersPath, {{"action", "probe"}})) return *probed;
  return ask_own_server(options, kMembersPath, Json()).value_or(Json());  // An earlier version cannot probe.
}

bool accepts_connections(const IpAddress& ip, int64_t port) {
  const os::SocketAddress address(ip, static_cast<uint16_t>(port));
  const os::Fd socket(::socket(address.family(), SOCK_STREAM | SOCK_CLOEXEC, 0));
  return socket &&
         ::setsockopt(socket.get(), SOL_SOCKET, SO_SNDTIMEO, &kCopyConnectTimeout, sizeof kCopyConnectTimeout) == 0 &&
         ::connect(socket.get(), address.get(), address.size()) == 0;
}

bool accepts_connections(const api::replication::Copy& copy) {
  const size_t colon = copy.address.rfind(':');
  std::string host = copy.address.substr(0, colon);
  std::erase_if(host, [](char c) { return c == '[' || c == ']'; });
  const auto ip = IpAddress::parse(host);
  const auto port = parse_int(copy.address.substr(colon + 1));
  return ip && port && accepts_connections(*ip, *port);
}

// The mirror does not say where other nodes have their backups, so this host counts as their only peer.
void add_stored_node_backups(const Layout& layout, const std::string& self, std::vector<departure::Node>& nodes) {
  const std::string directory = estate_dir(layout) + "/kept/";
  for (const std::string& name : os::list_directory(directory).value_or(std::vector<std::string>())) {
    const auto head = estate::Statement::read(estate::Shelf(directory + name).head().value_or(""));
    // Earlier versions do not list the volumes.
    if (!head || json::find(head->says, "volumes") == Json::array()) continue;
    const auto known = std::ranges::find(nodes, name, &departure::Node::name);
    departure::Node& node =
        known != nodes.end() ? *known : nodes.emplace_back(departure::Node{.name = name, .balances = false});
    node.backup_peers = {self};
    node.ready = std::ranges::any_of(node.addresses, [&](const IpAddress& ip) {
      return accepts_connections(ip, json::integer(head->says, "port"));
    });
  }
}

// The mirror does not say which nodes are down, and its records stay as they are while there is no server.
bool copies_respond(const std::vector<departure::Volume>& volumes, const std::string& node) {
  return std::ranges::all_of(volumes, [&](const departure::Volume& volume) {
    const api::replication::Copy* copy = volume.record.find(node);
    return copy == nullptr || !copy->in_sync || accepts_connections(*copy);
  });
}

departure::Cluster read_own_cluster(const Options& options) {
  const Layout layout = layout_of(options);
  const Json members = is_member(layout) ? probe_own_members(options) : Json();
  return {departure::nodes_in(list_mirrored(layout, "nodes")), departure::voters_in(members),
          departure::volumes_in(list_mirrored(layout, "persistentvolumes")),
          departure::addresses_in(list_mirrored(layout, "services"))};
}

}  // namespace

Status check_own_departure(const Options& options, departure::Action action, bool force) {
  departure::Cluster cluster = read_own_cluster(options);
  if (action == departure::Action::kUninstall && !cluster.nodes.empty()) {
    add_stored_node_backups(layout_of(options), node_name(options), cluster.nodes);
    cluster.responds = [&](const std::string& node) { return copies_respond(cluster.volumes, node); };
  }
  if (cluster.nodes.empty() && os::exists(layout_of(options).data_dir + "/agent/mirror.db"))
    std::cerr << "Warning: This node does not answer, so it was not checked whether the cluster can spare it.\n";
  return enforce_at_terminal(departure::check(cluster, node_name(options), action), force);
}

Status enforce_at_terminal(const departure::Verdict& verdict, bool force) {
  for (const std::string& warning : verdict.warnings) std::cerr << "Warning: " << warning << "\n";
  if (!verdict.allows() && !force && ::isatty(STDIN_FILENO) != 0 && ::isatty(STDOUT_FILENO) != 0)
    return Error(Reason::kConflict, verdict.why_not());
  for (const std::string& refusal : verdict.refusals) std::cerr << "Warning: " << refusal << "\n";
  return {};
}

DatastoreEvidence gather_datastore_evidence(const Options& options) {
  const Layout layout = layout_of(options);
  return {node_name(options), is_member(layout) && departure::has_current_peer(probe_own_members(options))};
}

}  // namespace skerry::app
