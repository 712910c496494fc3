// delete and deletecollection.
#include <algorithm>

#include "control/registry/registry_impl.h"
#include "lib/base/shutdown.h"

namespace skerry::registry {
namespace {

bool has_finalizer(const Json& object, std::string_view name) {
  const Json& list = json::array_or_empty(json::find(object, {"metadata", "finalizers"}));
  return std::find(list.begin(), list.end(), name) != list.end();
}

void set_finalizer(Json& object, const char* name, bool wanted) {
  Json& metadata = object["metadata"];
  if (wanted) {
    if (has_finalizer(object, name)) return;
    Json& list = metadata["finalizers"];
    if (!list.is_array()) list = Json::array();
    list.push_back(name);
  } else if (auto it = metadata.find("finalizers"); it != metadata.end() && it->is_array()) {
    it->erase(std::remove(it->begin(), it->end(), Json(name)), it->end());
    if (it->empty()) metadata.erase(it);
  }
}

// Who waits for whom: the garbage collector acts on these finalizers.
void set_propagation(Json& object, const std::string& policy, bool orphans_by_default) {
  bool orphan = has_finalizer(object, "orphan"), foreground = has_finalizer(object, "foregroundDeletion");
  if (policy == "Orphan") orphan = true, foreground = false;
  else if (policy == "Foreground") orphan = false, foreground = true;
  else if (policy == "Background") orphan = foreground = false;
  else if (!orphan && !foreground && orphans_by_default) orphan = true;
  set_finalizer(object, "orphan", orphan);
  set_finalizer(object, "foregroundDeletion", foreground);
}

// How long the object may take to go; pods only. Negative options count as 1, as in Kubernetes.
int64_t grace_of(const api::Resource& row, const Json& object, const std::optional<int64_t>& asked) {
  if (!row.is("", "Pod")) return 0;
  const int64_t of_spec = json::integer(object, {"spec", "terminationGracePeriodSeconds"});
  // A second deletion that names no period keeps that of the first.
  int64_t grace = asked.value_or(json::integer(json::find(object, "metadata"), "deletionGracePeriodSeconds", of_spec));
  if (json::str(object, {"spec", "nodeName"}).empty()) grace = 0;  // nobody runs it
  std::string phase = json::str(object, {"status", "phase"});
  if (phase == "Failed" || phase == "Succeeded") grace = 0;
  return grace < 0 ? 1 : std::min<int64_t>(grace, INT32_MAX);  // its end must be a time that clocks can tell
}

bool is_immortal(const api::Resource& row, std::string_view name) {
  return row.is("", "Namespace") && (name == "default" || name == "kube-system" || name == "kube-public");
}

api::Response success(const api::Resource& row, const api::Object& object) {
  ErrorDetails details;
  details.name = object.meta().name;
  details.group = row.group;
  details.kind = row.plural;
  details.uid = object.meta().uid;
  return object_response(api::Object::from_json(api::success_status_json(details)));
}

}  // namespace

Result<Registry::Impl::Removal> Registry::Impl::remove_object(Call& call, const std::string& key) {
  const api::Options& o = call.request.options;
  const std::string name = api::split_key(key).second;
  if (!o.propagation_policy.empty() && o.propagation_policy != "Orphan" && o.propagation_policy != "Background" &&
      o.propagation_policy != "Foreground") {
    Error error(Reason::kInvalid,
                "DeleteOptions.meta.k8s.io \"\" is invalid: propagationPolicy: Unsupported value: \"" +
                    o.propagation_policy + "\": supported values: \"Foreground\", \"Background\", \"Orphan\", \"nil\"");
    return with_cause(std::move(error), "FieldValueNotSupported", "Unsupported value", "propagationPolicy");
  }
  if (is_immortal(call.stored, name)) return forbidden(call.row, name, "this namespace may not be deleted");
  for (int attempt = 1;; ++attempt) {
    api::ObjectPtr before = call.before = call.collection.find(key);
    if (!before) return not_found(call.row, name);
    const api::Meta& meta = before->meta();
    if (!o.precondition_uid.empty() && o.precondition_uid != meta.uid)
      return conflict(
          call.row, name,
          "Precondition failed: UID in precondition: " + o.precondition_uid + ", UID in object meta: " + meta.uid);
    if (!o.precondition_revision.empty() && o.precondition_revision != std::to_string(meta.revision))
      return conflict(call.row, name,
                      "Precondition failed: ResourceVersion in precondition: " + o.precondition_revision +
                          ", ResourceVersion in object meta: " + std::to_string(meta.revision));
    const Json old = before->json();
    if (call.hooks.validate) {  // each time: by now the name may be that of another object
      Json converted;
      if (is_converted(call.row)) converted = TRY(views.show(call.row, before))->json();
      TRY(validate(call, api::Verb::kDelete, nullptr, is_converted(call.row) ? &converted : &old));
    }

    Json object = old;
    set_propagation(object, o.propagation_policy, call.stored.has(api::kOrphansByDefault));
    int64_t grace = grace_of(call.stored, object, o.grace_period_s);
    if (auto prepare = call.collection.strategy().prepare_delete; prepare && !meta.deleting) prepare(object);
    Json& metadata = object["metadata"];
    if (!meta.deleting) {
      metadata["deletionTimestamp"] = format_rfc3339(clock.now() + std::chrono::seconds(grace));
      metadata["deletionGracePeriodSeconds"] = grace;
      if (meta.generation > 0) metadata["generation"] = meta.generation + 1;
      if (call.stored.is("", "Namespace")) object["status"]["phase"] = "Terminating";
    } else {
      // Already going: a shorter period counts, a longer one does not.
      int64_t current = json::integer(metadata, "deletionGracePeriodSeconds");
      if (grace < current) {
        auto until = parse_rfc3339(json::str(metadata, "deletionTimestamp")).value_or(clock.now());
        const auto shortened = until - std::chrono::seconds(current - grace);
        if (shortened < clock.now()) grace = std::min<int64_t>(grace, 1);
        // It never moves forward, which would revive the pod's tokens.
        metadata["deletionTimestamp"] = format_rfc3339(std::min(until, std::max(shortened, clock.now())));
        metadata["deletionGracePeriodSeconds"] = grace;
      } else {
        grace = current;
      }
    }
    const bool stays = grace > 0 || waits_for_finalizers(call.stored, object);
    if (o.dry_run) return Removal{stays ? api::Object::from_json(object, before->managed_fields()) : before, !stays};
    if (stays && object == old) return Removal{before, false};
    auto done =
        stays ? commit_put(call.collection, key, meta.revision, object, before->managed_fields(), {.deletes = true})
              : commit_delete(call.collection, key, meta.revision);
    if (done) return Removal{*done, !stays};
    if (!done.error().is(Reason::kConflict)) return done.error();
    if (!o.precondition_revision.empty() || attempt == kMaxAttempts) return stale(call.row, name);
  }
}

Result<api::Response> Registry::Impl::remove(Call& call) {
  Removal removal = TRY(remove_object(call, call.key()));
  if (removal.gone && !call.stored.has(api::kReturnsDeleted)) return success(call.row, *removal.object);
  return object_response(TRY(views.show(call.row, removal.object)));
}

Result<api::Response> Registry::Impl::remove_collection(Call& call) {
  api::List removed = TRY(select(call));
  // Only the keys are kept, so that each object is freed when it is deleted.
  std::vector<std::string> keys;
  keys.reserve(removed.items.size());
  for (const auto& item : removed.items) keys.push_back(item->key());
  removed.items.clear();

  std::optional<ListSnapshots::Reservation> copies(std::in_place, list_snapshots);  // none: the list does not fit
  for (const std::string& key : keys) {
    TRY(check_not_shutting_down());  // what has been deleted stays deleted, and the client asks again
    auto removal = remove_object(call, key);
    if (!removal && removal.error().is(Reason::kNotFound)) continue;  // someone else did it
    if (!removal) return removal.error();
    if (!copies) continue;
    if (call.collection.find(key) == removal->object || copies->add(*removal->object)) {
      removed.items.push_back(std::move(removal->object));
    } else {
      copies.reset();
      removed.items.clear();
    }
  }
  if (!copies) return object_response(api::Object::from_json(api::success_status_json({})));
  copies.reset();  // a snapshot counts them from here on
  return list_response(call, std::move(removed));
}

}  // namespace skerry::registry
