#include "app/server/server_replacement.h"

#include <algorithm>
#include <utility>

#include "app/config/module_settings.h"
#include "app/node/swapping.h"
#include "control/apiserver/node_names.h"
#include "control/cluster/membership.h"
#include "control/cluster/shared_files.h"
#include "kube/api/estate.h"
#include "kube/api/servers.h"
#include "kube/client/server_name.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/signals.h"
#include "node/agent/other_nodes.h"
#include "ops/replace/calls.h"
#include "ops/replace/name_transfer.h"

namespace skerry::app {
namespace {

constexpr milliseconds kReplacementProbeTimeout{1000};

std::string server_urls_file(const Layout& layout) { return layout.agent_dir() + "/server-urls"; }

// The certificate tells the old machine from a new one that has its address.
bool kubelet_responds(const api::Object& node, const auth::Pki& pki) {
  const Json value = node.json();
  http::ClientRequest request;
  request.url = estate::url_of(agent::as_remote_node(value).node_ip,
                               json::integer(value, {"status", "daemonEndpoints", "kubeletEndpoint", "Port"}));
  if (request.url.empty()) return false;
  request.url += "/healthz";
  request.connect_timeout = request.timeout = kReplacementProbeTimeout;
  request.max_body_bytes = 4096;
  http::ClientOptions options;
  options.tls.ca_pem = pki.trusted(pki.kubelet_ca());
  options.tls.server_name = node.meta().name;
  return http::Client(options).send(request).has_value();
}

Result<Json> answer_replacement(const Json& request, const ReplacementParts& parts, const std::string& server_token) {
  const std::string op = json::str(request, "op");
  if (op == estate::kReplacedOp) {  // From memory, so that a server that starts does not wait for a quorum.
    const std::string name = json::str(request, "name");
    const auto secret = [&](const std::string& key) { return parts.registry.find(api::kSecrets, "kube-system", key); };
    Json answer;
    answer["replaced"] = estate::was_replaced(secret(estate::replacement_secret(name)),
                                              secret(auth::claim_secret(name)), json::str(request, "password"));
    return answer;
  }
  const auto client = parts.control_plane.client("system:skerry-server");
  const auto give_name = [&](const std::string& node, const std::string& password) {
    return apiserver::NodeNames(*client, parts.random).take(node, password);
  };
  if (op != estate::kReplaceOp) return estate::Registrar(*client, parts.clock, parts.random).answer(request, give_name);
  const auto remove_member = [&](const std::string& name) -> Status {
    TRY(parts.membership->carry_out({{"action", "remove"}, {"member", name}}));
    return {};
  };
  const Json members = parts.membership != nullptr ? parts.membership->carry_out(Json()).value_or(Json()) : Json();
  return estate::NameTransfer({*client, parts.clock, server_token, members, remove_member,
                               [&](const api::Object& node) { return kubelet_responds(node, parts.pki); }, give_name})
      .replace(request);
}

}  // namespace

void serve_replacements(apiserver::ServerOptions& server, const ReplacementParts& parts) {
  server.commands[api::estate::kServerPath] = [parts, token = server.server_secret](const Json& request) {
    return answer_replacement(request, parts, token);
  };
}

Status replace_failed_server(const Options& options, const Layout& layout, const Clock& clock, Random& random) {
  if (!options.has("replace") || os::exists(estate_dir(layout) + "/name")) return {};
  const std::string name = options.text("replace");
  const bool has_code = !options.text("replace-code").empty() || !options.text("replace-code-file").empty();
  if (name.empty() && !has_code) return {};
  // A restore creates the mirror, so this marker tells an interrupted restore from a node that has run.
  const std::string marker = estate_dir(layout) + "/replacing";
  const bool has_store = os::exists(state_file(layout)) || is_member(layout);
  const bool was_node = os::exists(layout.agent_dir() + "/mirror.db") && !os::exists(marker);
  if (was_node || (has_store && !has_code)) {
    LOG_WARN("server", "replace: ignored because this machine is already part of a cluster");
    return {};
  }
  if (!is_dns_subdomain(name)) return Error(Reason::kBadRequest, "replace: set it to the name of the failed server");
  const ClusterOptions cluster = cluster_options(options);
  if (!has_store && cluster.server.empty())
    return Error(Reason::kBadRequest,
                 "replace: set --server to the URL of a running server, and --token to what `skerry token server` "
                 "prints there. If no server is left, restore a snapshot first");
  NodeBackup backup = TRY(backup_by_code(options, name));
  if (!has_store) {
    // A host that could not join must not change the cluster.
    const DatastoreParts parts{cluster, layout, "", clock, random};
    const Json shared = TRY(ask_to_join(parts, cluster.server, Json()));
    TRY(check_shared_files(parts, shared));
  }
  TRY(os::make_dirs(estate_dir(layout), 0700));
  TRY(os::write_file_atomic(marker, name, 0600));
  const auto take_over = [&]() -> Status {
    if (!has_store) {
      const std::string token = TRY(auth::read_token(cluster.token));
      const NodeBackup offered = TRY(request_name(options, layout, token, clock));
      backup = {has_code ? backup.seed : offered.seed, offered.exists, offered.peer};
    }
    if (!options.flag("disable-agent")) TRY(restore_server_volumes(layout, name, backup, clock));
    return auth::write_secret_file(estate_dir(layout) + "/name", name);
  };
  Status done;
  os::wait_interruptibly([&] { done = take_over(); });
  TRY(std::move(done));
  LOG_INFO("server", "this host replaces the server " << name);
  return os::remove_file(marker);
}

void save_server_urls(const Layout& layout, const std::vector<std::string>& urls) {
  const std::string text = join(urls, ",");
  if (urls.size() < 2 || os::read_file(server_urls_file(layout)).value_or("") == text) return;
  if (const Status saved = os::write_file_atomic(server_urls_file(layout), text, 0600); !saved)
    LOG_WARN("server", saved.error().message);
}

bool server_was_replaced(const Layout& layout, const std::string& name, const std::string& ca_pem) {
  const auto confirms = [&](const std::string& url) {
    http::ClientOptions options;
    options.tls.ca_pem = ca_pem;
    options.tls.server_name = client::server_name_for(url, ca_pem);
    http::Client client(options);
    return ask_if_replaced(layout, name, client, url, kReplacementProbeTimeout);
  };
  return std::ranges::any_of(api::servers_in(os::read_file(server_urls_file(layout)).value_or("")), confirms);
}

}  // namespace skerry::app
