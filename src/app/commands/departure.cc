#include "app/commands/departure.h"

#include <unistd.h>

#include <iostream>
#include <string>

#include "app/commands/own_server.h"
#include "app/config/layout_settings.h"
#include "app/node/lifecycle.h"
#include "control/cluster/datastore.h"
#include "control/cluster/member_files.h"
#include "control/cluster/membership.h"
#include "lib/os/files.h"

namespace skerry::app {
namespace {

constexpr seconds kMirrorListTimeout{5};

// The node's mirror answers on agents too, and without a quorum.
departure::Objects list_mirrored(const Layout& layout, const std::string& resource) {
  const std::string body = ask_own_node(layout, "/api/v1/" + resource, kMirrorListTimeout).value_or("");
  const Json list = json::parse_json(body).value_or(Json());
  departure::Objects objects;
  for (const Json& item : json::list_of(list, "items")) objects.push_back(api::Object::from_json(item));
  return objects;
}

departure::Cluster read_own_cluster(const Options& options) {
  const Layout layout = layout_of(options);
  const Json members = is_member(layout) ? ask_own_server(options, kMembersPath, Json()).value_or(Json()) : Json();
  return {departure::nodes_in(list_mirrored(layout, "nodes")), departure::voters_in(members),
          departure::volumes_in(list_mirrored(layout, "persistentvolumes")),
          departure::addresses_in(list_mirrored(layout, "services"))};
}

}  // namespace

Status check_own_departure(const Options& options, departure::Action action, bool force) {
  const departure::Cluster cluster = read_own_cluster(options);
  if (cluster.nodes.empty() && os::exists(layout_of(options).data_dir + "/agent/mirror.db"))
    std::cerr << "Warning: This node does not answer, so it was not checked whether the cluster can spare it.\n";
  const departure::Verdict verdict = departure::check(cluster, node_name(options), action);
  for (const std::string& warning : verdict.warnings) std::cerr << "Warning: " << warning << "\n";
  if (!verdict.allows() && !force && ::isatty(STDIN_FILENO) != 0 && ::isatty(STDOUT_FILENO) != 0)
    return Error(Reason::kConflict, verdict.why_not());
  for (const std::string& refusal : verdict.refusals) std::cerr << "Warning: " << refusal << "\n";
  return {};
}

}  // namespace skerry::app
