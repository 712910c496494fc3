#include "delivery/gitops/argo/project.h"

#include <algorithm>

#include "delivery/render/glob.h"
#include "kube/client/tenant_calls.h"
#include "lib/base/strings.h"

namespace skerry::gitops {
namespace {

// "!pattern" matches what the pattern does not.
bool project_pattern_matches(std::string_view pattern, const std::string& text,
                             render::Glob::Star star = render::Glob::kAcrossSlashes) {
  const bool negated = pattern.starts_with('!');
  pattern.remove_prefix(negated);
  return (pattern == "*" || pattern == text || render::Glob(pattern, star).matches(text)) != negated;
}

Error project_forbids(const Json& project, const std::string& what) {
  return {Reason::kForbidden, "the AppProject " + json::str(project, "name") + " does not permit " + what};
}

bool project_lists(const Json& list, const ObjectId& id) {
  const std::string group(api::split_api_version(id.api_version).first);
  return std::ranges::any_of(json::array_or_empty(list), [&](const Json& entry) {
    return project_pattern_matches(json::str(entry, "group"), group) &&
           project_pattern_matches(json::str(entry, "kind"), id.kind) &&
           (json::str(entry, "name").empty() || project_pattern_matches(json::str(entry, "name"), id.name));
  });
}

Status check_project_object(const Json& project, const ObjectId& id) {
  const std::string scope = id.ns.empty() ? "cluster" : "namespace";
  const Json& allowed = json::find(project, scope + "ResourceWhitelist");
  // Without a list, all namespaced kinds are allowed, and no cluster-scoped ones.
  const bool listed = (!id.ns.empty() && allowed.empty()) || project_lists(allowed, id);
  if (!listed || project_lists(json::find(project, scope + "ResourceBlacklist"), id))
    return project_forbids(project, "the " + id.text());
  return id.ns.empty() ? Status() : check_project_destination(project, id.ns);
}

bool acts_for_its_author(const ObjectId& id) {
  const std::string_view group = api::split_api_version(id.api_version).first;
  return group == "argoproj.io" || group == "skerry.io" || group == "helm.cattle.io" || group.ends_with(".fluxcd.io");
}

}  // namespace

std::string comparable_url(std::string_view url) {
  url = trim(url);
  if (url.ends_with('/')) url.remove_suffix(1);
  if (url.ends_with(".git")) url.remove_suffix(4);
  return to_lower(url);
}

Status check_project_sources(const Json& project, const std::vector<std::string>& repository_urls) {
  for (const char* field : {"syncWindows", "signatureKeys", "sourceIntegrity", "destinationServiceAccounts",
                            "permitOnlyProjectScopedClusters"})
    if (const Json& value = json::find(project, field); !value.empty() && value != false)
      return Error(Reason::kForbidden,
                   "the AppProject " + json::str(project, "name") + " has " + field + ", which is not supported");
  for (const std::string& url : repository_urls) {
    bool allowed = false, denied = false;
    for (const std::string& pattern : json::strings(json::find(project, "sourceRepos"))) {
      if (project_pattern_matches(comparable_url(pattern), comparable_url(url), render::Glob::kWithinSegment))
        allowed = true;
      else if (pattern.starts_with('!')) denied = true;
    }
    if (!allowed || denied) return project_forbids(project, "the repository " + url);
  }
  return {};
}

Status check_project_destination(const Json& project, const std::string& ns) {
  bool allowed = false, denied = false;
  for (const Json& rule : json::list_of(project, "destinations")) {
    const std::string pattern = json::str(rule, "namespace");
    const bool in_namespace = project_pattern_matches(pattern, ns);
    bool in_cluster = false, cluster_denied = false;
    for (const char* field : {"name", "server"}) {
      const std::string cluster = json::str(rule, field);
      const bool matches = !cluster.empty() && project_pattern_matches(cluster, json::str(project, {"cluster", field}));
      in_cluster |= matches;
      cluster_denied |= !matches && cluster.starts_with('!');
    }
    allowed |= in_cluster && in_namespace;
    denied |= (cluster_denied && in_namespace) || (in_cluster && !in_namespace && pattern.starts_with('!'));
  }
  if (allowed && !denied) return {};
  return project_forbids(project, "the namespace " + in_quotes(ns) + " of this cluster");
}

Status enforce_project(const Json& project, std::vector<Json>& objects, const api::Catalog& catalog) {
  // Who may write to one of these namespaces is an administrator already.
  const bool confines = !check_project_destination(project, kAdministratorsNamespace) &&
                        !check_project_destination(project, json::str(project, "namespace"));
  const bool defines_kinds =
      std::ranges::any_of(objects, [](const Json& object) { return ObjectId::of(object).is_crd(); });
  for (Json& object : objects) {
    ObjectId id = ObjectId::of(object);
    // The renderer takes a kind's scope from the files, which may be wrong.
    const api::ResourcePtr row = catalog.find_kind(id.api_version, id.kind);
    if (row && !row->namespaced) id.ns.clear();
    TRY(check_project_object(project, id));
    // A kind that is not served yet may turn out to be cluster-scoped.
    if (!defines_kinds && !row && !check_project_object(project, {id.api_version, id.kind, "", id.name}))
      return project_forbids(project, "the " + id.text() + " before its CRD exists");
    if (!confines || !acts_for_its_author(id)) continue;
    Json& annotations = object["metadata"]["annotations"];
    if (!annotations.is_object()) annotations = Json::object();
    annotations[client::kWrittenByTenant] = "true";
  }
  return {};
}

}  // namespace skerry::gitops
