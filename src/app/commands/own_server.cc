#include "app/commands/own_server.h"

#include "app/config/layout_settings.h"
#include "app/config/module_settings.h"
#include "app/config/settings.h"
#include "control/cluster/datastore.h"
#include "kube/api/request.h"
#include "kube/auth/bundle.h"
#include "kube/auth/certificates.h"
#include "kube/kubeconfig/client_config.h"
#include "lib/base/strings.h"
#include "lib/http/certificate_dates.h"
#include "lib/http/client.h"
#include "node/join/server_search.h"

namespace skerry::app {

Result<client::RemoteOptions> own_server(const Options& options, const Layout& layout) {
  const std::string tls = layout.server_dir() + "/tls/";
  client::RemoteOptions remote;
  remote.server = "https://127.0.0.1:" + options.text("https-listen-port");
  const auto ca = auth::read_secret_file(tls + "server-ca.crt");
  if (!ca)
    return Error(ca.error().reason, "cannot read the server's credentials: " + ca.error().message +
                                        ". Run this as root on a server, or set --data-dir");
  remote.tls.ca_pem = auth::first_certificate(*ca);
  http::disregard_dates_of(remote.tls.ca_pem);
  remote.tls.cert_pem = TRY(auth::read_secret_file(tls + "client-admin.crt"));
  remote.tls.key_pem = TRY(auth::read_secret_file(tls + "client-admin.key"));
  remote.user_agent = "skerry";
  return remote;
}

Result<client::RemoteOptions> way_to_server(const Options& options, const Layout& layout, const std::string& command) {
  const auto identity = kept_identity(layout.agent_dir() + "/identity.json");
  if (command == "agent" || (command.empty() && identity && !is_member(layout))) {
    if (!identity) return Error(Reason::kServiceUnavailable, "this machine has not joined a server yet");
    http::disregard_dates_under(identity->server_ca_pem);
    client::RemoteOptions remote;
    remote.server = options.text("server");
    while (ends_with(remote.server, "/")) remote.server.pop_back();
    remote.tls = ServerSearch(enrollment_options(options), layout).tls(*identity);
    return remote;
  }
  kubeconfig::Overrides overrides;
  overrides.kubeconfig = kubeconfig_file(options);
  auto config = TRY(kubeconfig::ClientConfig(overrides, kubeconfig::Environment::of_process()).rest_config());
  client::RemoteOptions remote;
  remote.server = config.server;
  remote.tls = config.tls;
  remote.bearer_token = config.bearer_token;
  return remote;
}

Result<Json> ask_own_server(const Options& options, const std::string& path, const Json& body) {
  const client::RemoteOptions server = TRY(own_server(options, layout_of(options)));
  http::ClientOptions as_administrator;
  as_administrator.tls = server.tls;
  http::ClientRequest request;
  request.url = server.server + path;
  if (!body.is_null()) {
    request.method = "POST";
    request.headers.set("Content-Type", "application/json");
    request.body = make_bytes(json::dump(body));
  }
  const http::ClientResponse response = TRY(http::Client(as_administrator).send(request));
  Json answer = json::parse_json(response.body).value_or(Json());
  if (response.status != 200) return api::error_from_status(answer, response.status);
  return answer;
}

Result<std::string> ask_own_node(const Layout& layout, std::string_view path, std::chrono::seconds timeout) {
  http::Client node({.unix_path = layout.api_socket()});
  http::ClientResponse answer = TRY(node.send({.url = "http://localhost" + std::string(path), .timeout = timeout}));
  if (answer.status != 200)
    return internal_error("the node answered " + std::string(path) + " with HTTP " + std::to_string(answer.status));
  return std::move(answer.body);
}

Result<api::ObjectPtr> ask_for_state(const client::RemoteOptions& remote, const std::string& node, const Clock& clock) {
  api::Request request;
  request.gvr = node.empty() ? api::kNamespaces : api::kNodes;
  request.name = node.empty() ? "kube-system" : node;
  const api::Response answer = TRY(client::RemoteClient(remote, clock).send(std::move(request)));
  if (!answer.warnings.empty())
    return Error(Reason::kServiceUnavailable, "the server cannot reach the majority of the cluster's servers");
  return answer.object;
}

}  // namespace skerry::app
