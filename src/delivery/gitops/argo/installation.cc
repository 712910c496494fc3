#include "delivery/gitops/argo/installation.h"

#include <algorithm>

#include "delivery/gitops/argo/project.h"
#include "delivery/gitops/sources/sources.h"
#include "delivery/helm/text_template.h"
#include "delivery/render/application_set.h"
#include "kube/client/tenant_calls.h"
#include "lib/base/strings.h"
#include "lib/tree/tree.h"

namespace skerry::gitops {
namespace {

constexpr char kInClusterServer[] = "https://kubernetes.default.svc";

Json decoded_argo_secret(const Json& secret) {
  Json out = {{"type", json::str(secret, {"metadata", "labels", render::kArgoSecretType})}};
  for (const char* field : {"labels", "annotations"})
    out[field] = json::object_or_empty(json::find(secret, {"metadata", field}));
  // It repeats the Secret's data, which must not reach a template.
  out["annotations"].erase("kubectl.kubernetes.io/last-applied-configuration");
  for (const auto& [key, value] : json::object_or_empty(json::find(secret, "data")).items())
    out["data"][key] = base64_decode(value.is_string() ? value.get<std::string>() : "").value_or("");
  return out;
}

bool is_version_range(const std::string& revision) {
  return revision.find_first_of("*^~<>= ") != revision.npos ||
         (revision.ends_with(".x") && revision.find_first_not_of("v0123456789.x") == revision.npos);
}

Json argo_origin(const std::string& url, const std::string& revision, const std::string& chart) {
  const bool oci = url.starts_with("oci://");
  Json origin = {{"url", url}};
  if (!chart.empty()) {
    if (url.find("://") == url.npos) origin["url"] = "oci://" + url;
    origin["name"] = chart;
    if (!revision.empty() && revision != "HEAD") origin["version"] = revision;
    return {{"chart", origin}};
  }
  const bool commit = revision.size() >= 40 && revision.find_first_not_of("0123456789abcdef") == revision.npos;
  const char* field = is_version_range(revision)        ? "semver"
                      : revision.starts_with("sha256:") ? "digest"
                      : oci                             ? "tag"
                      : commit                          ? "commit"
                                                        : "ref";
  if (!revision.empty() && revision != "HEAD") origin[field] = revision;
  return {{oci ? "oci" : "git", origin}};
}

std::string host_in_url(const std::string& url) {
  const size_t scheme = url.find("://"), start = scheme == url.npos ? 0 : scheme + 3;
  return url.substr(start, url.find_first_of(":/", start) - start);
}

}  // namespace

std::string argo_translation_namespace(const Json& object) {
  return client::is_written_by_tenant(object) ? ObjectId::of(object).ns : kAdministratorsNamespace;
}

ArgoInstallation::ArgoInstallation(const Json& object, Lookup& lookup)
    : lookup_(lookup),
      by_tenant_(client::is_written_by_tenant(object)),
      own_namespace_(ObjectId::of(object).ns),
      home_(own_namespace_),
      target_(argo_translation_namespace(object)) {}

// A tenant's object must not use Argo CD's Secrets, and Secrets beside an administrator's object may be a tenant's.
Result<ArgoInstallation> ArgoInstallation::read(const Json& object, Lookup& lookup) {
  ArgoInstallation out(object, lookup);
  if (!out.by_tenant_ && !TRY(lookup.get(api::kNamespaces, "", kArgoNamespace)).is_null()) out.home_ = kArgoNamespace;
  for (const Json& secret : TRY(lookup.list(api::kSecrets, out.home_))) {
    if (json::find(secret, {"metadata", "labels", render::kArgoSecretType}).is_null()) continue;
    const Json& added = out.secrets_.emplace_back(decoded_argo_secret(secret));
    if (json::str(added, {"annotations", render::kArgoSiteMark}) == "true")
      out.site_ = {{"name", json::str(added, {"data", "name"})},
                   {"server", json::str(added, {"data", "server"})},
                   {"labels", added["labels"]},
                   {"local", true}};
  }
  return out;
}

// The data of its own Secret, or else of the credential template with the longest matching prefix.
Json ArgoInstallation::repository(const std::string& url) const {
  const std::string wanted = comparable_url(url);
  Json own = Json::object(), shared = Json::object();
  for (const Json& secret : secrets_) {
    const std::string type = json::str(secret, "type"), its = comparable_url(json::str(secret, {"data", "url"}));
    if (type == "repository" && its == wanted) own = secret["data"];
    // "https://git.example/" is not a prefix of "https://git.example.org".
    const bool has_slash = json::str(secret, {"data", "url"}).ends_with('/');
    const bool covers = (wanted + "/").starts_with(has_slash ? its + "/" : its);
    if (type == "repo-creds" && covers && its.size() > comparable_url(json::str(shared, "url")).size())
      shared = secret["data"];
  }
  for (const char* key : {"username", "password", "sshPrivateKey", "bearerToken", "githubAppPrivateKey"})
    if (own.contains(key)) return own;
  shared.update(own);
  return shared;
}

// The data of the Source's Secret.
Result<Json> ArgoInstallation::credentials(const std::string& url, const Json& repository) const {
  for (const char* key : {"githubAppPrivateKey", "gcpServiceAccountKey"})
    if (repository.contains(key))
      return Error(Reason::kInvalid, "the credentials of " + url + " have " + key + ", which is not supported");
  // The Secrets of any other namespace may be a tenant's, and a proxy can replace what the administrator applies.
  if (!by_tenant_ && home_ != kArgoNamespace && home_ != kAdministratorsNamespace &&
      !json::str(repository, "proxy").empty())
    return Error(Reason::kForbidden,
                 "the credentials of " + url + " name a proxy, so their Secret must be in the namespace argocd");
  constexpr std::pair<const char*, const char*> kKeys[] = {{"username", "username"},
                                                           {"password", "password"},
                                                           {"bearerToken", "bearerToken"},
                                                           {"sshPrivateKey", "identity"},
                                                           {"tlsClientCertData", "tls.crt"},
                                                           {"tlsClientCertKey", "tls.key"},
                                                           {"proxy", "proxy"}};
  Json data = Json::object();
  for (const auto& [from, to] : kKeys)
    if (const std::string value = json::str(repository, from); !value.empty()) data[to] = base64_encode(value);
  if (data.contains("password") && !data.contains("username")) data["username"] = base64_encode("x-access-token");
  const Json certificates = TRY(lookup_.get(api::kConfigMaps, home_, "argocd-tls-certs-cm"));
  if (const std::string ca = json::str(certificates, {"data", host_in_url(url)}); !ca.empty())
    data["ca.crt"] = base64_encode(ca);
  if (data.contains("identity")) {
    const Json hosts = TRY(lookup_.get(api::kConfigMaps, home_, "argocd-ssh-known-hosts-cm"));
    if (!hosts.is_null()) data["known_hosts"] = base64_encode(json::str(hosts, {"data", "ssh_known_hosts"}));
  }
  return data;
}

Result<std::string> ArgoInstallation::add_source(const std::string& url, const std::string& revision,
                                                 const std::string& chart, Translation& out) const {
  if (url.empty()) return Error(Reason::kInvalid, "a source has no repoURL");
  Json spec = argo_origin(url, revision, chart);
  const std::string tail = chart.empty() ? comparable_url(url) : chart;
  // Applications of all projects share a Source by its name, so the digest is too long to be matched on purpose.
  const std::string name = "argo-" + helm::normalized_name(tail.substr(tail.find_last_of("/:") + 1).substr(0, 40)) +
                           "-" + tree::digest_of(home_ + json::dump(spec)).substr(0, 16);
  const auto add = [&](const char* api_version, const char* kind, const char* field, Json content) {
    Json object = {{"apiVersion", api_version}, {"kind", kind}, {field, std::move(content)}};
    object["metadata"] = {{"namespace", target_}, {"name", name}};
    if (std::ranges::count(out.objects, object) == 0) out.objects.push_back(std::move(object));
  };
  const Json settings = repository(url);
  if (json::str(settings, "insecureOCIForceHttp") == "true" && !spec.contains("git")) spec.front()["plainHTTP"] = true;
  if (json::str(settings, "insecure") == "true") spec["insecureSkipTLSVerify"] = true;
  if (spec.contains("git")) {
    // A Source that exists keeps its setting across an upgrade.
    const Json stored = TRY(lookup_.get(sources_gvr(), target_, name));
    if (stored.is_null() || json::boolean(stored, {"spec", "git", "submodules"})) spec["git"]["submodules"] = true;
  }
  spec["interval"] = "3m";
  if (Json data = TRY(credentials(url, settings)); !data.empty()) {
    add("v1", "Secret", "data", std::move(data));
    spec["secretRef"]["name"] = name;
  }
  // The repository of --gitops has its credentials and signers, and is polled as often.
  if (!by_tenant_ && spec.contains("git")) {
    const Json own = json::find(TRY(lookup_.get(sources_gvr(), kAdministratorsNamespace, "gitops")), "spec");
    if (comparable_url(json::str(own, {"git", "url"})) == comparable_url(url)) {
      spec["interval"] = json::str(own, "interval");
      if (own.contains("secretRef") && !spec.contains("secretRef")) spec["secretRef"] = own["secretRef"];
      if (own["git"].contains("verify")) spec["git"]["verify"] = own["git"]["verify"];
    }
  }
  add("skerry.io/v1", "Source", "spec", std::move(spec));
  return name;
}

Result<std::vector<Json>> ArgoInstallation::clusters() const {
  std::vector<Json> all;
  for (const Json& secret : secrets_) {
    if (json::str(secret, "type") != "cluster") continue;
    const std::string server = json::str(secret, {"data", "server"});
    all.push_back({{"name", json::str(secret, {"data", "name"})},
                   {"server", server},
                   {"labels", secret["labels"]},
                   {"annotations", secret["annotations"]},
                   {"local", server == kInClusterServer || server == json::str(site_, "server", "-")}});
  }
  const std::vector<Json> sites = by_tenant_ ? std::vector<Json>() : TRY(lookup_.list({"skerry.io", "v1", "sites"}));
  for (const Json& site : sites)
    all.push_back(render::site_as_cluster(ObjectId::of(site).name, json::find(site, {"metadata", "labels"})));
  if (std::ranges::none_of(all, [](const Json& cluster) { return cluster["server"] == kInClusterServer; }))
    all.push_back({{"name", "in-cluster"}, {"server", kInClusterServer}, {"local", true}, {"implicit", true}});
  return all;
}

Result<Json> ArgoInstallation::project(const std::string& given) const {
  const std::string name = given.empty() ? "default" : given;
  for (const std::string& ns : {std::string(kArgoNamespace), own_namespace_}) {
    const Json found = TRY(lookup_.get({"argoproj.io", "v1alpha1", "appprojects"}, ns, name));
    if (found.is_null()) continue;
    if (!by_tenant_ && client::is_written_by_tenant(found))
      return Error(Reason::kForbidden, "the AppProject " + name + " was written by a tenant");
    Json spec = json::object_or_empty(json::find(found, "spec"));
    spec.erase("roles");
    spec["name"] = name;
    spec["namespace"] = ns;
    return spec;
  }
  if (name == "default") return Json();
  return Error(Reason::kNotFound, "the AppProject " + name + " does not exist");
}

}  // namespace skerry::gitops
