#include "app/commands/hub_client.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <utility>

#include "app/commands/own_server.h"
#include "app/config/layout_settings.h"
#include "delivery/fleet/hub/hub.h"
#include "delivery/fleet/hub/identity.h"
#include "kube/client/request_url.h"
#include "kube/kubeconfig/client_config.h"
#include "lib/base/strings.h"
#include "lib/base/terminal_text.h"

namespace skerry::app {
namespace {

Result<kubeconfig::RestConfig> hub_rest_config(const Options& options, HubAccess access) {
  if (access == HubAccess::kOwnHost) {
    const client::RemoteOptions own = TRY(own_server(options, layout_of(options)));
    return kubeconfig::RestConfig{.server = own.server, .tls = own.tls};
  }
  kubeconfig::ClientConfig files({.kubeconfig = options.text("kubeconfig"), .context = options.text("context")},
                                 kubeconfig::Environment::of_process());
  kubeconfig::RestConfig config = TRY(files.rest_config());
  // Without a kubeconfig, kubectl tries localhost:8080 or a node's socket. Neither is a hub.
  if (!config.server.starts_with("https://") && TRY(files.raw()).clusters.empty()) return no_hub_found();
  config.server = hub_url_of(config.server);
  return config;
}

bool names_kubeconfig(const Options& options) { return options.given("kubeconfig") || options.given("context"); }

void print_hub_warning(std::string_view text) {
  std::fprintf(stderr, "Warning: %s\n", escape_for_terminal(std::string(text)).c_str());
}

}  // namespace

std::vector<Option> hub_client_options() {
  std::vector<Option> table = all_options();
  table.push_back({"kubeconfig", 0, OptionType::kString, "", "Hub",
                   "Kubeconfig for the hub (default: on a hub its administrator's, elsewhere that of kubectl)",
                   "FILE"});
  table.push_back({"context", 0, OptionType::kString, "", "Hub", "The hub's context in that kubeconfig", "NAME"});
  return table;
}

Args with_hub_subcommand_first(Args args) {
  size_t next = 0;
  while (next < args.size()) {
    const std::string flag = args[next].substr(0, args[next].find('='));
    if (flag != "--kubeconfig" && flag != "--context") break;
    next += flag == args[next] ? 2 : 1;
  }
  if (next < args.size() && !args[next].starts_with('-')) std::rotate(args.data(), &args[next], &args[next] + 1);
  return args;
}

int run_hub_client_command(CommandLine command, const Args& args) {
  command.forgives_files |= ::geteuid() != 0;
  return run_command(command, args);
}

HubAccess choose_hub_access(const Options& options) {
  const bool is_own = !names_kubeconfig(options) && fleet::HubIdentity::exists(layout_of(options).server_dir());
  return is_own ? HubAccess::kOwnHost : HubAccess::kKubeconfig;
}

Error no_hub_found() {
  return Error(Reason::kNotFound, "no hub found. Run this as root on the hub, or set --kubeconfig");
}

std::string hub_url_of(const std::string& server) {
  std::string url = server.substr(0, server.find(kSitesPath));
  while (url.ends_with('/')) url.pop_back();
  return url;
}

std::string no_site_matches(const std::string& selector) {
  if (selector.empty()) return "the hub has no sites";
  return "no site matches " + in_quotes(selector) + ". Run `skerry hub sites` for their labels";
}

Result<std::unique_ptr<HubClient>> HubClient::connect(const Options& options) {
  return connect(options, choose_hub_access(options));
}

Result<std::unique_ptr<HubClient>> HubClient::connect_for_changes(const Options& options) {
  const bool is_implicit = !names_kubeconfig(options) && choose_hub_access(options) == HubAccess::kKubeconfig;
  // Only root is expected to be able to read the directory that the host's configuration file names.
  const std::string source = options.source("data-dir");
  const bool is_from_file = source.find(':') != std::string::npos;
  if (is_implicit && !source.empty() && (!is_from_file || ::geteuid() == 0))
    return Error(Reason::kNotFound, "no hub has run in " + layout_of(options).data_dir +
                                        ", or you cannot read it. Run this as root on the hub, or set --kubeconfig");
  auto hub = TRY(connect(options));
  hub->announces_hub_ = is_implicit;
  return hub;
}

Result<std::unique_ptr<HubClient>> HubClient::connect(const Options& options, HubAccess access) {
  kubeconfig::RestConfig config = TRY(hub_rest_config(options, access));
  config.user_agent = "skerry";
  config.timeout = kTimeout;
  return std::make_unique<HubClient>(config, access);
}

HubClient::HubClient(const kubeconfig::RestConfig& config, HubAccess access)
    : rest_(config, print_hub_warning, 0, nullptr), access_(access) {}

Result<Json> HubClient::ask(const std::string& target, const Json& body, seconds timeout) {
  if (body.is_null()) return exchange({.path = target, .timeout = timeout});
  return exchange({.method = "POST", .path = target, .body = json::dump(body), .timeout = timeout});
}

Result<api::Response> HubClient::send(api::Request request) {
  const Json answer = TRY(exchange({.method = std::string(client::request_method(request.verb)),
                                    .path = client::request_target(request),
                                    .body = client::request_body(request),
                                    .content_type = std::string(client::content_type(request))}));
  api::Response response;
  if (request.verb != api::Verb::kList) {
    response.object = api::Object::from_json(answer);
    return response;
  }
  auto list = std::make_shared<api::List>();
  for (const Json& item : json::list_of(answer, "items")) list->items.push_back(api::Object::from_json(item));
  response.list = std::move(list);
  return response;
}

Result<std::unique_ptr<api::Watch>> HubClient::watch(api::Request /*request*/, api::WatchHandler /*handler*/) {
  return Error(Reason::kMethodNotAllowed, "the client of the hub commands cannot watch");
}

Result<std::vector<api::ObjectPtr>> HubClient::list_sites(const std::string& selector, int64_t limit) {
  api::Options chosen;
  chosen.label_selector = selector;
  chosen.limit = limit;
  return TRY(list(fleet::sites_gvr(), "", chosen)).items;
}

Result<Json> HubClient::exchange(const kubectl::RestRequest& request) {
  if (request.method != "GET" && std::exchange(announces_hub_, false))
    std::fprintf(stderr, "Using the hub at %s, from the current context.\n", rest_.host().c_str());
  Result<Json> answer = rest_.json(request);
  if (answer) return answer;
  Error error = answer.error();
  error.message = escape_for_terminal(error.message);
  if (access_ == HubAccess::kOwnHost) return error;
  if (error.code == 401) error.message = rest_.host() + " rejected the kubeconfig's credentials: " + error.message;
  if ((error.code == 403 || error.code == 404 || error.code == 405) && serves_no_sites())
    return Error(Reason::kServiceUnavailable,
                 rest_.host() + " is not a hub. Choose the hub with --kubeconfig or --context");
  if (error.code == 405)
    error.message = "the hub at " + rest_.host() + " is too old to take this command from another host";
  return error;
}

bool HubClient::serves_no_sites() {
  const Result<Json> group = rest_.json({.path = "/apis/skerry.io/v1"});
  if (!group) return group.error().code == 404;
  return std::ranges::none_of(json::list_of(*group, "resources"),
                              [](const Json& resource) { return json::str(resource, "name") == "sites"; });
}

}  // namespace skerry::app
