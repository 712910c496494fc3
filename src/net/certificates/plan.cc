#include "net/certificates/plan.h"

#include <algorithm>

#include "kube/api/view.h"
#include "lib/base/strings.h"

namespace skerry::issuer {
namespace {

constexpr char kTlsAcme[] = "kubernetes.io/tls-acme", kManagersIssuer[] = "cert-manager.io/issuer",
               kManagersClusterIssuer[] = "cert-manager.io/cluster-issuer";

bool is_in_domain(const std::string& host, const std::string& domain) {
  if (domain.empty()) return host.find('.') == std::string::npos && host != "localhost";
  return host == domain || host.ends_with("." + domain);
}

std::string star_over(const std::string& host) {
  const size_t dot = host.find('.');
  return dot == std::string::npos ? "" : "*" + host.substr(dot);
}

}  // namespace

bool may_wish(const api::Object& object) {
  const auto annotations = api::annotations_in(object);
  for (const char* note : {kIssuerNote, kTlsAcme, kManagersClusterIssuer, kManagersIssuer})
    if (annotations.contains(note)) return true;
  return false;
}

std::string issuer_named_by(const Json& object, const Settings& settings, bool cert_manager) {
  const Json& notes = json::find(object, {"metadata", "annotations"});
  const std::string own = json::str(notes, kIssuerNote), theirs = json::str(notes, kManagersClusterIssuer);
  if (cert_manager) return theirs.empty() && json::str(notes, kManagersIssuer).empty() ? own : "";
  if (!own.empty()) return own;
  if (settings.find(theirs)) return theirs;
  return json::str(notes, kTlsAcme) == "true" && settings.find(kAcmeIssuer) ? kAcmeIssuer : "";
}

std::vector<std::string> ignored_annotations(const Json& object, const Settings& settings, bool cert_manager) {
  const std::string issuer = issuer_named_by(object, settings, cert_manager);
  std::vector<std::string> ignored;
  for (const auto& item : json::object_or_empty(json::find(object, {"metadata", "annotations"})).items()) {
    const std::string& key = item.key();
    const auto note = [&](const std::string& why) { ignored.push_back(key + ": " + why); };
    if (cert_manager) {
      if (key == kIssuerNote && issuer.empty()) note("cert-manager's annotation overrides it");
    } else if (key == kTlsAcme) {
      if (item.value() == "true" && issuer.empty()) note("the server has no acme-email");
    } else if (key == kManagersClusterIssuer) {
      if (issuer.empty()) note("cert-manager is not installed, and Skerry has no issuer of that name");
      else if (item.value() != issuer) note("the issuer " + in_quotes(issuer) + " overrides it");
    } else if (key.find("cert-manager.io/") != std::string::npos) {
      note("cert-manager is not installed, and Skerry's issuers do not support it");
    }
  }
  return ignored;
}

std::map<std::string, std::vector<std::string>> secrets_named_by(const Json& object) {
  std::map<std::string, std::vector<std::string>> secrets;
  const Json& spec = json::find(object, "spec");
  const auto add = [&](const std::string& name, const std::vector<std::string>& hosts) {
    if (!is_dns_subdomain(name)) return;
    auto& all = secrets[name];
    for (const std::string& host : hosts)
      if (!host.empty()) all.push_back(host);
  };
  for (const Json& tls : json::list_of(spec, "tls")) {
    std::vector<std::string> hosts = json::strings(json::find(tls, "hosts"));
    if (hosts.empty())
      for (const Json& rule : json::list_of(spec, "rules")) hosts.push_back(json::str(rule, "host"));
    add(json::str(tls, "secretName"), hosts);
  }
  // A ReferenceGrant lets a Gateway read a Secret elsewhere, not write it.
  const std::string ns = json::str(object, {"metadata", "namespace"});
  for (const Json& listener : json::list_of(spec, "listeners")) {
    const Json& tls = json::find(listener, "tls");
    if (json::str(tls, "mode") == "Passthrough") continue;
    for (const Json& ref : json::list_of(tls, "certificateRefs"))
      if (json::str(ref, "group").empty() && json::str(ref, "kind", "Secret") == "Secret" &&
          json::str(ref, "namespace", ns) == ns)
        add(json::str(ref, "name"), {json::str(listener, "hostname")});
  }
  return secrets;
}

std::string why_not(const std::string& ns, const std::string& host, const IssuerSettings& issuer, const Owners& owners,
                    const std::string& cluster_domain) {
  const bool wildcard = host.starts_with("*.");
  if (!is_dns_subdomain(wildcard ? host.substr(2) : host)) return "it is not a valid host name";
  if (!issuer.namespaces.empty() && std::ranges::count(issuer.namespaces, ns) == 0)
    return "the issuer is not for this namespace";
  if (is_in_domain(host, "svc." + cluster_domain) || is_in_domain(host, "pod." + cluster_domain))
    return "it is a name of the cluster's DNS";
  if (!issuer.domains.empty() && std::ranges::none_of(issuer.domains, [&](auto& d) { return is_in_domain(host, d); }))
    return "it is in none of the issuer's domains, which the setting issuers-file names";
  if (wildcard && !issuer.directory.empty())
    return "ACME issues wildcard certificates only by DNS-01, which Skerry does not support";

  auto owner = owners.find(host);
  if (owner == owners.end()) owner = owners.find(star_over(host));
  if (owner == owners.end()) return "Skerry does not serve it";
  if (owner->second != ns) return "it belongs to another namespace";
  if (wildcard)
    for (const auto& [other, whose] : owners)
      if (whose != ns && star_over(other) == host) return "a host below it belongs to another namespace";
  return "";
}

}  // namespace skerry::issuer
