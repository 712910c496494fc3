// `skerry ui`: a link to the web page, with a token that only reads.
#include <cstdio>

#include "app/commands/command_line.h"
#include "app/commands/own_server.h"
#include "app/config/layout_settings.h"
#include "lib/base/url.h"
#include "lib/json/yaml.h"

namespace skerry::app {
namespace {

constexpr char kUiAccount[] = "skerry-ui", kUiNamespace[] = "kube-system";
constexpr char kUiRole[] = R"(
metadata: {name: "skerry:ui"}
rules:
- {verbs: &read [get, list, watch], apiGroups: [""],
   resources: [namespaces, nodes, pods, pods/log, events, services, persistentvolumeclaims]}
- {verbs: *read, apiGroups: [apps], resources: [deployments, replicasets, statefulsets, daemonsets]}
- {verbs: *read, apiGroups: [batch], resources: [jobs, cronjobs]}
- {verbs: *read, apiGroups: [networking.k8s.io], resources: [ingresses]}
- {verbs: *read, apiGroups: [metrics.k8s.io], resources: [nodes, pods]}
- {verbs: *read, apiGroups: [skerry.io], resources: [sources, applications, sites, fleets]}
- {verbs: [get], apiGroups: [skerry.io], resources: [sites/proxy, sites/inventory, alertreceivers/state]}
- {verbs: *read, apiGroups: [argoproj.io], resources: [rollouts]}
)";
constexpr char kUiBinding[] = R"(
metadata: {name: "skerry:ui"}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "skerry:ui"}
subjects: [{kind: ServiceAccount, namespace: kube-system, name: skerry-ui}]
)";

Status put_ui_object(client::Client& client, const api::Gvr& gvr, std::string_view ns, std::string_view yaml) {
  const Json object = TRY(json::parse_yaml(yaml));
  auto made = client.create(gvr, ns, object);
  if (!made && made.error().is(Reason::kAlreadyExists)) made = client.update(gvr, ns, object);
  TRY(std::move(made));
  return {};
}

// Unless it is given, the one under which the server tells pods of itself.
std::string ui_address(const Options& options, client::Client& client) {
  std::string host = options.text("address");
  if (const auto url = Url::parse("https://" + host); url && !url->port.empty()) return host;
  if (const auto endpoints = client.get(api::kEndpoints, "default", "kubernetes"); endpoints && host.empty()) {
    const Json object = (*endpoints)->json();
    for (const Json& subset : json::list_of(object, "subsets"))
      for (const Json& address : json::list_of(subset, "addresses")) host = url_host(json::str(address, "ip"));
  }
  return (host.empty() ? "127.0.0.1" : host) + ":" + options.text("https-listen-port");
}

Status print_ui_link(const Options& options) {
  const auto lifetime = std::chrono::duration_cast<seconds>(options.duration("ttl"));
  if (lifetime < std::chrono::minutes(10) || lifetime > std::chrono::hours(24))
    return Error(Reason::kBadRequest, "--ttl must be from 10m to 24h");
  auto server = own_server(options, layout_of(options));
  if (!server) return server.error();
  SystemClock clock;
  client::RemoteClient client(std::move(*server), clock);
  if (options.flag("revoke")) {
    const Status removed = client.remove(api::kServiceAccounts, kUiNamespace, kUiAccount);
    if (!removed && !removed.error().is(Reason::kNotFound)) return removed;
    std::puts("all links are revoked");
    return {};
  }
  if (options.flag("disable-ui"))
    return Error(Reason::kBadRequest, "the web UI is disabled. Remove the setting disable-ui and restart the server");
  TRY(put_ui_object(client, api::kServiceAccounts, kUiNamespace, "metadata: {name: skerry-ui}"));
  TRY(put_ui_object(client, api::kClusterRoles, "", kUiRole));
  TRY(put_ui_object(client, api::kClusterRoleBindings, "", kUiBinding));
  Json wish;
  wish["spec"]["expirationSeconds"] = lifetime.count();
  const auto answer = TRY(client.create_sub(api::kServiceAccounts, kUiNamespace, kUiAccount, "token", wish));
  std::fprintf(stderr, "Read-only, valid for %s:\n", options.text("ttl").c_str());
  std::printf("https://%s/ui/#token=%s\n", ui_address(options, client).c_str(),
              json::str(answer->json(), {"status", "token"}).c_str());
  return {};
}

}  // namespace

std::vector<Option> ui_options() {
  std::vector<Option> out = all_options();
  out.push_back({"ttl", 0, OptionType::kString, "1h", "Link", "Lifetime of the link, from 10m to 24h", "DURATION"});
  out.push_back({"address", 0, OptionType::kString, "", "Link",
                 "Address at which the browser reaches this host (default: the advertised address)", "HOST[:PORT]"});
  out.push_back({"revoke", 0, OptionType::kBool, "false", "Link", "Revoke all links immediately"});
  return out;
}

int run_ui(const Args& args) { return run_command({.name = "ui", .table = ui_options(), .run = print_ui_link}, args); }

}  // namespace skerry::app
