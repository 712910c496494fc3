// create.
#include <set>

#include "control/registry/registry_impl.h"
#include "kube/api/apply/managed_fields.h"
#include "kube/api/custom_kind.h"
#include "kube/api/decode.h"
#include "kube/api/defaults.h"
#include "kube/api/pod.h"
#include "kube/api/schema_defaults.h"
#include "kube/api/validation.h"
#include "lib/base/strings.h"

namespace skerry::registry {
namespace {

constexpr int kNameAttempts = 8;
constexpr size_t kSuffix = 5, kMaxBase = 63 - kSuffix;

// Fields the server alone writes.
void reset_metadata(Json& metadata) {
  for (const char* key : {"uid", "creationTimestamp", "deletionTimestamp", "deletionGracePeriodSeconds", "selfLink",
                          "managedFields", "generation"})
    metadata.erase(key);
}

// Into the namespace of the request, and no other.
Status place(const Call& call, Json& object) {
  Json& metadata = object["metadata"];
  if (!metadata.is_object()) metadata = Json::object();
  if (std::string ns = json::str(metadata, "namespace"); call.row.namespaced && !ns.empty() && ns != call.request.ns)
    return bad_request("the namespace of the provided object does not match the namespace sent on the request");
  if (call.row.namespaced) metadata["namespace"] = call.request.ns;
  else metadata.erase("namespace");
  return {};
}

}  // namespace

void drop_repeated_owners(Call& call, Json& object) {
  if (json::array_or_empty(json::find(object, {"metadata", "ownerReferences"})).size() < 2) return;
  Json& owners = object["metadata"]["ownerReferences"];
  Json kept = Json::array();
  std::set<std::string> seen;
  std::vector<std::string> repeated;
  for (Json& owner : owners)
    if (seen.insert(json::dump(owner)).second) kept.push_back(std::move(owner));
    else repeated.push_back(json::str(owner, "uid"));
  owners = std::move(kept);
  if (!repeated.empty())
    call.warnings.push_back(
        ".metadata.ownerReferences contains duplicate entries; API server dedups owner references in 1.20+, and may "
        "reject such requests as early as 1.24; please fix your requests; duplicate UID(s) observed: " +
        join(repeated, ", ").substr(0, 256));
}

Status Registry::Impl::mutate(Call& call, api::Verb operation, Json& object, const Json* old) const {
  call.tell_warnings();
  return call.hooks.mutate ? call.hooks.mutate(operation, object, old, call.managed_texts()) : Status();
}

Status Registry::Impl::validate(Call& call, api::Verb operation, const Json* object, const Json* old) const {
  call.tell_warnings();
  return call.hooks.validate ? call.hooks.validate(operation, object, old, call.managed_texts()) : Status();
}

Status Registry::Impl::validate_stored(Call& call, api::Verb operation, const Json& object, const Json* old) const {
  if (!call.hooks.validate || json::str(object, "apiVersion") == call.row.api_version())
    return validate(call, operation, &object, old);
  Json shown = object;
  from_stored(call.row, shown);
  return validate(call, operation, &shown, old);
}

Result<api::Response> Registry::Impl::create(Call& call) { return create_object(call, std::move(call.request.body)); }

// `object` as the client sent it.
Result<api::Response> Registry::Impl::create_object(Call& call, Json object) {
  TRY(api::decode(call.row, object, call.validation, call.warnings, call.request.body_text));
  if (call.row.custom && !call.row.allows(api::Verb::kCreate))
    return forbidden(call.row, json::str(object, {"metadata", "name"}),
                     "create not allowed while custom resource definition is terminating");
  TRY(place(call, object));
  Json& metadata = object["metadata"];
  const bool has_revision = !json::str(metadata, "resourceVersion").empty();
  if (std::string name = json::str(metadata, "name"); !call.request.name.empty() && name != call.request.name)
    return bad_request("the name of the object (" + name + ") does not match the name on the URL (" +
                       call.request.name + ")");
  const Json sent = api::take_managed(object);
  reset_metadata(metadata);
  TRY(api::set_defaults(call.row, object));
  if (call.request.patch_type != api::PatchType::kApply) call.managed = managed_of_new(call, object, sent);
  TRY(mutate(call, api::Verb::kCreate, object, nullptr));
  TRY(place(call, object));
  (void)api::take_managed(object);  // admission changes them in call.managed, if at all
  drop_repeated_owners(call, object);

  const Json& given = json::find(object, "metadata");
  const std::string base = json::str(given, "name").empty() ? json::str(given, "generateName") : "";
  int names = 1;
  // Another attempt is rare. It needs the admitted object, unless the steps below can be repeated on their own result.
  const bool is_repeatable = !is_converted(call.row) && call.collection.strategy().prepare_create == nullptr;
  const std::string admitted = is_repeatable ? "" : json::dump(object);  // A copy would cost more.
  Json made = std::move(object);
  for (int attempt = 1;; ++attempt) {
    if (attempt > 1 && !is_repeatable) made = TRY(json::parse_json(admitted));
    Json& meta = made["metadata"];
    meta["uid"] = random.uuid();
    meta["creationTimestamp"] = now();
    if (!base.empty()) meta["name"] = base.substr(0, kMaxBase) + random.name_suffix(kSuffix);

    to_stored(call.row, made);
    ServiceAllocator::Choice choice(*services, random);
    StrategyContext context{clock, random, call.request.user, choice, call.warnings};
    if (call.stored.has_status && !call.stored.has(api::kKeepsStatusOnCreate)) {
      made.erase("status");
      // Its schema may have some for the status. That of another version in which it is kept comes to it later.
      if (call.row.custom && !call.row.custom->stored)
        (void)api::set_schema_defaults(*call.row.schema, made).has_value();
    }
    if (call.stored.has(api::kCountsGeneration)) made["metadata"]["generation"] = 1;
    if (auto prepare = call.collection.strategy().prepare_create) TRY(prepare(context, made));
    api::fill_always(*call.stored.schema, made);
    TRY(api::validate_create(call.row, made, &call.warnings));
    TRY(validate_stored(call, api::Verb::kCreate, made, nullptr));
    // Kubernetes notices this only in its storage, so a denial by admission comes first.
    if (has_revision) return bad_request("resourceVersion should not be set on objects to be created");

    const std::string name = json::str(made, {"metadata", "name"});
    const std::string key = api::make_key(call.request.ns, name);
    if (!call.collection.find(key)) {
      if (call.row.custom) made = TRY(views.kept_form(call.row, std::move(made)));
      if (call.request.options.dry_run) {
        store::Transaction nowhere;
        TRY(add_companions(nowhere, {call.collection.name(), key, &made, nullptr}));
        return object_response(TRY(views.show(call.row, api::Object::from_json(made, call.managed))), 201);
      }
      auto done = commit_put(call.collection, key, 0, made, call.managed,
                             {.deferral = {&call, Deferral::Reply::kCreatedObject,
                                           call.request.verb == api::Verb::kCreate && base.empty()}});
      if (done) return object_response(TRY(views.show(call.row, *done)), 201);
      if (!done.error().is(Reason::kConflict)) return done.error();
    }
    // Somebody has the name, or was faster with what is written along (companion.h).
    if (call.collection.find(key)) {
      if (base.empty() || names++ == kNameAttempts) return already_exists(call.row, name);
    } else if (attempt == kMaxAttempts) {
      return stale(call.row, name);
    }
  }
}

}  // namespace skerry::registry
