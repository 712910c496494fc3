#include "app/config/settings.h"

#include <unistd.h>

#include <algorithm>

#include "app/config/access_webhooks.h"
#include "app/config/audit_log.h"
#include "app/config/authentication_settings.h"
#include "app/config/cluster_ranges.h"
#include "app/config/fleet_settings.h"
#include "app/config/foreign_data.h"
#include "app/config/gitops_settings.h"
#include "app/config/image_settings.h"
#include "app/config/ingress_settings.h"
#include "app/config/issuer_settings.h"
#include "app/config/layout_settings.h"
#include "app/config/rebalance_settings.h"
#include "app/config/resource_settings.h"
#include "app/config/runtime_settings.h"
#include "app/config/scheduler_settings.h"
#include "app/config/snapshot_settings.h"
#include "app/config/telemetry_settings.h"
#include "app/config/uplink_settings.h"
#include "app/node/lifecycle.h"
#include "app/server/add_on_table.h"
#include "control/admission/pod_security_policy.h"
#include "kube/api/autonomy.h"
#include "kube/api/cron_zone.h"
#include "kube/api/runtime_class_defaults.h"
#include "kube/api/validate_names.h"
#include "kube/auth/certificates.h"
#include "kube/auth/tokens.h"
#include "lib/base/ip_families.h"
#include "lib/base/machine_address.h"
#include "lib/base/strings.h"
#include "lib/base/time_zone.h"
#include "lib/os/files.h"
#include "lib/os/passwd.h"
#include "net/podnet/tunnels.h"
#include "node/pods/sysctls.h"

namespace skerry::app {
namespace {

constexpr IpRange kThisNetwork(IpAddress::v4(0), 8), kLoopback(IpAddress::v4(0x7f000000), 8);
constexpr IpAddress kMulticast = IpAddress::v4(0xe0000000);  // and all above it
constexpr int64_t kMaxStoreLimit = int64_t{1} << 30;         // MiB

Error bad_setting(std::string_view setting, const std::string& what) {
  return {Reason::kBadRequest, std::string(setting) + ": " + what};
}
bool is_special(const IpAddress& a) {
  if (a.is_v4()) return kThisNetwork.contains(a) || a >= kMulticast;
  return !a.first_of(8).bytes()[0] || a >= *IpAddress::parse("fe80::");  // unspecified; of a link, multicast
}

// Those that a machine may have.
Result<std::vector<IpAddress>> addresses_of(const Options& options, std::string_view setting) {
  const std::string text = options.text(setting);
  if (text.empty()) return std::vector<IpAddress>();
  auto addresses = parse_per_family<IpAddress>(text);
  if (!addresses) return bad_setting(setting, addresses.error().message);
  for (const IpAddress& address : *addresses)
    if (is_special(address) && address.str() != "::1")
      return bad_setting(setting, in_quotes(address.str()) + " is not a usable host address");
  return addresses;
}

Result<std::vector<IpRange>> ranges_of(const Options& options, std::string_view setting, int least_host_bits) {
  const std::string text = range_setting(options, setting);
  auto ranges = parse_per_family<IpRange>(text);
  if (!ranges)
    return bad_setting(setting,
                       in_quotes(text) + " must be one CIDR, or an IPv4 and an IPv6 CIDR separated by a comma");
  for (IpRange& range : *ranges) {
    const int longest = range.address.bits() - least_host_bits;
    if (range.bits < 8 || range.bits > longest)
      return bad_setting(setting,
                         in_quotes(range.str()) + " must be a network between /8 and /" + std::to_string(longest));
    range.address = range.first();
    if (is_special(range.address) || kLoopback.contains(range.address))
      return bad_setting(setting, in_quotes(text) + " cannot be used for pods or Services. Choose a private range");
  }
  return ranges;
}

Status check_networks(const Options& options) {
  const Networks n = TRY(networks(options));
  for (std::string_view setting : {"node-ip", "node-external-ip", "advertise-address"})
    for (const IpAddress& address : TRY(addresses_of(options, setting)))
      for (size_t i = 0; i < n.pods.size(); ++i)
        if (n.pods[i].contains(address) || n.services[i].contains(address))
          return bad_setting(
              setting, address.str() +
                           " is inside cluster-cidr or service-cidr. Use an address of the host, or change the range");
  if (const auto told = TRY(addresses_of(options, "advertise-address"));
      !told.empty() && !of_family(told, n.services[0].address))
    return bad_setting("advertise-address", std::string("it must be ") + family_name(n.services[0].address) +
                                                ", like the first range of service-cidr");
  if (const std::string backend = options.text("flannel-backend");
      backend != "none" && !network::backend_named(backend))
    return bad_setting("flannel-backend", in_quotes(backend) + " is not vxlan, host-gw, wireguard-native or none");
  if (!is_dns_subdomain(options.text("cluster-domain")))
    return bad_setting("cluster-domain", in_quotes(options.text("cluster-domain")) + " is not a lowercase DNS domain");
  return {};
}

Status check_port(const Options& options, std::string_view setting) {
  if (options.number(setting) == 0)
    return bad_setting(setting, "it cannot be 0, because other nodes need a fixed port");
  return {};
}

// What `disable` names that Skerry has not. k3s accepts the name of any manifest there.
Result<std::vector<std::string>> unknown_disabled(const Options& options) {
  std::vector<std::string> unknown;
  if (options.list("disable").empty()) return unknown;
  const std::vector<AddOnRow> rows = add_on_table(options, layout_of(options));
  std::vector<std::string_view> known = {"local-storage", "local-changes", "traefik", "metrics-server", "coredns"};
  for (const AddOnRow& row : rows)
    if (!row.name.ends_with("-off")) known.push_back(row.name);
  for (const std::string& part : options.list("disable")) {
    if (std::ranges::count(known, part) > 0) continue;
    if (const std::string_view meant = mistyped(part, known);
        !meant.empty() || part.ends_with("-off") || part.find(' ') != std::string::npos)
      return bad_setting("disable", in_quotes(part) + " is not a component" +
                                        (meant.empty() ? "; separate names with commas"
                                                       : " (did you mean " + in_quotes(meant) + "?)"));
    unknown.push_back(part);
  }
  return unknown;
}

// Hosts on a LAN have underscores in their names, and TLS clients accept them.
bool is_certificate_name(const std::string& given) {
  std::string name = to_lower(given.starts_with("*.") ? given.substr(2) : given);
  std::ranges::replace(name, '_', 'x');
  return is_dns_subdomain(name);
}

Status check_server(const Options& options) {
  if (const std::string zone = options.text("cron-time-zone");
      !zone.empty() && zone != api::kServerTimeZone && !is_time_zone(zone))
    return bad_setting("cron-time-zone", in_quotes(zone) + " is neither Local nor a time zone such as Europe/Berlin");
  TRY(check_networks(options));
  TRY(check_port(options, "https-listen-port"));
  if (!options.flag("disable-agent") && options.number("https-listen-port") == options.number("kubelet-port"))
    return bad_setting("kubelet-port",
                       "it must differ from https-listen-port, which is also " + options.text("kubelet-port"));
  TRY(check_port(options, "peer-port"));
  if (options.number("peer-port") == options.number("https-listen-port") &&
      (options.flag("cluster-init") || !options.text("server").empty()))
    return bad_setting("peer-port",
                       "it must differ from https-listen-port, which is also " + options.text("peer-port"));
  if (!api::is_ip(options.text("bind-address")))
    return bad_setting("bind-address", in_quotes(options.text("bind-address")) + " is not an IP address");
  for (const std::string& name : options.list("tls-san"))
    if (!api::is_ip(name) && !is_certificate_name(name))
      return bad_setting("tls-san", in_quotes(name) + " is neither a DNS name nor an IP address");
  if (const auto life = options.duration("node-certificate-lifetime");
      life < seconds(10) || life > std::chrono::days(365))
    return bad_setting("node-certificate-lifetime", "it must be between 10s and 8760h");
  if (kubeconfig_file(options).empty()) return bad_setting("write-kubeconfig", "it must be the path of a file");
  (void)TRY(kubeconfig_mode(options));
  (void)TRY(kubeconfig_group(options));
  (void)TRY(node_port_range(options));
  auto security =
      admission::PodSecurityOptions::parse(options.list("pod-security"), options.list("pod-security-exempt"));
  if (!security) return bad_setting("pod-security", security.error().message);
  (void)TRY(authentication_settings(options));
  (void)TRY(token_webhook_of(options, SystemClock()));
  (void)TRY(authorizers_of(options, SystemClock()));
  TRY(check_audit_log(options));
  (void)TRY(ingress_settings(options));
  (void)TRY(scheduler_profiles(options));
  (void)TRY(rebalance_settings(options));
  (void)TRY(unknown_disabled(options));
  (void)TRY(issuer_settings(options));
  if (options.number("store-limit") > kMaxStoreLimit)
    return bad_setting("store-limit", options.text("store-limit") + " is too large. Give the size in MiB");
  if (const std::string file = options.text("token-file"); options.text("token").empty() && !file.empty())
    if (auto text = auth::read_secret_file(file); !text) return bad_setting("token-file", text.error().message);
  return {};
}

Status check_node(const Options& options) {
  (void)TRY(addresses_of(options, "node-ip"));
  for (const IpAddress& address : TRY(addresses_of(options, "node-external-ip")))
    if (!may_be_a_machine(address))
      return bad_setting("node-external-ip", address.str() + " is not reachable from other hosts");
  if (const int64_t mtu = options.number("path-mtu"); mtu != 0 && (mtu < 1000 || mtu > 65000))
    return bad_setting("path-mtu", "it must be between 1000 and 65000, or 0");
  const std::string name = node_name(options);
  if (!is_dns_subdomain(name))
    return bad_setting("node-name", in_quotes(name) + (options.text("node-name").empty() ? ", the host name," : "") +
                                        " is not a valid node name. Use only letters, digits, '-' and '.'");
  TRY(check_port(options, "kubelet-port"));
  (void)TRY(node_labels(options));
  (void)TRY(node_taints(options));
  if (const std::string word = options.text("autonomy"); !word.empty() && !api::parse_autonomy(word))
    return bad_setting("autonomy", in_quotes(word) + " is not " + api::kAutonomyValues);
  agent::AgentOptions resources;
  TRY(take_resource_settings(options, resources));
  if (options.text("log-dir").empty()) return bad_setting("log-dir", "it must be the path of a directory");
  if (const std::string path = options.text("default-local-storage-path"); !path.empty() && !path.starts_with('/'))
    return bad_setting("default-local-storage-path", in_quotes(path) + " is not an absolute path");
  (void)TRY(runtime_handlers(options));
  if (Status sysctls = agent::check_unsafe_sysctls(options.list("allowed-unsafe-sysctls")); !sysctls)
    return bad_setting("allowed-unsafe-sysctls", sysctls.error().message);
  for (const std::string& host : options.list("insecure-registry"))
    if (host.empty() || host.find_first_of("/ ") != std::string::npos)
      return bad_setting("insecure-registry", in_quotes(host) + " is not HOST or HOST:PORT");
  if (options.has("uplink-budget")) (void)TRY(uplink_terms(options));
  if (options.has("node-monitor-grace-period") &&
      options.duration("node-monitor-grace-period") <= options.duration("node-status-update-frequency"))
    return bad_setting("node-monitor-grace-period", "it must be several times node-status-update-frequency, which is " +
                                                        options.text("node-status-update-frequency"));
  const int64_t high = options.number("image-gc-high-threshold"), low = options.number("image-gc-low-threshold");
  if (high > 100) return bad_setting("image-gc-high-threshold", std::to_string(high) + " is not a valid percentage");
  if (low >= high) return bad_setting("image-gc-low-threshold", "it must be less than image-gc-high-threshold");
  return {};
}

Status check_gitops_settings(const Options& options) {
  if (!options.has("gitops")) return {};
  for (const std::string& tool : options.list("gitops-kinds"))
    if (tool != "flux" && tool != "argo-cd")
      return bad_setting("gitops-kinds", in_quotes(tool) + " is neither flux nor argo-cd");
  const gitops::RepositorySettings settings = repository_settings(options);
  if (settings.url.empty()) {
    for (const Option& option : server_options())
      if (option.name.starts_with("gitops-") && option.name != "gitops-kinds" &&
          options.text(option.name) != option.fallback)
        return bad_setting(std::string(option.name), "it needs gitops, the repository's URL");
    return {};
  }
  if (settings.url.find(':') == std::string::npos)
    return bad_setting("gitops", "it must be a URL: https://, ssh://, user@host:path or oci://");
  bool off = options.flag("disable-controller-manager");
  for (const std::string& part : options.list("disable")) off = off || part == "gitops";
  if (off)
    return bad_setting("gitops",
                       "GitOps is disabled by disable or disable-controller-manager. Remove one of the settings");
  if (settings.origin() != "git" && settings.origin() != "oci" && !settings.signers_file.empty())
    return bad_setting("gitops-signers-file",
                       "archives have no signatures. Remove this setting, or use a Git or OCI source");
  if (settings.origin() == "archive" && !settings.ref.empty() && !settings.ref.starts_with("sha256:"))
    return bad_setting("gitops-ref", "for an archive it must be a digest, sha256:...");
  if (!settings.ssh_key_file.empty() && settings.known_hosts_file.empty())
    return bad_setting("gitops-ssh-key-file", "it needs gitops-known-hosts-file, as `ssh-keyscan HOST` prints it");
  return {};
}

}  // namespace

Status check_settings(const Options& options) {
  // A service begins in "/", somebody who tries it elsewhere: the cluster would not be found again.
  for (const char* folder : {"data-dir", "run-dir", "log-dir", "kubelet-dir", "snapshot-dir", "backup-dir"})
    if (const std::string path = options.text(folder); !path.empty() && path[0] != '/')
      return bad_setting(folder, in_quotes(path) + " is not an absolute path");
  TRY(check_no_foreign_data(options.text("data-dir")));
  const std::string token(trim(options.text("token")));
  if (!token.empty())
    if (auto parsed = auth::JoinToken::parse(token); !parsed) return bad_setting("token", parsed.error().message);
  if (options.has("https-listen-port")) TRY(check_server(options));
  if (options.has("s3")) {
    if (const std::string peer = options.text("backup-peer"); !peer.empty() && !is_dns_subdomain(peer))
      return bad_setting("backup-peer", in_quotes(peer) + " is not the name of one node");
    (void)TRY(snapshot_settings(options));
    (void)TRY(open_bucket(options, SystemClock()));
  }
  if (options.has("pull-bandwidth")) (void)TRY(pull_bandwidth(options));
  (void)TRY(telemetry_settings(options));
  TRY(check_gitops_settings(options));
  TRY(check_fleet_settings(options));
  if (!options.flag("disable-agent")) TRY(check_node(options));
  for (const std::string& url : options.list("fallback-server"))
    if (!starts_with(url, "https://") || url.size() == 8 || url.find_first_of(" \t") != std::string::npos)
      return bad_setting("fallback-server", "it must be a URL such as https://HOST:6443, not " + in_quotes(url));
  const std::string server = options.text("server");
  if (server.empty() && options.has("https-listen-port")) return {};
  if (!starts_with(server, "https://") || server.size() == 8 || server.find_first_of(" \t") != std::string::npos)
    return bad_setting("server", "it must be a URL such as https://HOST:6443, not " + in_quotes(server));
  return {};
}

std::vector<std::string> setting_warnings(const Options& options) {
  std::vector<std::string> out;
  for (const std::string& part : unknown_disabled(options).value_or(std::vector<std::string>()))
    out.push_back(
        "disable " + part +
        " is ignored: Skerry has no such component. To skip a file in server/manifests, create FILE.skip beside it");
  if (options.text("flannel-iface").empty()) return out;
  if (!options.text("node-ip").empty())
    out.emplace_back(
        "flannel-iface is ignored: traffic between nodes uses node-ip, which should be an address of that interface");
  if (!options.text("node-external-ip").empty())
    out.emplace_back(
        "nodes that do not share a link send pod traffic to node-external-ip, not through flannel-iface; only "
        "flannel-backend: wireguard-native encrypts it");
  return out;
}

std::vector<std::string> missing_files(const Options& options) {
  std::vector<std::string> out;
  for (const char* setting : {"resolv-conf", "private-registry", "images-dir"})
    if (const std::string file = options.text(setting);
        options.given(setting) && !file.empty() && ::access(file.c_str(), R_OK) != 0)
      out.push_back(std::string(setting) + ": there is no " + file + " yet, or it cannot be read");
  return out;
}

Result<PortRange> node_port_range(const Options& options) {
  const std::string text = options.text("service-node-port-range");
  auto ends = split(text, '-');
  auto first = parse_int(ends[0]), last = parse_int(ends.back());
  if (ends.size() != 2 || !first || !last || *first < 1 || *last > 65535 || *first > *last)
    return bad_setting("service-node-port-range", in_quotes(text) + " is not a port range such as 30000-32767");
  return PortRange{static_cast<int>(*first), static_cast<int>(*last)};
}

std::string kubeconfig_file(const Options& options) {
  if (options.given("write-kubeconfig")) return options.text("write-kubeconfig");
  if (is_replaced_by_data_dir(options, "/etc/skerry")) return layout_of(options).data_dir + "/skerry.yaml";
  return default_kubeconfig(options.text("instance"));
}

Result<int> kubeconfig_mode(const Options& options) {
  std::string text = options.text("write-kubeconfig-mode");
  if (text.starts_with("0o")) text.erase(1, 1);  // YAML 1.2
  if (text.size() < 3 || text.size() > 4 || text.find_first_not_of("01234567") != std::string::npos ||
      (text.size() == 4 && text[0] != '0'))
    return bad_setting("write-kubeconfig-mode", in_quotes(text) + " is not a file mode such as 0600");
  return std::stoi(text, nullptr, 8);
}

Result<std::optional<uint32_t>> kubeconfig_group(const Options& options) {
  const std::string name = options.text("write-kubeconfig-group");
  if (name.empty()) return std::optional<uint32_t>();
  if (const auto number = parse_int(name); number && *number >= 0 && *number < int64_t{UINT32_MAX})
    return std::optional(static_cast<uint32_t>(*number));
  for (const os::GroupEntry& group : os::parse_group(os::read_file("/etc/group").value_or("")))
    if (group.name == name) return std::optional(group.gid);
  return bad_setting("write-kubeconfig-group",
                     "there is no group " + in_quotes(name) + " in /etc/group. Create it, or give its number");
}

Result<Networks> networks(const Options& options) {
  Networks n;
  n.pods = TRY(ranges_of(options, "cluster-cidr", 8));
  n.services = TRY(ranges_of(options, "service-cidr", 3));
  const std::string both =
      range_setting(options, "service-cidr") + " and cluster-cidr " + range_setting(options, "cluster-cidr");
  if (n.pods.size() != n.services.size() || n.pods[0].address.bits() != n.services[0].address.bits())
    return bad_setting("service-cidr", both + " must have the same IP families, in the same order");
  std::vector<IpAddress> dns;
  if (const std::string given = options.text("cluster-dns"); !given.empty()) {
    auto parsed = parse_per_family<IpAddress>(given);
    if (!parsed) return bad_setting("cluster-dns", parsed.error().message);
    dns = std::move(*parsed);
  }
  for (size_t i = 0; i < n.pods.size(); ++i) {
    const IpRange &pods = n.pods[i], &services = n.services[i];
    if (pods.overlaps(services)) return bad_setting("service-cidr", both + " overlap. Change one of them");
    const IpAddress* given = of_family(dns, services.address);
    n.dns.push_back(given != nullptr ? *given : services.address.plus(10));
    const char* mask = pods.address.is_v4() ? "node-cidr-mask-size-ipv4" : "node-cidr-mask-size-ipv6";
    const int64_t bits = options.number(mask);
    if (pods.address.is_v4() && (bits < 16 || bits > 28)) return bad_setting(mask, "it must be between 16 and 28");
    if (bits < pods.bits || bits > pods.bits + 20 || bits > 120)
      return bad_setting(mask, "cluster-cidr " + pods.str() + " cannot be split into ranges of /" +
                                   std::to_string(bits) +
                                   ". Use a prefix that is up to 20 bits longer, and at most /120");
    n.node_bits.push_back(static_cast<int>(bits));
  }
  dns.insert(dns.end(), n.dns.begin(), n.dns.end());
  for (const IpAddress& address : dns)
    if (const IpRange* services = of_family(n.services, address);
        services == nullptr || !services->contains(address) || address <= services->address.plus(1))
      return bad_setting("cluster-dns", in_quotes(address.str()) +
                                            " must be in the Service range, from its second address on (" +
                                            range_setting(options, "service-cidr") + ")");
  return n;
}

Result<std::map<std::string, std::string>> node_labels(const Options& options) {
  std::map<std::string, std::string> labels;
  for (const std::string& label : options.list("node-label")) {
    const size_t eq = label.find('=');
    const std::string key = label.substr(0, eq), value = eq == std::string::npos ? "" : label.substr(eq + 1);
    if (!is_qualified_name(key) || !is_label_value(value))
      return bad_setting("node-label", in_quotes(label) + " is not a valid KEY=VALUE label");
    if (api::runtime_classes::is_node_label(key))
      return bad_setting("node-label", in_quotes(key) + " is set by Skerry. Use --enable-runtime");
    labels[key] = value;
  }
  return labels;
}

// "key=value:Effect" or "key:Effect".
Result<std::vector<Json>> node_taints(const Options& options) {
  std::vector<Json> taints;
  for (const std::string& text : options.list("node-taint")) {
    const size_t colon = text.rfind(':');
    const std::string effect = colon == std::string::npos ? "" : text.substr(colon + 1);
    if (effect != "NoSchedule" && effect != "PreferNoSchedule" && effect != "NoExecute")
      return bad_setting("node-taint", in_quotes(text) + " is not key=value:effect");
    std::string key = text.substr(0, colon);
    Json taint = {{"effect", effect}};
    if (const size_t eq = key.find('='); eq != std::string::npos) {
      if (!is_label_value(key.substr(eq + 1)))
        return bad_setting("node-taint", in_quotes(text) + " has an invalid value");
      taint["value"] = key.substr(eq + 1);
      key.resize(eq);
    }
    if (!is_qualified_name(key)) return bad_setting("node-taint", in_quotes(key) + " is not a valid key");
    taint["key"] = key;
    taints.push_back(std::move(taint));
  }
  return taints;
}

}  // namespace skerry::app
