#include "net/ingress/references.h"

#include <algorithm>
#include <cctype>

#include "kube/api/object.h"
#include "lib/base/hash.h"
#include "lib/base/strings.h"

namespace skerry::ingress {
namespace {

constexpr char kMiddlewaresPart[] = "middlewares", kTransportsPart[] = "transports", kHostsPart[] = "hosts";
constexpr std::string_view kCrdProvider = "@kubernetescrd";
constexpr char kCallsFrom[] = "skerry.io/calls-from";
// All has to fit into one Secret.
constexpr size_t kMostReferenceBytes = 900'000, kMostReferenceBytesOfNamespace = 100'000;

Error unresolved(std::string why) { return Error(Reason::kBadRequest, std::move(why)); }

// Traefik replaces each run of other characters than letters and digits with one hyphen.
std::string traefik_name(std::string_view text) {
  std::string name;
  for (const char c : text) {
    if (std::isalnum(static_cast<unsigned char>(c))) name += c;
    else if (!name.ends_with('-')) name += '-';
  }
  return name;
}

// Whoever routes requests through it could read the header values, or try the passwords.
bool is_confidential(const Json& spec) {
  for (const auto& item : json::object_or_empty(json::find(spec, {"headers", "customRequestHeaders"})).items())
    if (item.value() != "" && !to_lower(item.key()).starts_with("x-forwarded-")) return true;
  return spec.contains("basicAuth");
}

Status check_middleware_invitation(const Json& middleware, const std::string& ns) {
  const std::string home = json::str(middleware, {"metadata", "namespace"});
  const std::string guests = json::str(middleware, {"metadata", "annotations", kCallsFrom});
  if (home == ns || !is_confidential(json::find(middleware, "spec")) ||
      std::ranges::any_of(split(guests, ','), [&](auto guest) { return trim(guest) == ns || trim(guest) == "*"; }))
    return {};
  return unresolved("it has passwords or request headers and belongs to another namespace, whose owner can allow it: " +
                    ("kubectl -n " + home + " annotate middleware " + json::str(middleware, {"metadata", "name"})) +
                    " " + kCallsFrom + "=" + ns);
}

// In base64.
Result<std::string> htpasswd_of(const Json& secret, const std::string& key) {
  if (secret.is_null()) return unresolved("Secret " + key + " does not exist");
  const Json& data = json::object_or_empty(json::find(secret, "data"));
  if (json::str(secret, "type") == "kubernetes.io/basic-auth") {
    if (!data.contains("username") || !data.contains("password"))
      return unresolved("Secret " + key + " needs the keys username and password");
    const auto value = [&](const char* name) { return base64_decode(json::str(data, name)).value_or(""); };
    return base64_encode(value("username") + ":{SHA}" + base64_encode(hash_with(EVP_sha1(), value("password"))));
  }
  if (data.size() != 1) return unresolved("Secret " + key + " needs exactly one key, with an htpasswd file");
  return json::str(data, data.begin().key());
}

}  // namespace

const Json& PublishedReferences::middlewares(const std::string& ns, const std::string& reference) {
  needed_ = true;
  return json::find(published_, {kMiddlewaresPart, ns, reference});
}

const Json& PublishedReferences::transport(const std::string& ns, const std::string& reference) {
  needed_ = true;
  return json::find(published_, {kTransportsPart, ns, reference});
}

const Json& PublishedReferences::backend_hosts(const std::string& ns) {
  needed_ = true;
  return json::find(published_, {kHostsPart, ns, kBackendHosts});
}

// What cannot be resolved is left out once the limit is reached, which closes its routes as well.
const Json& ResolvedReferences::remember(const char* part, const std::string& ns, const std::string& name,
                                         const std::function<Result<Json>()>& resolve) {
  static const Json kTooLarge = {{"error", "the Middlewares of this namespace or of the cluster are too large"}};
  if (const Json& known = json::find(published_, {part, ns, name}); !known.is_null()) return known;
  Result<Json> resolved = resolve();
  Json entry;
  if (resolved) entry = std::move(*resolved);
  else entry["error"] = resolved.error().message;
  const size_t size = json::dump(entry).size() + json::dump(name).size() + ns.size() + 8;
  if (bytes_[ns] + size > kMostReferenceBytesOfNamespace || bytes_[""] + size > kMostReferenceBytes) return kTooLarge;
  bytes_[ns] += size;
  bytes_[""] += size;
  return published_[part][ns][name] = std::move(entry);
}

// "a-b-c" may be b-c in the namespace a, or c in a-b. No namespace may stand in for another's protection, so a name
// that can be of the own namespace is never looked for elsewhere, and any other has to be unique.
Result<std::string> ResolvedReferences::key_of_reference(const api::Gvr& gvr, const std::string& ns,
                                                         const std::string& reference) const {
  if (!reference.ends_with(kCrdProvider)) return unresolved("only NAMESPACE-NAME@kubernetescrd can be named");
  const std::string wanted = traefik_name(reference.substr(0, reference.size() - kCrdProvider.size()));
  const bool is_own = wanted.starts_with(traefik_name(ns + "-"));
  std::vector<std::string> found = cluster_.keys(gvr);
  std::erase_if(found, [&](const std::string& key) {
    return traefik_name(key) != wanted || (is_own && api::split_key(key).first != ns);
  });
  if (found.size() == 1) return found[0];
  return unresolved(found.empty() ? "it does not exist" : "several objects have that name");
}

Status ResolvedReferences::add_middleware(const std::string& ns, const std::string& key, size_t& visited,
                                          Json& list) const {
  if (++visited > kMostMiddlewaresOfIngress) return unresolved("its chain is too long, or contains itself");
  const Json object = cluster_.find(kMiddlewares, key);
  if (object.is_null()) return unresolved("Middleware " + key + " does not exist");
  TRY(check_middleware_invitation(object, ns));
  const Json& spec = json::find(object, "spec");
  const std::string home = api::split_key(key).first;
  if (spec.size() == 1 && json::find(spec, {"chain", "middlewares"}).is_array()) {
    for (const Json& member : json::list_of(json::find(spec, "chain"), "middlewares")) {
      const std::string name = json::str(member, "name"), other = json::str(member, "namespace");
      std::string next = api::make_key(other.empty() ? home : other, name);
      if (name.find('@') != std::string::npos) next = TRY(key_of_reference(kMiddlewares, home, name));
      TRY(add_middleware(ns, next, visited, list));
    }
    return {};
  }
  Json item;
  item["key"] = key;
  item["spec"] = spec;
  if (spec.contains("basicAuth")) {
    const std::string secret = api::make_key(home, json::str(spec, {"basicAuth", "secret"}));
    item["users"] = TRY(htpasswd_of(cluster_.find(api::kSecrets, secret), secret));
  }
  list.push_back(std::move(item));
  return {};
}

const Json& ResolvedReferences::middlewares(const std::string& ns, const std::string& reference) {
  return remember(kMiddlewaresPart, ns, reference, [&]() -> Result<Json> {
    const std::string key = TRY(key_of_reference(kMiddlewares, ns, reference));
    Json list = Json::array();
    size_t visited = 0;
    TRY(add_middleware(ns, key, visited, list));
    return list;
  });
}

const Json& ResolvedReferences::transport(const std::string& ns, const std::string& reference) {
  return remember(kTransportsPart, ns, reference, [&]() -> Result<Json> {
    const std::string key = TRY(key_of_reference(kServersTransports, ns, reference));
    Json item;
    item["key"] = key;
    item["spec"] = json::find(cluster_.find(kServersTransports, key), "spec");
    return item;
  });
}

const Json& ResolvedReferences::backend_hosts(const std::string& ns) {
  return remember(kHostsPart, ns, kBackendHosts, [&]() -> Result<Json> {
    const Json object = cluster_.find(api::kNamespaces, ns);
    const std::string list =
        json::str(object, {"metadata", "annotations", kBackendHosts}, ns == "kube-system" ? "*" : "public");
    return Json(list.empty() ? "," : list);  // on a node, an empty list is one that is not known yet
  });
}

std::string service_of_dns_name(std::string_view name) {
  if (name.ends_with('.')) name.remove_suffix(1);
  const auto labels = split(name, '.');
  if (labels.size() < 3 || labels[2] != "svc" || (labels.size() > 3 && labels.back() != "local")) return "";
  return api::make_key(labels[1], labels[0]);
}

}  // namespace skerry::ingress
