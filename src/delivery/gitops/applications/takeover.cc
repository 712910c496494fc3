#include "delivery/gitops/applications/takeover.h"

#include <algorithm>

#include "delivery/gitops/applications/difference.h"
#include "kube/api/apply/apply.h"
#include "kube/api/apply/merge.h"

namespace skerry::gitops {
namespace {

constexpr const char* kDeletionGuards[] = {
    "/metadata/finalizers", "/metadata/annotations/skerry.io~1prune", "/metadata/annotations/helm.sh~1resource-policy",
    "/metadata/annotations/argocd.argoproj.io~1sync-options", "/metadata/*/kustomize.toolkit.fluxcd.io~1prune"};
// Of `kubectl rollout restart`. Removing it would restart the pods again.
constexpr char kRestartAnnotation[] = "/spec/template/metadata/annotations/kubectl.kubernetes.io~1restartedAt";

bool is_replaced_manager(const api::ManagedEntry& entry) {
  const std::string& name = entry.manager.name;
  return entry.manager.subresource.empty() &&
         (name.starts_with("kubectl") || name == "helm" || name == api::kBeforeFirstApply ||
          name == "kustomize-controller" || name == "helm-controller" || name == "argocd-controller");
}

bool is_gitops_entry(const api::ManagedEntry& entry) {
  return entry.manager.name == kFieldManager && entry.manager.applies && entry.manager.subresource.empty();
}

struct Located {
  const Json* value = nullptr;
  std::string pointer{};  // one step of a JSON pointer
};

// What a step of a FieldSet names in `parent`, which may be null.
Located locate_step(const Json* parent, std::string_view step) {
  if (parent == nullptr) return {};
  const std::string name(step.substr(2));
  if (step.starts_with("f:")) {
    const auto member = parent->find(name);
    return member == parent->end() ? Located() : Located{&*member, pointer_step(name)};
  }
  const Json key = json::parse_json(name).value_or(Json());
  const auto matches = [&](const Json& element) {
    if (!step.starts_with("k:") || !key.is_object()) return element == key;
    // A manifest may leave out a key that has a default, such as a port's protocol.
    size_t equal = 0;
    for (auto it = key.begin(); it != key.end(); ++it) {
      if (!element.contains(it.key())) continue;
      if (json::find(element, it.key()) != *it) return false;
      ++equal;
    }
    return equal > 0;
  };
  const Json& list = json::array_or_empty(*parent);
  for (size_t i = 0; i < list.size(); ++i)
    if (matches(list[i])) return {&list[i], "/" + std::to_string(i)};
  return {};
}

// The part of `theirs` that is in `ours` or `previous`, and not in `wanted`. A structure goes with all that is in it,
// since kubectl also owns the defaults there; a map of independent keys does not.
api::FieldSet dropped_fields(const api::FieldSet& theirs, const api::FieldSet& ours, const Json* previous,
                             const Json* wanted) {
  static const api::FieldSet kNone;
  api::FieldSet out;
  for (const auto& [step, below] : theirs.below) {
    const auto own = ours.below.find(step);
    const Json* had = locate_step(previous, step).value;
    if (own == ours.below.end() && had == nullptr) continue;
    const Json* has = locate_step(wanted, step).value;
    const bool independent =
        step == "f:labels" || step == "f:annotations" || step == "f:data" || step == "f:binaryData";
    if (has == nullptr && !independent) out.add(step, below);
    else out.add(step, dropped_fields(below, own == ours.below.end() ? kNone : own->second, had, has));
  }
  return out;
}

void spare_fields(api::FieldSet& fields, const Json& live, std::string_view pointer) {
  if (pointer.empty()) {
    fields = {};
    return;
  }
  const std::string_view first = pointer.substr(0, pointer.find('/', 1));
  for (auto& [step, below] : fields.below)
    if (const Located found = locate_step(&live, step); found.value && (first == "/*" || first == found.pointer))
      spare_fields(below, *found.value, pointer.substr(first.size()));
  std::erase_if(fields.below, [](const auto& entry) { return entry.second.empty(); });
}

// "Cg==" is a newline, which older Kubernetes required in place of an empty caBundle.
bool is_placeholder_value(const Json& value) { return value.is_null() || value == "" || value == "Cg=="; }

void drop_placeholders_in(Json& wanted, const api::FieldSet& theirs, bool any_key) {
  for (const auto& [step, below] : theirs.below) {
    const Located found = locate_step(&wanted, step);
    if (found.value == nullptr) continue;
    if (wanted.is_object() && (any_key || step == "f:caBundle") && is_placeholder_value(*found.value))
      wanted.erase(step.substr(2));
    else
      drop_placeholders_in(wanted[Json::json_pointer(found.pointer)], below,
                           step == "f:data" && json::str(wanted, "kind") == "Secret");
  }
}

void copy_owned_values(Json& wanted, const Json& live, const api::FieldSet& owned) {
  for (const auto& [step, below] : owned.below) {
    const Located ours = locate_step(&wanted, step), theirs = locate_step(&live, step);
    if (ours.value == nullptr || theirs.value == nullptr) continue;
    Json& value = wanted[Json::json_pointer(ours.pointer)];
    // A manager that has created an empty map owns none of its keys.
    if (below.below.empty() && !value.is_object()) value = *theirs.value;
    else copy_owned_values(value, *theirs.value, below);
  }
}

void erase_owned_fields(Json& map, const api::FieldSet& owned) {
  for (const auto& [step, below] : owned.below) {
    const auto member = map.find(step.substr(2));
    if (member == map.end()) continue;
    if (member->is_object()) erase_owned_fields(*member, below);
    if (!member->is_object() || member->empty()) map.erase(member);
  }
}

Json only_owned_fields(const Json& live, const api::FieldSet& owned) {
  if (!live.is_object() || owned.below.empty()) return live;
  Json out = Json::object();
  for (const auto& [step, below] : owned.below)
    if (const auto member = live.find(step.substr(2)); member != live.end())
      out[member.key()] = only_owned_fields(*member, below);
  return out;
}

// Takes the fields of all versions to have the same names, which is enough for a preview.
class OneVersion final : public api::Versions {
 public:
  explicit OneVersion(const api::Resource& row) : row_(row) {}
  std::optional<api::MergeType> type(const std::string&) const override { return api::MergeType(*row_.schema); }
  Json convert(const Json& object, const std::string&) const override { return object; }

 private:
  const api::Resource& row_;
};

}  // namespace

api::FieldSet fields_of_entry(const api::ManagedEntry& entry) {
  return api::FieldSet::parse(json::parse_json(entry.fields).value_or(Json())).value_or(api::FieldSet());
}

bool has_replaced_manager(const api::ManagedEntries& entries) {
  return std::ranges::any_of(entries, is_replaced_manager);
}

bool has_applied_service_account(const api::ManagedEntries& entries) {
  bool is_applied = false;
  for (const api::ManagedEntry& entry : entries) {
    const auto has = [&](const char* field) { return entry.fields.find(field) != std::string::npos; };
    if (is_replaced_manager(entry) || (!has("\"f:serviceAccountName\"") && !has("\"f:serviceAccount\""))) continue;
    if (!is_gitops_entry(entry)) return false;
    is_applied = true;
  }
  return is_applied;
}

bool is_new_to_gitops(const api::ManagedEntries& entries) { return std::ranges::none_of(entries, is_gitops_entry); }

std::optional<api::ManagedEntries> take_over(api::ManagedEntries entries, const Takeover& takeover) {
  if (is_new_to_gitops(entries))
    entries.push_back({{kFieldManager, json::str(takeover.wanted, "apiVersion"), "", true}, "", "{}"});
  api::ManagedEntry& own = *std::ranges::find_if(entries, is_gitops_entry);
  api::FieldSet ours = fields_of_entry(own), all_taken;
  for (api::ManagedEntry& entry : entries) {
    if (!is_replaced_manager(entry) || (takeover.spares_kubectl && entry.manager.name.starts_with("kubectl"))) continue;
    api::FieldSet theirs = fields_of_entry(entry);
    api::FieldSet taken = takeover.whole ? theirs : dropped_fields(theirs, ours, &takeover.previous, &takeover.wanted);
    for (const std::string& pointer : takeover.spared) spare_fields(taken, takeover.live, pointer);
    if (takeover.whole) {
      for (const char* pointer : kDeletionGuards) spare_fields(taken, takeover.live, pointer);
      spare_fields(taken, takeover.live, kRestartAnnotation);
    }
    all_taken.unite(taken);
    theirs.subtract(taken);
    entry.fields = theirs.empty() ? "" : theirs.encode();
  }
  if (all_taken.empty()) return std::nullopt;
  ours.unite(all_taken);
  own.fields = ours.encode();
  std::erase_if(entries, [](const api::ManagedEntry& entry) { return entry.fields.empty(); });
  return entries;
}

void drop_filled_placeholders(Json& wanted, const api::ManagedEntries& entries) {
  for (const api::ManagedEntry& entry : entries)
    if (entry.manager.name != kFieldManager && entry.manager.subresource.empty() && !is_replaced_manager(entry))
      drop_placeholders_in(wanted, fields_of_entry(entry), false);
}

void leave_to_managers(Json& wanted, const api::ManagedEntries& entries, const Json& live,
                       const std::vector<std::string>& managers) {
  for (const api::ManagedEntry& entry : entries)
    if (entry.manager.name != kFieldManager && std::ranges::count(managers, entry.manager.name) > 0)
      copy_owned_values(wanted, live, fields_of_entry(entry));
}

bool has_same_value(const Json& wanted, const Json& live, const std::string& part, const std::string& key) {
  std::string value = json::str(wanted, {part, key});
  if (part == "binaryData" || json::str(wanted, "kind") == "Secret")
    std::erase_if(value, [](char c) { return c == '\n' || c == '\r'; });
  return value == json::str(live, {part, key});
}

std::optional<Attribution> attribute_unknown_values(api::ManagedEntries entries, const Json& wanted, const Json& live) {
  const auto named = [&](std::string_view name) {
    return std::ranges::find_if(entries, [&](const api::ManagedEntry& entry) { return entry.manager.name == name; });
  };
  const auto unknown = named(api::kBeforeFirstApply);
  if (unknown == entries.end()) return std::nullopt;
  const Json owned = json::parse_json(unknown->fields).value_or(Json());
  Json decided, differing;
  for (const std::string part : {"data", "binaryData"})
    for (const auto& item : json::object_or_empty(json::find(wanted, part)).items()) {
      if (!json::find(owned, "f:" + part).contains("f:" + item.key())) continue;
      decided["f:" + part]["f:" + item.key()] = Json::object();
      if (!has_same_value(wanted, live, part, item.key())) differing["f:" + part]["f:" + item.key()] = Json::object();
    }
  if (decided.is_null()) return std::nullopt;
  api::FieldSet rest = fields_of_entry(*unknown);
  rest.subtract(api::FieldSet::parse(decided).value_or(api::FieldSet()));
  unknown->fields = rest.encode();
  if (rest.empty()) entries.erase(unknown);
  const auto give = [&](const api::FieldManager& manager, const Json& fields) {
    if (named(manager.name) == entries.end()) entries.push_back({manager, "", "{}"});
    api::FieldSet all = fields_of_entry(*named(manager.name));
    all.unite(api::FieldSet::parse(fields).value_or(api::FieldSet()));
    named(manager.name)->fields = all.encode();
  };
  give({kFieldManager, "v1", "", true}, decided);
  if (!differing.is_null()) give({kRestoredValuesManager, "v1", "", false}, differing);
  return Attribution{std::move(entries), !differing.is_null()};
}

Json without_applied_fields(Json live, const api::ManagedEntries& entries) {
  const auto own = std::ranges::find_if(entries, is_gitops_entry);
  if (own == entries.end()) return nullptr;
  erase_owned_fields(live, fields_of_entry(*own));
  return live;
}

Json manifest_of_replaced_managers(const Json& live, const api::ManagedEntries& entries) {
  api::FieldSet owned;
  for (const api::ManagedEntry& entry : entries)
    if (is_gitops_entry(entry) || (is_replaced_manager(entry) && !entry.manager.name.starts_with("kubectl")))
      owned.unite(fields_of_entry(entry));
  if (owned.below.empty()) return nullptr;
  Json manifest = only_owned_fields(live, owned);
  for (const char* key : {"apiVersion", "kind"}) manifest[key] = json::find(live, key);
  for (const char* key : {"name", "namespace"})
    if (const Json& value = json::find(live, {"metadata", key}); !value.is_null()) manifest["metadata"][key] = value;
  return manifest;
}

Result<Json> preview_apply(const api::Resource& row, api::ManagedEntries entries, const Json& live,
                           const Json& wanted) {
  const api::MergeType type(*row.schema);
  if (const std::vector<std::string> faults = api::faults_of(type, wanted); !faults.empty())
    return Error(Reason::kBadRequest, faults.front());
  const api::Application application{.manager = {kFieldManager, row.api_version(), "", true},
                                     .config = wanted,
                                     .live = live,
                                     .nothing = live,  // only used for an object without entries
                                     .managed = std::move(entries),
                                     .force = true,
                                     .now = ""};
  return TRY(api::apply(type, application, OneVersion(row))).object;
}

}  // namespace skerry::gitops
