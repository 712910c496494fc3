// Ownership: metadata.managedFields of what is written. The rules are api/apply's; here stands what they need to know
// of a request: who writes, in which version, and what he cannot write there.
#include <map>

#include "control/registry/registry_impl.h"
#include "kube/api/apply/apply.h"
#include "kube/api/apply/merge.h"
#include "kube/api/custom_kind.h"
#include "kube/api/field_errors.h"

namespace skerry::registry {
namespace {

constexpr size_t kMaxManager = 128;

// Versions of one kind: what an entry's apiVersion means.
class RowVersions final : public api::Versions {
 public:
  RowVersions(const api::Catalog& catalog, const Views& views, const Call& call)
      : catalog_(catalog), views_(views), call_(call) {}

  // Could all be converted? If not, what was made of it says nothing.
  const Status& converted() const { return converted_; }

  std::optional<api::MergeType> type(const std::string& api_version) const override {
    const api::Resource* row = find(api_version);
    return row != nullptr ? std::optional(api::MergeType(*row->schema)) : std::nullopt;
  }

  Json convert(const Json& object, const std::string& api_version) const override {
    const api::Resource *from = find(json::str(object, "apiVersion")), *to = find(api_version);
    if (from == nullptr || to == nullptr || !converted_) return object;
    // An apply converts the object back, and stores it.
    auto made = views_.convert(*from, *to, object);
    if (made) return std::move(*made);
    converted_ = made.error();
    return object;
  }

 private:
  // Null: the kind has no such version.
  const api::Resource* find(const std::string& api_version) const {
    if (call_.row.custom != nullptr) return api::row_in_version(call_.row, api_version);
    auto it = rows_.find(api_version);
    if (it == rows_.end()) {
      const auto [group, version] = api::split_api_version(api_version);
      api::ResourcePtr row = catalog_.find(group, version, call_.row.plural);
      if (row && stored_row(*row).group_resource() != call_.stored.group_resource()) row = nullptr;
      it = rows_.emplace(api_version, std::move(row)).first;
    }
    return it->second.get();
  }

  const api::Catalog& catalog_;
  const Views& views_;
  const Call& call_;
  mutable Status converted_;
  mutable std::map<std::string, api::ResourcePtr> rows_;
};

// Without what this request cannot write: that is not the writer's.
api::Changes changes_between(const Call& call, const Json& before, const Json& after) {
  api::Changes changes = api::compare(api::MergeType(*call.row.schema), &before, &after);
  if (leaves_status(call))
    for (api::FieldSet* set : {&changes.set, &changes.removed}) set->below.erase("f:status");
  return changes;
}

// An object of the kind that says nothing.
Json empty_object(const api::Resource& row) {
  Json object = Json::value_t::object;
  object.emplace("apiVersion", row.api_version());
  object.emplace("kind", row.kind);
  api::fill_always(*row.schema, object);
  return object;
}

// What a request to this place cannot write is not applied, and not owned.
void keep_writable(const Call& call, Json& config) {
  if (leaves_status(call)) config.erase("status");
  if (call.request.subresource != "status") return;
  std::erase_if(config.get_ref<Json::object_t&>(), [](const auto& member) {
    return member.first != "apiVersion" && member.first != "kind" && member.first != "metadata" &&
           member.first != "status";
  });
  Json& metadata = config["metadata"];
  if (!metadata.is_object()) metadata = Json::object();
  if (call.row.custom) {
    std::erase_if(metadata.get_ref<Json::object_t&>(), [](const auto& member) {
      return member.first != "name" && member.first != "namespace" && member.first != "uid" &&
             member.first != "resourceVersion";
    });
  }
  metadata.erase("ownerReferences");
  if (call.row.group == "apps" || call.row.group == "batch") metadata.erase("labels");
}

// Who a write is told to be by: the fieldManager parameter, else how the client names itself, else the component.
std::string manager_name(const api::Request& request) {
  if (!request.options.field_manager.empty()) return request.options.field_manager;
  std::string name;
  for (char c : std::string_view(request.user_agent).substr(0, request.user_agent.find('/')))
    if (c >= ' ' && c != 0x7f && name.size() < kMaxManager) name += c;
  if (name.empty()) {  // inside this process
    constexpr std::string_view kSystem = "system:";
    name = request.user.name.starts_with(kSystem) ? request.user.name.substr(kSystem.size()) : request.user.name;
    if (name.starts_with("node:")) name = "kubelet";
  }
  return name.empty() ? "unknown" : name;
}

api::FieldManager writer_of(const Call& call, bool applies) {
  return {manager_name(call.request), call.row.api_version(), call.request.subresource, applies};
}

std::string kind_text(std::string_view api_version, std::string_view kind) {
  return (api_version.find('/') == std::string_view::npos ? "/" : "") + std::string(api_version) +
         ", Kind=" + std::string(kind);
}

}  // namespace

bool leaves_status(const Call& call) {
  return call.request.subresource.empty() && call.stored.has_status && call.stored.subresource("status") != nullptr;
}

Status check_manager(const api::Request& request) {
  const std::string& name = request.options.field_manager;
  const bool applies = request.patch_type == api::PatchType::kApply;
  api::FieldErrors errors;
  if (name.empty() && applies) errors.required("fieldManager", "is required for apply patch");
  if (name.size() > kMaxManager) errors.too_long("fieldManager", kMaxManager);
  for (char c : name)
    if (static_cast<unsigned char>(c) < ' ' || c == 0x7f) {
      errors.invalid("fieldManager", name, "should only contain printable characters");
      break;
    }
  const char* kind = request.verb == api::Verb::kCreate   ? "CreateOptions"
                     : request.verb == api::Verb::kUpdate ? "UpdateOptions"
                                                          : "PatchOptions";
  return errors.to_status("meta.k8s.io", kind, "");
}

std::string Registry::Impl::managed_of_new(const Call& call, const Json& object, const Json& sent) const {
  const Json nothing = empty_object(call.row);
  api::ManagedEntries entries;
  if (!sent.is_null())
    if (auto valid = api::check_managed(sent)) entries = api::read_managed(*valid);
  const RowVersions versions(catalog, views, call);
  entries = api::managed_after_write(std::move(entries), writer_of(call, false), changes_between(call, nothing, object),
                                     nothing, object, versions, now());
  return versions.converted() ? api::encode_managed(std::move(entries)) : "";
}

std::string Registry::Impl::managed_after(const Call& call, const Json& before, const Json& after, const Json& sent,
                                          std::string_view had) const {
  std::string managed(had);
  // Most clients send back what they got. What is not valid is not taken.
  if (call.request.subresource.empty() && !sent.is_null() && json::dump(sent) != had) {
    if (api::resets_managed(sent)) return "";
    if (auto valid = api::check_managed(sent); valid && !valid->empty()) managed = std::move(*valid);
  }
  if (managed.empty()) return "";  // nobody keeps account of this object until somebody applies to it
  const api::Changes changes = changes_between(call, before, after);
  if (changes.empty()) return managed;
  const RowVersions versions(catalog, views, call);
  api::ManagedEntries entries = api::read_managed(managed);
  if (call.row.custom && given_revision(before).value_or(0) <= call.row.custom->since)
    entries = api::managed_by_schema(std::move(entries), before, versions);
  entries =
      api::managed_after_write(std::move(entries), writer_of(call, false), changes, before, after, versions, now());
  // A write does not fail with a conversion webhook, but only this change goes unrecorded.
  return versions.converted() ? api::encode_managed(std::move(entries)) : managed;
}

Result<Json> applied_config(const Call& call) {
  Json config = call.request.body;
  if (!config.is_object()) return bad_request("error decoding YAML: the applied configuration must be an object");
  const std::string api_version = json::str(config, "apiVersion"), kind = json::str(config, "kind");
  const api::Subresource* scale = call.request.subresource == "scale" ? call.row.subresource("scale") : nullptr;
  const std::string expected_version = scale ? "autoscaling/v1" : call.row.api_version();
  if (api_version != expected_version || kind != (scale ? "Scale" : call.row.kind))
    return bad_request("invalid object type: " + kind_text(api_version, kind));
  if (!json::find(config, {"metadata", "managedFields"}).is_null())
    return bad_request("metadata.managedFields must be nil");
  const auto faults = api::faults_of(api::MergeType(scale ? *scale->schema : *call.row.schema), config);
  if (faults.empty()) return config;
  const Json& metadata = json::find(config, "metadata");
  std::string text = faults.size() == 1 ? faults[0] : "errors:";
  if (faults.size() > 1)
    for (const std::string& fault : faults) text += "\n  " + fault;
  return Error(Reason::kUnknown, "failed to create typed patch object (" + json::str(metadata, "namespace") + "/" +
                                     json::str(metadata, "name") + "; " + kind_text(api_version, kind) + "): " + text);
}

Result<Json> Registry::Impl::apply_config(Call& call, const Json& config, const Json& current) const {
  const bool exists = !current.is_null();
  Json wanted = config;
  if (exists && json::str(config, {"metadata", "name"}).empty()) wanted["metadata"]["name"] = call.request.name;
  if (!exists && json::str(config, {"metadata", "name"}).empty())
    return bad_request("the name of the object (" + call.request.name +
                       " based on URL) was undeterminable: name must be provided");
  if (const std::string uid = json::str(config, {"metadata", "uid"}); !exists && !uid.empty())
    return conflict(call.row, call.request.name,
                    "uid mismatch: the provided object specified uid " + uid + ", and no existing object was found");
  keep_writable(call, wanted);
  const Json nothing = empty_object(call.row);
  Json live = exists ? current : nothing;
  if (leaves_status(call)) live.erase("status");  // it stays as it is
  const RowVersions versions(catalog, views, call);
  auto merged = api::apply(api::MergeType(*call.row.schema),
                           {.manager = writer_of(call, true),
                            .config = wanted,
                            .live = live,
                            .nothing = nothing,
                            .managed = api::read_managed(call.managed),
                            .exists = exists,
                            .force = call.request.options.force,
                            .now = now()},
                           versions);
  TRY(versions.converted());
  api::Applied applied = TRY(std::move(merged));
  call.managed = api::encode_managed(std::move(applied.managed));
  if (auto status = current.find("status"); leaves_status(call) && exists && status != current.end())
    applied.object["status"] = *status;
  return std::move(applied.object);
}

}  // namespace skerry::registry
