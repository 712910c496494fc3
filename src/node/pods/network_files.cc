#include "node/pods/network_files.h"

#include <algorithm>

#include "lib/base/strings.h"
#include "lib/resolver/host_files.h"

namespace skerry::agent {
namespace {

struct ResolvConf {
  std::vector<std::string> servers, searches, options;
};

void add_unique(std::vector<std::string>& list, const std::string& text) {
  if (std::find(list.begin(), list.end(), text) == list.end()) list.push_back(text);
}

// The host's loopback and link-local addresses mean something else in a pod's network namespace. The cluster's DNS,
// which forwards to the host's servers, takes their place.
std::vector<std::string> servers_for_pod(const std::vector<resolver::Address>& host_servers, const ClusterDns& dns) {
  std::vector<std::string> servers;
  for (const resolver::Address& server : host_servers) {
    const bool host_only = server.is_loopback() || server.is_link_local() || server.ip == server.ip.first_of(0);
    add_unique(servers, host_only && !dns.servers.empty() ? dns.servers[0] : server.str());
  }
  return servers;
}

std::string short_hostname(const Json& pod) {
  std::string name = json::str(pod, {"spec", "hostnameOverride"});
  if (name.empty()) name = json::str(pod, {"spec", "hostname"}, json::str(pod, {"metadata", "name"}));
  if (name.size() > 63) {
    name.resize(63);
    while (!name.empty() && (name.back() == '-' || name.back() == '.')) name.pop_back();
  }
  return name;
}

}  // namespace

std::string pod_fqdn(const Json& pod, const std::string& domain) {
  const std::string subdomain = json::str(pod, {"spec", "subdomain"});
  if (subdomain.empty() || !json::str(pod, {"spec", "hostnameOverride"}).empty()) return "";
  return short_hostname(pod) + "." + subdomain + "." + json::str(pod, {"metadata", "namespace"}) + ".svc." + domain;
}

std::string pod_hostname(const Json& pod, const std::string& domain) {
  if (json::boolean(pod, {"spec", "setHostnameAsFQDN"}))
    if (auto fqdn = pod_fqdn(pod, domain); !fqdn.empty() && fqdn.size() <= 64) return fqdn;
  return short_hostname(pod);
}

std::string render_hosts(const Json& pod, const std::vector<std::string>& pod_ips, const std::string& domain,
                         const std::string& host_file) {
  std::string out;
  if (json::boolean(pod, {"spec", "hostNetwork"})) {
    out = "# Kubernetes-managed hosts file (host network).\n" + host_file;
    if (!out.ends_with('\n')) out += '\n';
  } else {
    out =
        "# Kubernetes-managed hosts file.\n"
        "127.0.0.1\tlocalhost\n"
        "::1\tlocalhost ip6-localhost ip6-loopback\n"
        "fe00::0\tip6-localnet\n"
        "fe00::0\tip6-mcastprefix\n"
        "fe00::1\tip6-allnodes\n"
        "fe00::2\tip6-allrouters\n";
    const std::string fqdn = pod_fqdn(pod, domain), host = short_hostname(pod);
    for (auto& ip : pod_ips) out += ip + "\t" + (fqdn.empty() ? host : fqdn + "\t" + host) + "\n";
  }
  const Json& aliases = json::array_or_empty(json::find(pod, {"spec", "hostAliases"}));
  if (!aliases.empty()) {
    out += "\n# Entries added by HostAliases.\n";
    for (auto& a : aliases) {
      out += json::str(a, "ip");
      for (auto& h : json::array_or_empty(json::find(a, "hostnames")))
        if (h.is_string()) out += "\t" + h.get<std::string>();
      out += "\n";
    }
  }
  return out;
}

std::string render_resolv_conf(const Json& pod, const ClusterDns& dns, const std::string& host_file) {
  std::string policy = json::str(pod, {"spec", "dnsPolicy"}, "ClusterFirst");
  if (policy == "ClusterFirst" && json::boolean(pod, {"spec", "hostNetwork"})) policy = "Default";
  if (policy.starts_with("ClusterFirst") && dns.servers.empty()) policy = "Default";
  const resolver::ResolvConf host = resolver::ResolvConf::parse(host_file);
  const bool host_network = json::boolean(pod, {"spec", "hostNetwork"});
  ResolvConf conf;
  if (policy == "Default") {
    conf = {servers_for_pod(host.servers, host_network ? ClusterDns() : dns), host.searches, host.options};
  } else if (policy != "None") {
    const std::string ns = json::str(pod, {"metadata", "namespace"});
    conf.servers = dns.servers;
    conf.searches = {ns + ".svc." + dns.domain, "svc." + dns.domain, dns.domain};
    for (auto& s : host.searches) add_unique(conf.searches, s);
    conf.options = {"ndots:5"};
  }
  const Json& config = json::find(pod, {"spec", "dnsConfig"});
  for (auto& s : json::array_or_empty(json::find(config, "nameservers")))
    if (s.is_string()) add_unique(conf.servers, s.get<std::string>());
  for (auto& s : json::array_or_empty(json::find(config, "searches")))
    if (s.is_string()) add_unique(conf.searches, s.get<std::string>());
  for (auto& o : json::array_or_empty(json::find(config, "options"))) {
    const std::string name = json::str(o, "name"), value = json::str(o, "value");
    std::erase_if(conf.options, [&](auto& x) { return x == name || x.starts_with(name + ":"); });
    conf.options.push_back(value.empty() ? name : name + ":" + value);
  }
  if (conf.servers.empty() && policy == "Default" && !host_network) conf.servers = dns.servers;
  if (conf.servers.size() > 3) conf.servers.resize(3);  // what resolvers read
  std::string out;
  if (!conf.searches.empty()) out += "search " + join(conf.searches, " ") + "\n";
  for (auto& s : conf.servers) out += "nameserver " + s + "\n";
  if (!conf.options.empty()) out += "options " + join(conf.options, " ") + "\n";
  return out;
}

}  // namespace skerry::agent
