#include <algorithm>

#include "control/admission/plugins.h"
#include "kube/auth/pod_references.h"
#include "lib/base/strings.h"

namespace skerry::admission {
namespace {

constexpr const char* kMountPath = "/var/run/secrets/kubernetes.io/serviceaccount";
// A little more than an hour, so that the token is told from one somebody asked for.
constexpr int kExpirationSeconds = 3607;

Json token_volume(const std::string& name) {
  using json::object_of;
  Json sources;
  sources.push_back(
      object_of("serviceAccountToken", object_of("expirationSeconds", kExpirationSeconds, "path", "token")));
  Json& ca = sources.emplace_back(object_of("configMap", object_of("name", "kube-root-ca.crt")))["configMap"];
  ca["items"].push_back(object_of("key", "ca.crt", "path", "ca.crt"));
  sources.emplace_back()["downwardAPI"]["items"].push_back(
      object_of("path", "namespace", "fieldRef", object_of("apiVersion", "v1", "fieldPath", "metadata.namespace")));
  return object_of("name", name, "projected", object_of("defaultMode", 420, "sources", std::move(sources)));
}

bool has_name(const Json& account, const char* list, const std::string& name) {
  return std::ranges::any_of(json::list_of(account, list),
                             [&](const Json& entry) { return json::str(entry, "name") == name; });
}

// The first of the Secrets in the variables of the containers that the account does not list, or "".
std::string unlisted_secret_in(const Json& containers, const Json& account) {
  for (const Json& container : json::array_or_empty(containers)) {
    std::vector<std::string> names;
    for (const Json& variable : json::list_of(container, "env"))
      names.push_back(json::str(variable, {"valueFrom", "secretKeyRef", "name"}));
    for (const Json& source : json::list_of(container, "envFrom"))
      names.push_back(json::str(source, {"secretRef", "name"}));
    for (const std::string& name : names)
      if (!name.empty() && !has_name(account, "secrets", name)) return name;
  }
  return "";
}

// Kubernetes looks at no other references, such as those of projected volumes.
std::string unlisted_secret_of_pod(const Json& spec, const Json& account) {
  for (const Json& volume : json::list_of(spec, "volumes"))
    if (std::string name = json::str(volume, {"secret", "secretName"});
        !name.empty() && !has_name(account, "secrets", name))
      return name;
  for (const Json& reference : json::list_of(spec, "imagePullSecrets"))
    if (std::string name = json::str(reference, "name"); !has_name(account, "imagePullSecrets", name)) return name;
  for (const char* list : {"initContainers", "containers"})
    if (std::string name = unlisted_secret_in(json::find(spec, list), account); !name.empty()) return name;
  return "";
}

bool enforces_mountable_secrets(const api::Object& account) {
  static constexpr char kAnnotation[] = "kubernetes.io/enforce-mountable-secrets";
  // Few accounts have it, so the others are not parsed.
  if (!account.bytes()->contains(kAnnotation)) return false;
  return parse_bool(json::str(account.json(), {"metadata", "annotations", kAnnotation})).value_or(false);
}

class ServiceAccount final : public Plugin {
 public:
  ServiceAccount(Reader reader, Random& random) : reader_(std::move(reader)), random_(random) {}
  std::string_view name() const override { return "ServiceAccount"; }

  Status mutate(Attempt& a, Json& pod) override {
    if (!a.creates(api::kPods)) return {};
    Json& spec = pod["spec"];
    // What a node mirrors from its own files never speaks to the API.
    if (auth::is_mirror_pod(pod)) return check_mirror(a);
    if (json::str(spec, "serviceAccountName").empty()) spec["serviceAccountName"] = "default";
    const std::string name = json::str(spec, "serviceAccountName");
    spec["serviceAccount"] = name;
    auto account = find_account(a.request, name);
    if (!account)
      return refuse(a, "error looking up service account " + a.request.ns + "/" + name + ": serviceaccount \"" + name +
                           "\" not found");
    const Json value = account->json();
    if (!spec.contains("imagePullSecrets") || spec["imagePullSecrets"].empty())
      if (const Json& secrets = json::array_or_empty(json::find(value, "imagePullSecrets")); !secrets.empty())
        spec["imagePullSecrets"] = secrets;
    bool wants_token =
        json::boolean(spec, "automountServiceAccountToken", json::boolean(value, "automountServiceAccountToken", true));
    if (wants_token) mount_token(spec);
    return {};
  }

  Status validate(Attempt& a) override {
    const bool adds_container = a.request.gvr == api::kPods && a.request.subresource == "ephemeralcontainers";
    if (!a.creates(api::kPods) && !adds_container) return {};
    const Json& spec = json::find(*a.object, "spec");
    const std::string name = json::str(spec, "serviceAccountName");
    const api::ObjectPtr account = reader_.find(api::kServiceAccounts, a.request.ns, name);
    if (!account || !enforces_mountable_secrets(*account)) return {};
    const std::string secret = adds_container
                                   ? unlisted_secret_in(json::find(spec, "ephemeralContainers"), account->json())
                                   : unlisted_secret_of_pod(spec, account->json());
    if (secret.empty()) return {};
    return refuse(a, "secret \"" + secret + "\" is not allowed because service account " + name +
                         " does not reference that secret");
  }

 private:
  static Status check_mirror(Attempt& a) {
    for (const auto& ref : auth::references_of_pod(*a.object)) {
      if (ref.resource == "serviceaccounts") return refuse(a, "a mirror pod may not reference service accounts");
      if (ref.resource == "secrets") return refuse(a, "a mirror pod may not reference secrets");
    }
    for (const auto& volume : json::array_or_empty(json::find(*a.object, {"spec", "volumes"})))
      for (const auto& source : json::array_or_empty(json::find(volume, {"projected", "sources"})))
        if (source.contains("serviceAccountToken"))
          return refuse(a, "a mirror pod may not use ServiceAccountToken volume projections");
    return {};
  }

  // Whoever makes a namespace and at once a pod in it should not lose the race against the controller that makes the
  // default account: like Kubernetes, wait for that one a second.
  api::ObjectPtr find_account(const api::Request& request, const std::string& name) const {
    if (name != "default" || !request.may_wait) return reader_.find(api::kServiceAccounts, request.ns, name);
    return reader_.await(api::kServiceAccounts, request.ns, name, std::chrono::seconds(1));
  }

  void mount_token(Json& spec) {
    // A volume of that kind that is there already (a pod copied from another) is used again.
    std::string volume;
    for (const auto& v : json::array_or_empty(json::find(spec, "volumes")))
      if (json::str(v, "name").rfind("kube-api-access-", 0) == 0) volume = json::str(v, "name");
    bool is_new = volume.empty();
    if (is_new) volume = "kube-api-access-" + random_.name_suffix(5);
    bool used = false;
    for (const char* list : {"initContainers", "containers"}) {
      if (!spec.contains(list) || !spec[list].is_array()) continue;
      for (auto& container : spec[list]) {
        if (!container.is_object()) continue;
        const Json& mounts = json::array_or_empty(json::find(container, "volumeMounts"));
        if (std::any_of(mounts.begin(), mounts.end(),
                        [](const Json& m) { return json::str(m, "mountPath") == kMountPath; }))
          continue;
        container["volumeMounts"].push_back(json::object_of("name", volume, "readOnly", true, "mountPath", kMountPath));
        used = true;
      }
    }
    if (used && is_new) spec["volumes"].push_back(token_volume(volume));
  }

  Reader reader_;
  Random& random_;
};

}  // namespace

std::unique_ptr<Plugin> make_service_account(Reader reader, Random& random) {
  return std::make_unique<ServiceAccount>(std::move(reader), random);
}

}  // namespace skerry::admission
