#include "kube/api/ingress.h"

#include "lib/base/strings.h"

namespace skerry::api {
namespace {

constexpr char kCharterClasses[] = "skerry.io/ingress-classes", kCharterHosts[] = "skerry.io/ingress-hosts";
constexpr size_t kMostSecretsOfIngress = 100;
constexpr char kCharterSettings[] = "skerry.io/ingress-settings";

}  // namespace

const Gvr kIngresses{"networking.k8s.io", "v1", "ingresses"};
const Gvr kIngressClasses{"networking.k8s.io", "v1", "ingressclasses"};

// A line "NAME VALUE" for each.
void put_ingress_settings(Json& charter, const IngressSettings& settings) {
  std::string text =
      "http-port " + std::to_string(settings.http_port) + "\nhttps-port " + std::to_string(settings.https_port) + "\n";
  for (const IpRange& range : settings.proxy_protocol_from) text += "proxy-protocol-from " + range.str() + "\n";
  for (const IpRange& range : settings.forwarded_from) text += "forwarded-from " + range.str() + "\n";
  if (settings.access_log) text += "access-log true\n";
  if (settings.address) text += "address " + settings.address.str() + "\n";
  if (settings.servers_hold_address) text += "servers-hold-address true\n";
  charter["metadata"]["annotations"][kCharterSettings] = text;
}

IngressSettings ingress_settings_in(const Json& charter) {
  const std::string text = json::str(charter, {"metadata", "annotations", kCharterSettings});
  IngressSettings settings;
  for (std::string_view line : split(text, '\n')) {
    const auto words = split(line, ' ');
    const auto port = static_cast<uint16_t>(parse_int(words.back()).value_or(0));
    const auto range = IpRange::parse(words.back());
    if (words[0] == "http-port" && port != 0) settings.http_port = port;
    if (words[0] == "https-port" && port != 0) settings.https_port = port;
    if (words[0] == "proxy-protocol-from" && range) settings.proxy_protocol_from.push_back(*range);
    if (words[0] == "forwarded-from" && range) settings.forwarded_from.push_back(*range);
    if (line == "access-log true") settings.access_log = true;
    if (words[0] == "address" && range) settings.address = range->address;
    if (line == "servers-hold-address true") settings.servers_hold_address = true;
  }
  return settings;
}

IngressCharter IngressCharter::of(const ObjectPtr& service) {
  IngressCharter charter;
  if (!service) return charter;
  const Json object = service->json();
  const std::string classes = json::str(object, {"metadata", "annotations", kCharterClasses});
  const std::string hosts = json::str(object, {"metadata", "annotations", kCharterHosts});
  for (std::string_view name : split(classes, ',')) charter.classes.emplace(name);
  for (std::string_view line : split(hosts, '\n'))
    if (const auto words = split(line, ' '); words.size() == 2) charter.owners.emplace(words[0], words[1]);
  charter.settings = ingress_settings_in(object);
  return charter;
}

Json IngressCharter::service() const {
  std::string hosts;
  for (const auto& [host, ns] : owners) hosts += host + " " + ns + "\n";
  Json object;
  object["metadata"]["name"] = kName;
  object["metadata"]["annotations"][kCharterClasses] = join({classes.begin(), classes.end()}, ",");
  object["metadata"]["annotations"][kCharterHosts] = hosts;
  put_ingress_settings(object, settings);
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
  add(secret_named_by(ingress, "auth-tls-secret"));
  return names;
}

}  // namespace skerry::api
