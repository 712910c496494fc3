// update and patch: both are a function from the current object to the wanted one, repeated if someone else was faster.
#include <algorithm>

#include "control/registry/later_fields.h"
#include "control/registry/old_clients.h"
#include "control/registry/registry_impl.h"
#include "kube/api/apply/managed_fields.h"
#include "kube/api/decode.h"
#include "kube/api/defaults.h"
#include "kube/api/field_errors.h"
#include "kube/api/stored_quantities.h"
#include "kube/api/strategic_merge.h"
#include "kube/api/validation.h"
#include "lib/json/patch.h"

namespace skerry::registry {
namespace {

// Nobody changes these by writing the object.
void keep_server_fields(Json& metadata, const Json& old) {
  for (const char* key : {"name", "namespace", "uid", "creationTimestamp", "generation", "selfLink", "managedFields"}) {
    const Json& kept = json::find(old, key);
    if (kept.is_null()) metadata.erase(key);
    else if (json::find(metadata, key) != kept) metadata[key] = kept;
  }
  // Who tries to delete an object by these is told by validation.
  for (const char* key : {"deletionTimestamp", "deletionGracePeriodSeconds"})
    if (const Json& kept = json::find(old, key); !kept.is_null()) metadata[key] = kept;
  if (!metadata.contains("generateName") && old.contains("generateName"))
    metadata["generateName"] = old["generateName"];
}

// Everything but metadata and status: what metadata.generation counts. Without a subresource for it, a custom kind's
// status is a field like any other.
bool same_spec(const api::Resource& row, const Json& a, const Json& b) {
  const bool counts_status = row.custom != nullptr && !row.has_status;
  auto ignored = [&](const std::string& key) {
    return key == "metadata" || (key == "status" && !counts_status) || key == "apiVersion" || key == "kind";
  };
  size_t in_a = 0, in_b = 0;
  for (const auto& [key, value] : a.items()) {
    if (ignored(key)) continue;
    ++in_a;
    auto it = b.find(key);
    if (it == b.end() || *it != value) return false;
  }
  for (const auto& [key, value] : b.items()) in_b += !ignored(key);
  return in_a == in_b;
}

// metadata.managedFields are parsed only for a patch that names them.
bool names_managed(const Json& patch) {
  if (!patch.is_array()) return json::find(patch, "metadata").contains("managedFields");
  for (const Json& operation : patch)
    for (const char* key : {"path", "from"})
      if (json::str(operation, key).starts_with("/metadata/managedFields")) return true;
  return false;
}

// `managedFields: []` asks to forget them, as `[{}]` does. Decoding would drop the first form.
void keep_reset(Json& object) {
  if (!object.is_object()) return;
  auto metadata = object.find("metadata");
  if (metadata == object.end() || !metadata->is_object()) return;
  if (auto it = metadata->find("managedFields"); it != metadata->end() && api::resets_managed(*it))
    *it = Json::array({Json::object()});
}

// In Kubernetes the annotations of Deployments count, too, and the labels of EndpointSlices.
bool has_other_notes(const api::Resource& row, const Json& a, const Json& b) {
  auto differ = [&](const char* key) { return json::find(a, {"metadata", key}) != json::find(b, {"metadata", key}); };
  return (row.is("apps", "Deployment") && differ("annotations")) ||
         (row.is("discovery.k8s.io", "EndpointSlice") && differ("labels"));
}

bool is_done_deleting(const api::Resource& row, const Json& object) {
  const Json& meta = json::find(object, "metadata");
  return json::find(meta, "deletionTimestamp").is_string() && json::integer(meta, "deletionGracePeriodSeconds") == 0 &&
         !waits_for_finalizers(row, object);
}

void keep_status(Json& object, const Json& old) {
  if (auto it = old.find("status"); it != old.end()) object["status"] = *it;
  else object.erase("status");
}

// The status differs most often, and comes last in the order of keys.
bool is_same_object(const Json& a, const Json& b) {
  return json::find(a, "status") == json::find(b, "status") && a == b;
}

// A write of the status leaves the spec as it was stored, and that is most of a pod.
void fill_changed_parts(const Call& call, Json& object) {
  const api::Schema& schema = *call.stored.schema;
  if (call.request.subresource != "status" || is_converted(call.row) || !json::find(object, "status").is_object())
    return api::fill_always(schema, object);
  for (const char* part : {"metadata", "status"})
    if (const api::Field* field = schema.find(part)) api::fill_always(*field->schema, object[part]);
}

}  // namespace

Status check_revision_given(const Call& call, const Json& wanted) {
  if (!call.stored.has(api::kNeedsRevision) || !json::str(wanted, {"metadata", "resourceVersion"}).empty() ||
      !call.collection.find(call.key()))
    return {};
  api::FieldErrors errors;
  errors.invalid("metadata.resourceVersion", 0, "must be specified for an update");
  return errors.to_status(call.row.group, call.row.plural, call.request.name);
}

Status decode_patched(Call& call, Json& object) {
  Status decoded = api::decode(call.row, object, call.validation, call.warnings);
  if (decoded || !decoded.error().is(Reason::kBadRequest) || call.request.patch_type == api::PatchType::kApply)
    return decoded;
  api::FieldErrors errors;
  errors.invalid("patch", "", decoded.error().message);  // not shown: it may be of a Secret, and errors are logged
  return errors.to_status("", "", "");
}

Result<api::ObjectPtr> Registry::Impl::modify(Call& call, const Change& change, ModifyMode mode) {
  const std::string key = call.key();
  const std::string& name = call.request.name;
  const bool whole = call.request.subresource.empty();
  for (int attempt = 1;; ++attempt) {
    api::ObjectPtr before = call.before = call.collection.find(key);
    if (!before) {
      if (!mode.creates) return not_found(call.row, name);
      if (call.hooks.authorize_create) TRY(call.hooks.authorize_create());
      call.managed.clear();
      Json wanted = TRY(change(Json()));
      if (wanted.contains("metadata") && wanted["metadata"].is_object()) {
        wanted["metadata"].erase("resourceVersion");
        wanted["metadata"].erase("uid");
      }
      auto made = create_object(call, std::move(wanted));
      call.created = made.has_value();
      if (made) return std::move(made->object);
      // Someone else made it: then there is something to change.
      if (!made.error().is(Reason::kAlreadyExists) || attempt == kMaxAttempts) return made.error();
      continue;
    }
    // Custom objects are worked on as the request has them, by the schema and the rules of that version; all others as
    // they are stored.
    const bool custom = call.row.custom != nullptr;
    const api::ObjectPtr shown = custom ? TRY(views.show(call.row, before)) : before;
    Json old_stored = shown->json();
    const bool has_later = options.keeps_later_fields && !custom && take_later_fields(*call.stored.schema, old_stored);
    Json converted;
    if (call.row.stored_as) from_stored(call.row, converted = old_stored);
    const Json& old = call.row.stored_as ? converted : old_stored;

    const std::string_view had = call.managed_before();
    call.managed = had;
    Json object = TRY(change(old));
    const int64_t asked = TRY(given_revision(object));
    const bool conditional = asked != 0;
    if (conditional && asked != before->meta().revision) return stale(call.row, name);
    Json& metadata = object["metadata"];
    if (!metadata.is_object()) metadata = Json::object();
    if (std::string given = json::str(metadata, "name"); !given.empty() && given != name)
      return bad_request("the name of the object (" + given + ") does not match the name on the URL (" + name + ")");
    if (std::string given = json::str(metadata, "namespace");
        call.row.namespaced && !given.empty() && given != call.request.ns)
      return bad_request("the namespace of the provided object does not match the namespace sent on the request");
    if (std::string uid = json::str(metadata, "uid"); !uid.empty() && uid != before->meta().uid)
      return conflict(
          call.row, name,
          "Precondition failed: UID in precondition: " + uid + ", UID in object meta: " + before->meta().uid);
    const Json sent = api::take_managed(object);
    keep_server_fields(metadata, old["metadata"]);
    if (call.stored.is("", "Namespace")) label_with_name(object);
    metadata["resourceVersion"] = std::to_string(before->meta().revision);
    if (!custom && call.request.subresource != "status") api::keep_stored_quantities(*call.row.schema, old, object);
    if (call.request.patch_type != api::PatchType::kApply) call.managed = managed_after(call, old, object, sent, had);
    if (mode.admit_whole) TRY(mutate(call, api::Verb::kUpdate, object, &old));

    to_stored(call.row, object);
    // Annotations may carry a part of the spec (convert_autoscaler.h), which who writes the status may not change.
    if (!whole && !custom && call.row.stored_as) object["spec"] = json::find(old_stored, "spec");
    ServiceAllocator::Choice choice(*services, random);
    StrategyContext context{clock, random, call.request.user, choice, call.warnings};
    if (whole) {
      if (leaves_status(call)) keep_status(object, old_stored);
      if (auto prepare = call.collection.strategy().prepare_update) TRY(prepare(context, object, old_stored));
    } else if (auto prepare = call.collection.strategy().prepare_status;
               prepare && call.request.subresource == "status") {
      TRY(prepare(context, object, old_stored));
    }
    keep_server_fields(object["metadata"], old_stored["metadata"]);
    if (call.stored.has(api::kCountsGeneration) && call.request.subresource != "status") {
      int64_t generation = json::integer(old_stored, {"metadata", "generation"});
      if (!same_spec(call.stored, object, old_stored) || has_other_notes(call.stored, object, old_stored)) ++generation;
      if (generation > 0) object["metadata"]["generation"] = generation;
    }
    fill_changed_parts(call, object);
    drop_repeated_owners(call, object);
    TRY(api::validate_update(call.row, object, old_stored, call.request.subresource, &call.warnings));
    if (mode.admit_whole) TRY(validate_stored(call, api::Verb::kUpdate, object, &old));

    const bool ends = is_done_deleting(call.stored, object);
    if (custom && !ends) object = TRY(views.kept_form(call.row, std::move(object)));
    if (call.request.options.dry_run) {
      object["metadata"]["resourceVersion"] = std::to_string(before->meta().revision);
      return api::Object::from_json(object, call.managed);
    }
    const int64_t revision = before->meta().revision;
    Result<api::ObjectPtr> done = before;
    if (ends) {
      done = commit_delete(call.collection, key, revision);
    } else {
      // Nothing changed: nothing is written, the revision stays.
      object["metadata"]["resourceVersion"] = std::to_string(revision);
      const bool same = shown == before ? is_same_object(object, old_stored) : object == before->json();
      if (same && api::same_managed(call.managed, had)) return before;
      const bool is_volatile = is_heartbeat(call.stored, object, old_stored);
      if (has_later) put_back_later_fields(*call.stored.schema, before->json(), object);
      done = commit_put(call.collection, key, revision, object, call.managed,
                        {.is_volatile = is_volatile,
                         .keeps_going = api::keeps_cluster_going(call.request.user.groups),
                         .deferral = {mode.may_defer ? &call : nullptr}});
    }
    if (done) return done;
    if (!done.error().is(Reason::kConflict)) return done.error();
    if (attempt == kMaxAttempts) return stale(call.row, name);
  }
}

Result<api::Response> Registry::Impl::modify_response(Call& call, const Change& change, ModifyMode mode) {
  mode.may_defer = true;
  api::ObjectPtr object = TRY(modify(call, change, mode));
  if (call.created) return object_response(std::move(object), 201);  // create has converted it
  return object_response(TRY(views.show(call.row, object)));
}

Result<api::Response> Registry::Impl::update(Call& call) {
  Json wanted = std::move(call.request.body);
  keep_reset(wanted);
  TRY(api::decode(call.row, wanted, call.validation, call.warnings, call.request.body_text));
  if (json::str(wanted, {"metadata", "name"}).empty())
    return bad_request("the name of the object (" + json::str(wanted, {"metadata", "name"}) +
                       ") does not match the name on the URL (" + call.request.name + ")");
  TRY(check_revision_given(call, wanted));
  TRY(api::set_defaults(call.row, wanted));
  return modify_response(call, [&](const Json&) -> Result<Json> { return wanted; },
                         {.admit_whole = true, .creates = call.stored.has(api::kCreateOnUpdate)});
}

// The patch applied to `current`, before decoding.
Result<Json> Registry::Impl::patched(const Call& call, const api::Schema& schema, Json current) const {
  switch (call.request.patch_type) {
    case api::PatchType::kJson:
      return json::apply_json_patch(current, call.request.body);
    case api::PatchType::kMerge:
      if (!call.request.body.is_object()) return bad_request("a merge patch must be an object");
      current.merge_patch(call.request.body);
      return current;
    case api::PatchType::kStrategic:
      if (const auto marked = with_merged_selector(call.request))
        return api::apply_strategic_merge(&schema, std::move(current), *marked);
      return api::apply_strategic_merge(&schema, std::move(current), call.request.body);
    case api::PatchType::kApply:  // apply_config()
    case api::PatchType::kNone:
      break;
  }
  return bad_request("the request has no patch type");
}

Result<api::Response> Registry::Impl::patch(Call& call) {
  const std::vector<std::string> noticed = call.warnings;
  const bool applies = call.request.patch_type == api::PatchType::kApply;
  Json config;
  if (applies) config = TRY(applied_config(call));
  const bool shows_managed = !applies && names_managed(call.request.body);
  Change change = [&](const Json& current) -> Result<Json> {
    Json object;
    if (applies) {
      object = TRY(apply_config(call, config, current));
    } else if (shows_managed) {
      Json shown = current;
      if (!call.managed.empty()) shown["metadata"]["managedFields"] = TRY(json::parse_json(call.managed));
      object = TRY(patched(call, *call.row.schema, shown));
    } else {
      object = TRY(patched(call, *call.row.schema, current));
    }
    call.warnings = noticed;
    keep_reset(object);
    TRY(decode_patched(call, object));
    TRY(api::set_defaults(call.row, object));
    // The current revision is in the result of every patch; only one that the patch itself names is a condition.
    bool own = TRY(given_revision(object)) != TRY(given_revision(current));
    if (!own && object.contains("metadata") && object["metadata"].is_object())
      object["metadata"].erase("resourceVersion");
    return object;
  };
  return modify_response(call, change, {.admit_whole = true, .creates = applies});
}

}  // namespace skerry::registry
