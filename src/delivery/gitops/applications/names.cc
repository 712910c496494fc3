#include "delivery/gitops/applications/names.h"

#include "kube/api/catalog.h"
#include "kube/api/object.h"
#include "lib/base/duration.h"
#include "lib/base/strings.h"

namespace skerry::gitops {

api::Gvr applications_gvr() { return {"skerry.io", "v1", "applications"}; }

ObjectId ObjectId::of(const Json& object) {
  return {json::str(object, "apiVersion"), json::str(object, "kind"), json::str(object, {"metadata", "namespace"}),
          json::str(object, {"metadata", "name"})};
}

ObjectId ObjectId::from_entry(const Json& entry) {
  return {json::str(entry, "apiVersion"), json::str(entry, "kind"), json::str(entry, "namespace"),
          json::str(entry, "name")};
}

Json ObjectId::entry() const {
  Json out;
  out["apiVersion"] = api_version;
  out["kind"] = kind;
  if (!ns.empty()) out["namespace"] = ns;
  out["name"] = name;
  return out;
}

bool ObjectId::is(std::string_view group, std::string_view of_kind) const {
  return kind == of_kind && api::split_api_version(api_version).first == group;
}

bool ObjectId::is_foundation() const { return is("", "Namespace") || is_crd(); }

std::string ObjectId::key() const { return std::string(api::split_api_version(api_version).first) + " " + text(); }

std::string ObjectId::text() const { return kind + " " + api::make_key(ns, name); }

bool is_application_key(const std::string& key) {
  const auto [ns, name] = api::split_key(key);
  return is_dns_label(ns) && is_dns_subdomain(name);
}

bool has_been_healthy(const Json& application) {
  return !json::str(application, {"status", "progress", "healthy"}).empty();
}

bool is_being_deleted(const Json& object) { return !json::find(object, {"metadata", "deletionTimestamp"}).is_null(); }

bool has_observed_spec(const Json& object) {
  return json::integer(object, {"status", "observedGeneration"}) == json::integer(object, {"metadata", "generation"});
}

std::chrono::nanoseconds timeout_of(const Json& application_spec) {
  return parse_duration(json::str(application_spec, "timeout")).value_or(std::chrono::minutes(5));
}

std::string annotation_in(const Json& object, std::string_view key) {
  return json::str(object, {"metadata", "annotations", key});
}

bool annotation_lists(const Json& object, std::string_view key, std::string_view word) {
  const std::string list = annotation_in(object, key);
  for (std::string_view listed : split(list, ','))
    if (trim(listed) == word) return true;
  return false;
}

bool has_sync_option(const Json& object, std::string_view option) {
  return annotation_lists(object, "argocd.argoproj.io/sync-options", option);
}

}  // namespace skerry::gitops
