// Subresources that are stored state: status, scale, binding, ephemeralcontainers, resize, finalize, approval.
#include <algorithm>
#include <set>
#include <utility>

#include "control/registry/registry_impl.h"
#include "kube/api/custom_kind.h"
#include "kube/api/defaults.h"
#include "kube/api/field_errors.h"
#include "kube/api/pod_resize.h"
#include "kube/api/selector.h"

namespace skerry::registry {
namespace {

constexpr const char* kIdentityFields[] = {"name", "namespace", "uid", "resourceVersion"};

// `object` with only the parts of `wanted` that the subresource may write; they may be moved.
using Merge = void (*)(const api::Resource& row, Json& object, Json& wanted);

void take(Json& object, Json& wanted, const char* key) {
  if (wanted.contains(key)) object[key] = std::move(wanted[key]);
  else object.erase(key);
}

// What a status update may change besides the status: of metadata everything but what Kubernetes' strategies keep.
void merge_metadata(const api::Resource& row, Json& object, Json& wanted) {
  if (row.custom) return;
  Json metadata = json::find(wanted, "metadata").is_object() ? std::move(wanted["metadata"]) : Json::object();
  take(metadata, object["metadata"], "ownerReferences");
  if (row.is("apps", "Deployment")) take(metadata, object["metadata"], "labels");
  if (row.is("resource.k8s.io", "ResourceClaim") || row.is("apiregistration.k8s.io", "APIService"))
    for (const char* key : {"labels", "annotations", "finalizers"}) take(metadata, object["metadata"], key);
  object["metadata"] = std::move(metadata);
}

Json* conditions_in(Json& object) {
  auto status = object.find("status");
  if (status == object.end() || !status->is_object()) return nullptr;
  auto conditions = status->find("conditions");
  return conditions == status->end() || !conditions->is_array() ? nullptr : &*conditions;
}

// When the conditions of a CertificateSigningRequest were written, and since when they are so, where nobody says it.
void date_decisions(Json& object, const Json& old, const std::string& now) {
  Json* conditions = conditions_in(object);
  if (conditions == nullptr) return;
  for (Json& c : *conditions) {
    if (!c.is_object()) continue;
    if (json::str(c, "lastUpdateTime").empty()) c["lastUpdateTime"] = now;
    if (!json::str(c, "lastTransitionTime").empty()) continue;
    c["lastTransitionTime"] = now;
    for (const Json& b : json::array_or_empty(json::find(old, {"status", "conditions"})))
      if (json::str(b, "type") == json::str(c, "type") && json::str(b, "status") == json::str(c, "status") &&
          b.contains("lastTransitionTime"))
        c["lastTransitionTime"] = b["lastTransitionTime"];
  }
}

// What drivers said of devices goes with their allocation.
void forget_released_devices(Json& claim, const Json& old) {
  if (json::find(claim, {"status", "devices"}).empty()) return;
  const auto name = [](const Json& device) {
    return json::str(device, "driver") + "/" + json::str(device, "pool") + "/" + json::str(device, "device");
  };
  std::set<std::string> released;
  for (const Json& device : json::find(old, {"status", "allocation", "devices", "results"}))
    released.insert(name(device));
  for (const Json& device : json::find(claim, {"status", "allocation", "devices", "results"}))
    released.erase(name(device));
  auto& devices = claim["status"]["devices"].get_ref<Json::array_t&>();
  std::erase_if(devices, [&](const Json& device) { return released.contains(name(device)); });
  if (devices.empty()) claim["status"].erase("devices");
}

void merge_status(const api::Resource& row, Json& object, Json& wanted) {
  if (!row.custom && row.is("resource.k8s.io", "ResourceClaim")) forget_released_devices(wanted, object);
  merge_metadata(row, object, wanted);
  // What was decided about a certificate stays as it was said. That nobody adds to it here, validation sees to.
  if (row.is("certificates.k8s.io", "CertificateSigningRequest")) {
    const Json before = json::array_or_empty(json::find(object, {"status", "conditions"}));
    take(object, wanted, "status");
    if (Json* now = conditions_in(object))
      for (Json& c : *now)
        if (const std::string type = json::str(c, "type"); type == "Approved" || type == "Denied")
          for (const Json& b : before)
            if (json::str(b, "type") == type) c = b;
    return;
  }
  take(object, wanted, "status");
}

// What a merged patch has to be merged with to get the new status: the rest of the object, most of it, stays as it is.
Json part_for_status(const Json& object, const Json& patch) {
  Json part;
  for (const auto& [key, value] : object.items())
    if (key == "metadata" || key == "status" || patch.contains(key)) part[key] = value;
  return part;
}

// Of the metadata it keeps only what merge_metadata() needs.
Json without_status(const Json& object) {
  Json rest;
  for (const auto& [key, value] : object.get_ref<const Json::object_t&>())
    if (key != "status" && key != "metadata") rest[key] = value;
  if (const Json& owners = json::find(object, {"metadata", "ownerReferences"}); !owners.is_null())
    rest["metadata"]["ownerReferences"] = owners;
  return rest;
}

void merge_ephemeral(const api::Resource&, Json& object, Json& wanted) {
  const Json& list = json::find(wanted, {"spec", "ephemeralContainers"});
  if (list.is_array() && !list.empty()) object["spec"]["ephemeralContainers"] = list;
  else object["spec"].erase("ephemeralContainers");
}

void merge_resize(const api::Resource&, Json& object, Json& wanted) {
  Json &spec = object["spec"], &asked = wanted["spec"];
  take(spec, asked, "resources");
  for (const char* list : api::kResizableLists) {
    // Other containers or other names are taken only for validation to refuse them.
    const size_t count = json::list_of(spec, list).size();
    if (json::list_of(asked, list).size() != count) take(spec, asked, list);
    else
      for (size_t i = 0; i < count; ++i)
        for (const char* key : {"name", "resources", "resizePolicy"}) take(spec[list][i], asked[list][i], key);
  }
}

void merge_finalize(const api::Resource& row, Json& object, Json& wanted) {
  merge_metadata(row, object, wanted);
  Json& spec = object["spec"];
  if (!spec.is_object()) spec = Json::object();
  const Json& list = json::find(wanted, {"spec", "finalizers"});
  if (list.is_array() && !list.empty()) spec["finalizers"] = list;
  else spec.erase("finalizers");
}

void merge_approval(const api::Resource& row, Json& object, Json& wanted) {
  merge_metadata(row, object, wanted);
  Json& status = object["status"];
  if (!status.is_object()) status = Json::object();
  const Json& conditions = json::find(wanted, {"status", "conditions"});
  if (conditions.is_array()) status["conditions"] = conditions;
}

Merge merge_of(std::string_view subresource) {
  if (subresource == "status") return merge_status;
  if (subresource == "ephemeralcontainers") return merge_ephemeral;
  if (subresource == "resize") return merge_resize;
  if (subresource == "finalize") return merge_finalize;
  if (subresource == "approval") return merge_approval;
  return nullptr;
}

std::string selector_text(const api::Resource& row, const Json& object) {
  if (row.custom) {
    const Json& text = row.custom->selector.empty() ? Json() : api::at_path(object, row.custom->selector);
    return text.is_string() ? text.get<std::string>() : "";
  }
  const Json& selector = json::find(object, {"spec", "selector"});
  if (row.is("", "ReplicationController")) return api::LabelSelector::from_map(selector).to_string();
  auto parsed = api::LabelSelector::from_json(selector);
  return parsed ? parsed->to_string() : "";
}

// Where a scalable kind has its numbers.
std::string_view replicas_path(const api::Resource& row) {
  return row.custom ? row.custom->spec_replicas : ".spec.replicas";
}

Json scale_of(const api::Resource& row, const Json& object) {
  const std::string_view status_path = row.custom ? row.custom->status_replicas : ".status.replicas";
  auto number = [&](std::string_view path) {
    const Json& value = api::at_path(object, path);
    return value.is_number_integer() ? value.get<int64_t>() : 0;
  };
  Json metadata;
  for (const char* key : {"name", "namespace", "uid", "resourceVersion", "creationTimestamp"})
    if (auto it = object["metadata"].find(key); it != object["metadata"].end()) metadata[key] = *it;
  Json spec = Json::object();
  if (int64_t replicas = number(replicas_path(row)); replicas != 0) spec["replicas"] = replicas;
  Json status = {{"replicas", number(status_path)}};
  if (std::string selector = selector_text(row, object); !selector.empty()) status["selector"] = selector;
  return {
      {"apiVersion", "autoscaling/v1"}, {"kind", "Scale"}, {"metadata", metadata}, {"spec", spec}, {"status", status}};
}

Json* find_pod_condition(Json& pod, std::string_view type) {
  Json& conditions = pod["status"]["conditions"];
  if (!conditions.is_array()) conditions = Json::array();
  for (Json& c : conditions)
    if (json::str(c, "type") == type) return &c;
  return nullptr;
}

}  // namespace

Result<api::Response> Registry::Impl::subresource(Call& call) {
  const std::string& name = call.request.subresource;
  const api::Verb verb = call.request.verb;
  const bool writes = verb == api::Verb::kUpdate || verb == api::Verb::kPatch;
  if (name == "scale" && (writes || verb == api::Verb::kGet)) return scale(call);
  if (call.row.is("", "Pod") && verb == api::Verb::kCreate) {
    if (name == "binding") return bind_pod(call);
    if (name == "eviction") return evict(call);
  }
  Merge merge = merge_of(name);
  if (!merge || !(writes || verb == api::Verb::kGet)) return wrong_method();
  if (verb == api::Verb::kGet) return get(call);

  const std::vector<std::string> noticed = call.warnings;
  const bool applies = call.request.patch_type == api::PatchType::kApply;
  Json body;
  if (applies) {
    body = TRY(applied_config(call));
  } else if (verb == api::Verb::kUpdate) {
    body = std::move(call.request.body);
    TRY(api::decode(call.row, body, call.validation, call.warnings, call.request.body_text));
    TRY(check_revision_given(call, body));
    TRY(api::set_defaults(call.row, body));
  }
  Change change = [&](const Json& current) -> Result<Json> {
    Json wanted = body;
    bool conditional = true;
    if (verb == api::Verb::kPatch) {
      const bool in_part = merge == merge_status && call.request.body.is_object();
      if (applies) wanted = TRY(apply_config(call, body, current));
      else
        wanted = TRY(patched(call, *call.row.schema, in_part ? part_for_status(current, call.request.body) : current));
      call.warnings = noticed;
      TRY(decode_patched(call, wanted));
      TRY(api::set_defaults(call.row, wanted));
      conditional = TRY(given_revision(wanted)) != TRY(given_revision(current));
    }
    // The metadata that names and conditions the request is the client's in every case.
    Json identity;
    for (const char* key : kIdentityFields)
      if (const Json& given = json::find(wanted, {"metadata", key}); given.is_string()) identity[key] = given;
    Json object = merge == merge_status && call.stored.is("", "Pod") ? without_status(current) : current;
    merge(call.stored, object, wanted);
    if (call.row.is("certificates.k8s.io", "CertificateSigningRequest")) date_decisions(object, current, now());
    for (const char* key : kIdentityFields) take(object["metadata"], identity, key);
    if (!conditional) object["metadata"].erase("resourceVersion");
    return object;
  };
  return modify_response(call, change, {});
}

Result<api::Response> Registry::Impl::scale(Call& call) {
  const api::Subresource* sub = call.row.subresource("scale");
  if (call.request.verb == api::Verb::kGet) {
    auto object = call.collection.find(call.key());
    if (!object) return not_found(call.row, call.request.name);
    return object_response(api::Object::from_json(scale_of(call.stored, TRY(views.show(call.row, object))->json())));
  }
  const bool applies = call.request.patch_type == api::PatchType::kApply;
  Json body;
  if (applies) {  // the same of the object itself
    const Json scale = TRY(applied_config(call));
    body = {{"apiVersion", call.row.api_version()}, {"kind", call.row.kind}};
    if (const Json& replicas = json::find(scale, {"spec", "replicas"}); !replicas.is_null())
      api::set_at_path(body, replicas_path(call.stored), replicas);
  } else if (call.request.verb == api::Verb::kUpdate) {
    body = std::move(call.request.body);
    TRY(api::decode(*sub->schema, "autoscaling/v1", "Scale", body, call.validation, call.warnings,
                    call.request.body_text));
  }
  Change change = [&](const Json& current) -> Result<Json> {
    const Json was = scale_of(call.stored, current);
    Json wanted = body;
    bool conditional = true;
    if (applies) {
      wanted = scale_of(call.stored, TRY(apply_config(call, body, current)));
      wanted["metadata"]["resourceVersion"] = json::str(call.request.body, {"metadata", "resourceVersion"},
                                                        json::str(was, {"metadata", "resourceVersion"}));
    } else if (call.request.verb == api::Verb::kPatch) {
      wanted = TRY(patched(call, *sub->schema, was));
      TRY(api::decode(*sub->schema, "autoscaling/v1", "Scale", wanted, call.validation, call.warnings));
      conditional = TRY(given_revision(wanted)) != TRY(given_revision(was));
    }
    if (std::string name = json::str(wanted, {"metadata", "name"}); !name.empty() && name != call.request.name)
      return bad_request("the name of the object (" + name + ") does not match the name on the URL (" +
                         call.request.name + ")");
    TRY(mutate(call, api::Verb::kUpdate, wanted, &was));
    int64_t replicas = json::integer(wanted, {"spec", "replicas"});
    if (replicas < 0) {
      api::FieldErrors errors;
      errors.invalid("spec.replicas", replicas, "must be greater than or equal to 0");
      return errors.to_status("autoscaling", "Scale", call.request.name).error();
    }
    TRY(validate(call, api::Verb::kUpdate, &wanted, &was));
    Json object = current;
    api::set_at_path(object, replicas_path(call.stored), replicas);
    object["metadata"].erase("resourceVersion");
    if (std::string revision = json::str(wanted, {"metadata", "resourceVersion"}); conditional && !revision.empty())
      object["metadata"]["resourceVersion"] = revision;
    return object;
  };
  api::ObjectPtr object = TRY(modify(call, change, {.admit_whole = false, .creates = false}));
  return object_response(api::Object::from_json(scale_of(call.stored, TRY(views.show(call.row, object))->json())));
}

// POST pods/<name>/binding: the scheduler's decision.
Result<api::Response> Registry::Impl::bind_pod(Call& call) {
  Json body = std::move(call.request.body);
  TRY(api::decode(*call.row.subresource("binding")->schema, "v1", "Binding", body, call.validation, call.warnings,
                  call.request.body_text));
  TRY(mutate(call, api::Verb::kCreate, body, nullptr));
  const std::string& name = call.request.name;
  const std::string node = json::str(body, {"target", "name"});
  auto binding_conflict = [&](const std::string& why) {
    Error error = conflict(call.row, name, why);
    error.message = "Operation cannot be fulfilled on pods/binding \"" + name + "\": " + why;
    return error;
  };
  if (std::string given = json::str(body, {"metadata", "name"}); !given.empty() && given != name)
    return bad_request("name in URL does not match name in Binding object");
  if (std::string kind = json::str(body, {"target", "kind"}); !kind.empty() && kind != "Node") {
    api::FieldErrors errors;
    errors.not_supported("target.kind", kind, {"Node", "<empty>"});
    return errors.to_status("", "Binding", name).error();
  }
  if (node.empty()) {
    api::FieldErrors errors;
    errors.required("target.name");
    return errors.to_status("", "Binding", name).error();
  }
  TRY(validate(call, api::Verb::kCreate, &body, nullptr));
  const std::string uid = json::str(body, {"metadata", "uid"});
  const int64_t revision = TRY(given_revision(body));
  for (int attempt = 0; attempt < kMaxAttempts; ++attempt) {
    auto before = call.collection.find(call.key());
    if (!before) return not_found(call.row, name);
    if (!uid.empty() && uid != before->meta().uid)
      return binding_conflict("Precondition failed: UID in precondition: " + uid +
                              ", UID in object meta: " + before->meta().uid);
    if (revision != 0 && revision != before->meta().revision) return stale(call.row, name);
    if (before->meta().deleting)
      return binding_conflict("pod " + name + " is being deleted, cannot be assigned to a host");
    Json pod = before->json();
    if (std::string current = json::str(pod, {"spec", "nodeName"}); !current.empty())
      return binding_conflict("pod " + name + " is already assigned to node \"" + current + "\"");
    if (!json::array_or_empty(json::find(pod, {"spec", "schedulingGates"})).empty())
      return binding_conflict("pod " + name + " has non-empty .spec.schedulingGates");
    pod["spec"]["nodeName"] = node;
    const Json annotations = json::object_or_empty(json::find(body, {"metadata", "annotations"}));
    for (const auto& [key, value] : annotations.items()) pod["metadata"]["annotations"][key] = value;
    const Json labels = json::object_or_empty(json::find(body, {"metadata", "labels"}));
    for (const auto& [key, value] : labels.items())
      if (key.starts_with("topology.kubernetes.io/")) pod["metadata"]["labels"][key] = value;
    Json scheduled = json::object_of("type", "PodScheduled", "status", "True", "lastProbeTime", nullptr,
                                     "lastTransitionTime", now());
    // Where a pod runs is decided for it, not asked of it: its generation stays.
    if (int64_t generation = before->meta().generation; generation > 0) scheduled["observedGeneration"] = generation;
    if (Json* condition = find_pod_condition(pod, "PodScheduled")) *condition = scheduled;
    else pod["status"]["conditions"].push_back(scheduled);
    pod["status"].erase("nominatedNodeName");
    if (!call.request.options.dry_run) {
      auto done = commit_put(call.collection, call.key(), before->meta().revision, pod, before->managed_fields(),
                             {.keeps_going = api::keeps_cluster_going(call.request.user.groups),
                              .deferral = {&call, Deferral::Reply::kCreatedStatus}});
      if (!done && done.error().is(Reason::kConflict)) continue;
      if (!done) return done.error();
    }
    return created_status_response();
  }
  return stale(call.row, name);
}

}  // namespace skerry::registry
