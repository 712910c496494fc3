// The names by which Applications and their objects know each other.
#pragma once

#include <chrono>
#include <string>

#include "kube/api/gvr.h"
#include "lib/json/json.h"

namespace skerry::gitops {

api::Gvr applications_gvr();
inline constexpr char kAdministratorsNamespace[] = "kube-system";
// On an object: "namespace/name" of its Application. On an Application: its finalizer.
inline constexpr char kApplicationMark[] = "skerry.io/application";
inline constexpr char kConfirmPrune[] = "skerry.io/confirm-prune";
inline constexpr char kNoSource[] = "-";  // as spec.source: it is rendered without files
// A value of skerry.io/sync that starts like this applies the release again, with its hooks, even if nothing differs.
inline constexpr char kSyncOperation[] = "operation-";
// One that starts like this also renders a chart again with the APIs that have appeared since (capabilities.h).
inline constexpr char kSyncRender[] = "render-";
// One that starts like this repairs drift only if spec.drift says so.
inline constexpr char kSyncRetry[] = "flux-reconcile-";

struct ObjectId {
  std::string api_version{}, kind{}, ns{}, name{};

  static ObjectId of(const Json& object);
  static ObjectId from_entry(const Json& entry);  // as a status lists it
  Json entry() const;

  bool is(std::string_view group, std::string_view of_kind) const;
  bool holds_only_values() const { return is("", "ConfigMap") || is("", "Secret"); }
  bool is_crd() const { return is("apiextensions.k8s.io", "CustomResourceDefinition"); }
  // A Namespace or a CustomResourceDefinition: others need it to exist.
  bool is_foundation() const;
  std::string key() const;   // the same in all versions
  std::string text() const;  // "Deployment shop/till"
};

bool is_application_key(const std::string& key);  // whether it is a valid value of kApplicationMark
bool has_been_healthy(const Json& application);
bool is_being_deleted(const Json& object);
bool has_observed_spec(const Json& object);  // by status.observedGeneration
std::chrono::nanoseconds timeout_of(const Json& application_spec);
std::string annotation_in(const Json& object, std::string_view key);  // empty if absent
// Whether an annotation, a list with commas, has that word.
bool annotation_lists(const Json& object, std::string_view key, std::string_view word);
bool has_sync_option(const Json& object, std::string_view option);  // of Argo CD: "Prune=false"

}  // namespace skerry::gitops
