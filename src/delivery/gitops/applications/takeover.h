// Which fields an Application takes from kubectl and Helm. Server-side apply removes a field only if nobody else owns
// it, so without this a field that they once wrote would stay when it is removed from the Source. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "kube/api/apply/field_set.h"
#include "kube/api/apply/managed_fields.h"
#include "kube/api/resource.h"

namespace skerry::gitops {

// One name for all Applications, so that an object which moves to another one loses the fields that it has no more.
inline constexpr char kFieldManager[] = "skerry-gitops";
// It owns the restored values of an unknown writer that differed from the manifest.
inline constexpr char kRestoredValuesManager[] = "skerry-restored";

// Whether kubectl, Helm or another GitOps controller owns fields. Controllers that work on the object do not count.
bool has_replaced_manager(const api::ManagedEntries& entries);
// Whether no Application has applied the object yet.
bool is_new_to_gitops(const api::ManagedEntries& entries);

// Whether an Application, and no controller, has set the serviceAccountName of a workload.
bool has_applied_service_account(const api::ManagedEntries& entries);

struct Takeover {
  const Json& live;
  const Json& wanted;
  const Json& previous;             // the object in the last healthy release; null: unknown
  std::vector<std::string> spared;  // JSON pointers, as in spec.ignore, to fields that stay with their owners
  // All their fields but those that protect the object from deletion. Otherwise only the fields that the Application
  // applied before and that `wanted` does not have.
  bool whole = false;
  bool spares_kubectl = false;  // Its fields are edits, which Flux's helm-controller has kept too.
};

api::FieldSet fields_of_entry(const api::ManagedEntry& entry);  // Empty if they cannot be read.

// The entries after those fields have gone to kFieldManager; nothing if there are no such fields.
std::optional<api::ManagedEntries> take_over(api::ManagedEntries entries, const Takeover& takeover);

// Removes from `wanted` each empty caBundle or Secret value that a controller has filled in.
void drop_filled_placeholders(Json& wanted, const api::ManagedEntries& entries);

// Gives `wanted` the live value of each of its fields that one of `managers` owns.
void leave_to_managers(Json& wanted, const api::ManagedEntries& entries, const Json& live,
                       const std::vector<std::string>& managers);

// For two ConfigMaps or Secrets. `part` is "data" or "binaryData". A manifest may have line breaks in base64.
bool has_same_value(const Json& wanted, const Json& live, const std::string& part, const std::string& key);

struct Attribution {
  api::ManagedEntries entries;
  bool has_edits = false;
};

// For a ConfigMap or Secret from a backup without field managers. A value that equals that of `wanted` belongs to the
// Application from now on, and one that differs counts as an edit. Nothing if `wanted` has no key of an unknown writer.
std::optional<Attribution> attribute_unknown_values(api::ManagedEntries entries, const Json& wanted, const Json& live);

// The fields of `live` that no Application has applied, with each list as one field. Null if none has applied it.
Json without_applied_fields(Json live, const api::ManagedEntries& entries);

// The fields of `live` that Helm or a GitOps controller has written, with each list as one field. Null if there
// are none.
Json manifest_of_replaced_managers(const Json& live, const api::ManagedEntries& entries);

// What a server-side apply of `wanted` would make of `live` if it had these entries, before defaults and admission.
Result<Json> preview_apply(const api::Resource& row, api::ManagedEntries entries, const Json& live, const Json& wanted);

}  // namespace skerry::gitops
