#include "app/commands/migrate_plan.h"

#include <iostream>

#include "app/commands/migrate_settings.h"
#include "kube/api/pod.h"
#include "kube/auth/limited_token.h"
#include "kube/auth/tokens.h"
#include "lib/base/ip_address.h"
#include "lib/base/strings.h"
#include "lib/base/terminal_text.h"
#include "lib/os/files.h"
#include "lib/os/links.h"
#include "lib/os/mounts.h"
#include "lib/os/process.h"
#include "ops/migrate/assess_cluster.h"
#include "ops/migrate/assess_host.h"
#include "ops/migrate/fence.h"
#include "ops/migrate/host_files.h"
#include "ops/migrate/k3s_runtime.h"
#include "ops/migrate/notice.h"
#include "ops/migrate/packaged.h"
#include "ops/migrate/read_cluster.h"
#include "ops/migrate/read_host.h"
#include "ops/migrate/site_copy.h"

namespace skerry::app {
namespace {

using migrate::ClusterFacts, migrate::Record, migrate::Role;

Error migration_refusal(const std::string& cause) { return Error(Reason::kInvalid, cause + ". Nothing was changed"); }

Status check_no_skerry_installed(const Layout& layout) {
  if (const std::vector<Service> services = find_services(); !services.empty())
    return migration_refusal("this host has the service " + services[0].name + " already");
  for (const std::string& path : {layout.server_dir(), layout.agent_dir() + "/identity.json",
                                  layout.agent_dir() + "/mirror.db", std::string(migrate::kConfigFile),
                                  std::string(migrate::kConfigFile) + ".d", std::string(migrate::kRegistriesFile)})
    if (os::exists(path))
      return migration_refusal(path + " exists. Move it away, because Skerry takes its state and settings from k3s");
  return {};
}

void add_setting_value(Json& settings, const char* name, const std::string& value) {
  if (std::ranges::count(json::strings(json::find(settings, name)), value) == 0) settings[name].push_back(value);
}

// What k3s does without a setting, and what it has learned while it ran.
void add_implied_settings(const ClusterFacts& cluster, Json& settings) {
  if (!settings.contains("api-audiences"))
    settings["api-audiences"] = Json::array(
        {"https://kubernetes.default.svc." + json::str(settings, "cluster-domain", "cluster.local"), "k3s"});
  const Json serving = cluster.find(api::kSecrets, "kube-system/k3s-serving");
  const Json& names = json::object_or_empty(json::find(serving, {"metadata", "annotations"}));
  for (const auto& entry : names.items())
    if (const std::string name = json::str(names, entry.key());
        entry.key().starts_with("listener.cattle.io/cn-") && (is_dns_subdomain(name) || IpAddress::parse(name)))
      add_setting_value(settings, "tls-san", name);
  if (migrate::keeps_traefik(cluster))
    for (const char* component : {"ingress", "gateway"}) add_setting_value(settings, "disable", component);
}

Status plan_server(const ClusterFacts& cluster, bool has_etcd, Record& record) {
  std::vector<migrate::SiteNode> servers = migrate::site_nodes(cluster);
  std::erase_if(servers, [](const migrate::SiteNode& node) { return !node.is_server; });
  const Json endpoints = cluster.find(api::kEndpoints, "default/kubernetes");
  size_t api_servers = 0;
  for (const Json& subset : json::list_of(endpoints, "subsets"))
    api_servers += json::list_of(subset, "addresses").size();
  const bool is_listed = std::ranges::count(servers, record.node, &migrate::SiteNode::name) > 0;
  if (api_servers > std::max<size_t>(servers.size(), 1) || (!is_listed && !servers.empty()))
    return migration_refusal("each of several servers must run a node, because they coordinate through their kubelets");
  add_implied_settings(cluster, record.settings);
  // Skerry has a copy of that CA, and trusts it without the rest of its chain.
  if (json::str(record.settings, "requestheader-client-ca-file").starts_with(record.k3s_dir + "/server/tls/"))
    record.settings.erase("requestheader-client-ca-file");
  record.settings.erase("server");
  record.settings.erase("cluster-init");
  if (servers.empty() || servers[0].name == record.node) {
    if (has_etcd || servers.size() > 1) record.settings["cluster-init"] = true;
    return {};
  }
  record.role = Role::kServer;
  record.first_server = servers[0].name;
  record.server_urls = {record.api_url(servers[0].address)};
  record.settings["server"] = record.server_urls[0];
  record.settings.erase("token-file");
  record.settings["token"] = trim(TRY(os::read_file(record.k3s_dir + "/server/token")));
  return {};
}

// The agent's URL may lead to an address that a pod holds, so the servers' own addresses count too.
Status plan_agent(Record& record) {
  record.role = Role::kAgent;
  std::string url = json::str(record.settings, "server");
  while (url.ends_with('/')) url.pop_back();
  record.server_urls = {url};
  const Json balancer =
      json::parse_json(os::read_file(record.k3s_dir + "/agent/etc/k3s-agent-load-balancer.json").value_or(""))
          .value_or(Json());
  const std::vector<std::string> addresses = json::strings(json::find(balancer, "ServerAddresses"));
  for (const std::string& address : addresses)
    if ("https://" + address != url) record.server_urls.push_back("https://" + address);
  if (record.server_urls.size() > addresses.size()) record.balancer_url = url;
  if (json::str(record.settings, "token").empty() && json::str(record.settings, "token-file").empty())
    return migration_refusal("k3s's settings have no token, which the node needs to join Skerry");
  // k3s keeps working after the server in its settings is gone.
  for (const std::string& candidate : record.server_urls) {
    if (TRY(migrate::ServerPoller::open(record, {candidate})).poll() == migrate::Answer::kNone) continue;
    record.settings["server"] = candidate;
    return {};
  }
  return migration_refusal("the server " + url + " does not answer");
}

// Without the list, sidecars stop together with the other containers.
std::vector<std::string> find_sidecars(const Record& record) {
  const auto config = migrate::load_kubeconfig(record.k3s_dir + "/agent/kubelet.kubeconfig");
  std::vector<std::string> sidecars;
  for (const Json& pod : config ? migrate::read_pods_of_node(*config, record.node) : Json::array())
    for (const Json& container : json::list_of(json::find(pod, "spec"), "initContainers"))
      if (api::is_sidecar(container))
        sidecars.push_back(json::str(pod, {"metadata", "uid"}) + "/" + json::str(container, "name"));
  return sidecars;
}

Status plan_node(Record& record) {
  if (!os::exists("/etc/rancher/node/password")) return migration_refusal("/etc/rancher/node/password is missing");
  for (const std::string& path : {record.kubelet_dir() + "/pods", record.kubelet_dir() + "/plugins"})
    if (os::is_mount_point(os::real_path(path)) ||
        os::real_path(path) != os::real_path(record.kubelet_dir()) + path.substr(path.rfind('/')))
      return migration_refusal(path + " is a mount point or a link, so the layout of k3s is unknown");
  const bool is_late = record.role == Role::kAgent && !migrate::is_containerd_running() &&
                       migrate::is_skerry(TRY(migrate::ServerPoller::open(record, record.server_urls)).poll());
  const auto containerd = is_late ? migrate::usual_containerd(record.k3s_dir) : migrate::describe_containerd();
  if (!containerd) return migration_refusal(containerd.error().message);
  record.containerd = *containerd;
  record.sidecars = find_sidecars(record);
  record.settings["node-name"] = record.node;
  record.storage = migrate::plan_storage_move(record.k3s_dir, record.layout().data_dir);
  if (!record.storage.to.empty() && !record.settings.contains("default-local-storage-path"))
    record.settings["default-local-storage-path"] = record.storage.to;
  return {};
}

// The variables of k3s have become settings. Others, such as those for a proxy, stay.
std::string other_variables(const Service& service) {
  std::string text;
  for (const auto& [name, value] : service.environment) {
    if (name.starts_with("K3S_")) continue;
    text += name + "=\"";
    for (const char c : value)
      text += std::string_view("\\\"$`").find(c) == std::string_view::npos ? std::string{c} : std::string{'\\', c};
    text += "\"\n";
  }
  return text;
}

void add_token_finding(const Json& settings, migrate::Findings& findings) {
  if (const auto token = auth::JoinToken::parse(json::str(settings, "token"));
      token && auth::LimitedTokenText::parse(token->secret))
    findings.push_back({migrate::Verdict::kNotChecked, "Token", "token",
                        "It is a bootstrap token, which may have expired. The node needs it to join Skerry."});
}

Status report_findings(const migrate::Findings& findings, bool is_forced) {
  if (const migrate::Findings refusals = migrate::refusals_among(findings, is_forced); !refusals.empty()) {
    std::cout << migrate::to_text(refusals);
    const bool can_force = migrate::refusals_among(findings, true).empty();
    return migration_refusal(std::string("the findings above prevent the migration") +
                             (can_force ? ", unless you accept them with --force" : ""));
  }
  for (const migrate::Finding& accepted : migrate::refusals_among(findings, false))
    std::cout << escape_for_terminal("Accepted with --force: " + accepted.subject + ": " + accepted.message) << "\n";
  if (const size_t differences = migrate::count(findings, migrate::Verdict::kDiffers); differences > 0)
    std::cout << "`skerry migrate check` lists " << differences
              << " differences between k3s and Skerry on this cluster.\n";
  return {};
}

}  // namespace

Result<Record> plan_migration(const Options& options) {
  if (!os::is_directory("/run/systemd/system")) return migration_refusal("the migration needs systemd");
  const auto [service, settings] =
      read_k3s_setup(options.text("k3s-data-dir"), absolute_folder(options.text("data-dir")));
  const migrate::HostFacts host = migrate::read_host(settings);
  if (service.command.empty()) return migration_refusal("no systemd unit of k3s was recognized");

  Record record{.node = host.settings.node_name,
                .timeout_s = std::chrono::ceil<seconds>(options.duration("timeout")).count(),
                .is_forced = options.flag("force"),
                .k3s_dir = absolute_folder(host.settings.k3s_dir),
                .k3s_service = service.name,
                .k3s_executable = service.executable,
                .k3s_kubeconfig = json::str(host.settings.translated, "write-kubeconfig", "/etc/rancher/k3s/k3s.yaml"),
                .executable = os::own_executable() == "/usr/bin/skerry" ? "/usr/bin/skerry" : "/usr/local/bin/skerry",
                .settings = host.settings.translated,
                .environment = other_variables(service)};
  if (options.given("data-dir")) record.settings["data-dir"] = host.settings.skerry_dir;
  TRY(check_no_skerry_installed(record.layout()));
  if ((record.layout().data_dir + "/").starts_with(record.k3s_dir + "/"))
    return migration_refusal("--data-dir must be outside k3s's data directory");

  ClusterFacts cluster{.error = "this host is an agent"};
  migrate::Findings findings;
  if (host.settings.is_server) {
    const auto config = migrate::load_kubeconfig(record.k3s_kubeconfig);
    cluster = config ? migrate::read_cluster(*config) : ClusterFacts{.error = config.error().message};
    if (config && !migrate::detour_through_fence(config->server))
      return migration_refusal(record.k3s_kubeconfig + " must name this server by an IP address");
    findings = migrate::assess_cluster(cluster);
  }
  for (migrate::Finding& finding : migrate::assess_host(host, cluster)) findings.push_back(std::move(finding));
  if (!host.settings.is_server) add_token_finding(record.settings, findings);
  TRY(report_findings(findings, record.is_forced));
  if (host.settings.has_node && record.node.empty()) return migration_refusal("the name of this node is unknown");

  TRY(host.settings.is_server ? plan_server(cluster, host.datastore == migrate::Datastore::kEmbeddedEtcd, record)
                              : plan_agent(record));
  if (host.settings.has_node) TRY(plan_node(record));
  return record;
}

}  // namespace skerry::app
