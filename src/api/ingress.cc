#include "api/ingress.h"

#include "base/strings.h"

namespace skerry::api {
namespace {

constexpr char kCharterClasses[] = "skerry.io/ingress-classes", kCharterHosts[] = "skerry.io/ingress-hosts";
constexpr size_t kMostSecretsOfIngress = 100;

}  // namespace

const Gvr kIngresses{"networking.k8s.io", "v1", "ingresses"};
const Gvr kIngressClasses{"networking.k8s.io", "v1", "ingressclasses"};

IngressCharter IngressCharter::of(const ObjectPtr& service) {
  IngressCharter charter;
  if (!service) return charter;
  const Json object = service->json();
  const std::string classes = json::str(object, {"metadata", "annotations", kCharterClasses});
  const std::string hosts = json::str(object, {"metadata", "annotations", kCharterHosts});
  for (std::string_view name : split(classes, ',')) charter.classes.emplace(name);
  for (std::string_view line : split(hosts, '\n'))
    if (const auto words = split(line, ' '); words.size() == 2) charter.owners.emplace(words[0], words[1]);
  return charter;
}

Json IngressCharter::service() const {
  std::string hosts;
  for (const auto& [host, ns] : owners) hosts += host + " " + ns + "\n";
  Json object;
  object["metadata"]["name"] = kName;
  object["metadata"]["annotations"][kCharterClasses] = join({classes.begin(), classes.end()}, ",");
  object["metadata"]["annotations"][kCharterHosts] = hosts;
  object["spec"]["clusterIP"] = "None";
  return object;
}

bool IngressCharter::serves(const Json& ingress) const { return classes.contains(ingress_class_of(ingress)); }

std::string ingress_class_of(const Json& ingress) {
  return json::str(ingress, {"spec", "ingressClassName"},
                   json::str(ingress, {"metadata", "annotations", "kubernetes.io/ingress.class"}));
}

std::string password_secret_of(const Json& ingress) { return secret_named_by(ingress, "auth-secret"); }

std::string secret_named_by(const Json& ingress, const char* annotation) {
  const auto [ns, name] =
      split_key(json::str(ingress, {"metadata", "annotations", std::string(kNginxAnnotations) + annotation}));
  return is_dns_subdomain(name) && (ns.empty() || ns == json::str(ingress, {"metadata", "namespace"})) ? name : "";
}

std::set<std::string> secrets_of_ingress(const Json& ingress) {
  std::set<std::string> names;
  const auto add = [&](const std::string& name) {
    if (is_dns_subdomain(name) && names.size() < kMostSecretsOfIngress) names.insert(name);
  };
  add(password_secret_of(ingress));
  add(secret_named_by(ingress, "proxy-ssl-secret"));
  for (const Json& tls : json::list_of(json::find(ingress, "spec"), "tls")) add(json::str(tls, "secretName"));
  return names;
}

}  // namespace skerry::api
