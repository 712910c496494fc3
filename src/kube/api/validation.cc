#include "kube/api/validation.h"

#include <algorithm>
#include <set>

#include "kube/api/custom_kind.h"
#include "kube/api/kinds.h"
#include "kube/api/not_honoured.h"
#include "kube/api/pod_resize.h"
#include "kube/api/schema_validation.h"
#include "kube/api/validate_names.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

void validate_owners(FieldErrors& errors, const Json& owners) {
  std::string controller;
  for (size_t i = 0; i < owners.size() && !errors.full(); ++i) {
    std::string path = index("metadata.ownerReferences", i);
    const Json& owner = owners[i];
    const std::string version = json::str(owner, "apiVersion"), kind = json::str(owner, "kind");
    if (version.empty() || version.back() == '/' || std::count(version.begin(), version.end(), '/') > 1)
      errors.invalid(child(path, "apiVersion"), version, "version must not be empty");
    for (const char* key : {"kind", "name", "uid"})
      if (json::str(owner, key).empty()) errors.invalid(child(path, key), "", "must not be empty");
    if (version == "v1" && kind == "Event")
      errors.invalid(path, owner, "/v1, Kind=Event is disallowed from being an owner");
    if (!json::boolean(owner, "controller")) continue;
    std::string name = kind + "/" + json::str(owner, "name");
    if (!controller.empty())
      errors.invalid("metadata.ownerReferences", owners,
                     "Only one reference can have Controller set to true. Found \"true\" in references for " +
                         controller + " and " + name);
    else controller = name;
  }
}

// What is asked of the metadata of every object, and of one that is a part of another.
void validate_common_metadata(FieldErrors& errors, const Json& meta) {
  validate_non_negative(errors, "metadata.generation", json::find(meta, "generation"));
  validate_labels(errors, "metadata.labels", json::find(meta, "labels"));
  validate_annotations(errors, "metadata.annotations", json::find(meta, "annotations"));
  validate_owners(errors, json::array_or_empty(json::find(meta, "ownerReferences")));
  const Json& finalizers = json::array_or_empty(json::find(meta, "finalizers"));
  bool orphan = false, foreground = false;
  for (const auto& f : finalizers) {
    if (!f.is_string()) continue;
    const auto& text = f.get_ref<const std::string&>();
    check(errors, "metadata.finalizers", f, qualified_name_problem(text));
    orphan = orphan || text == "orphan";
    foreground = foreground || text == "foregroundDeletion";
  }
  if (orphan && foreground)
    errors.invalid("metadata.finalizers", finalizers, "finalizer orphan and foregroundDeletion cannot be both set");
}

// Kubernetes wants a domain in the finalizers of its older kinds, and advises one for custom kinds.
bool wants_qualified_finalizers(const Resource& resource) {
  for (std::string_view lax : {"admissionregistration.k8s.io", "apiextensions.k8s.io", "apiregistration.k8s.io",
                               "coordination.k8s.io", "node.k8s.io", "policy"})
    if (resource.group == lax) return false;
  return resource.kind != "Event" && resource.kind != "IngressClass";
}

// Only those that come: whatever an object has, it must be able to lose the others.
void validate_new_finalizers(FieldErrors& errors, const Resource& resource, const Json& meta, const Json& before) {
  const Json& finalizers = list_of(meta, "finalizers");
  const Json& had = list_of(before, "finalizers");
  if (finalizers == had) return;
  std::set<std::string_view> known;
  for (const Json& f : had)
    if (f.is_string()) known.insert(f.get_ref<const std::string&>());
  std::vector<std::string> added;
  for (size_t i = 0; i < finalizers.size(); ++i) {
    if (!finalizers[i].is_string()) continue;
    const auto& name = finalizers[i].get_ref<const std::string&>();
    if (known.contains(name)) continue;
    added.push_back(json::dump(finalizers[i]));
    if (name.find('/') != name.npos || name == "kubernetes" || name == "orphan" || name == "foregroundDeletion")
      continue;
    if (resource.custom != nullptr)
      errors.warn("metadata.finalizers: " + added.back() + ": prefer a domain-qualified finalizer name " +
                  (name.find('.') != name.npos ? "including a path (/) " : "") +
                  "to avoid accidental conflicts with other finalizer writers");
    else if (wants_qualified_finalizers(resource))
      errors.invalid(index("metadata.finalizers", i), name,
                     "name is neither a standard finalizer name nor is it fully qualified");
  }
  if (!added.empty() && json::find(before, "deletionTimestamp").is_string())
    errors.forbidden("metadata.finalizers",
                     "no new finalizers can be added if the object is being deleted, found new finalizers []string{" +
                         join(added, ", ") + "}");
}

// `before`: the metadata that it had, or null.
void validate_metadata(FieldErrors& errors, const Resource& resource, const Json& object, const Json& before) {
  const Json& meta = json::find(object, "metadata");
  std::string name = json::str(meta, "name"), generate = json::str(meta, "generateName");
  if (!generate.empty() && generate != json::str(before, "generateName")) {
    std::string trial = generate;
    if (trial.size() > 1 && trial.back() == '-') trial.back() = 'a';
    check(errors, "metadata.generateName", generate, name_problem(resource, trial));
  }
  if (name.empty()) errors.required("metadata.name", "name or generateName is required");
  else if (before.is_null()) check(errors, "metadata.name", name, name_problem(resource, name));
  std::string ns = json::str(meta, "namespace");
  if (resource.namespaced) {
    if (ns.empty()) errors.required("metadata.namespace");
    else check(errors, "metadata.namespace", ns, dns_label_problem(ns));
  } else if (!ns.empty()) {
    errors.forbidden("metadata.namespace", "not allowed on this type");
  }
  validate_common_metadata(errors, meta);
  validate_new_finalizers(errors, resource, meta, before);
}

void validate_metadata_update(FieldErrors& errors, const Json& object, const Json& old) {
  const Json& meta = json::find(object, "metadata");
  const Json& before = json::find(old, "metadata");
  for (const char* key : {"name", "namespace", "uid", "creationTimestamp"})
    if (!json::find(before, key).is_null())
      validate_immutable(errors, child("metadata", key), json::find(meta, key), json::find(before, key));
  for (const char* key : {"deletionTimestamp", "deletionGracePeriodSeconds"})
    validate_immutable(errors, child("metadata", key), json::find(meta, key), json::find(before, key));
}

void validate_scale(FieldErrors& errors, const Json& object) {
  const Json& replicas = json::find(object, {"spec", "replicas"});
  validate_non_negative(errors, "spec.replicas", replicas);
}

// What the scale subresource shows has to fit into a Scale.
void check_scaled_count(FieldErrors& errors, std::string_view path, const Json& object, const Json* old) {
  if (path.empty()) return;
  const Json& count = at_path(object, path);
  if (!count.is_number_integer() || (old != nullptr && count == at_path(*old, path))) return;
  if (count < 0) errors.invalid(path, count, "should be a non-negative integer");
  else if (count > INT32_MAX) errors.invalid(path, count, "should be less than or equal to 2147483647");
}

// By its schema, and then by the rules in it, which may count on what the schema asks.
void check_custom(FieldErrors& errors, const Resource& resource, const Json& object, const Json* old) {
  validate_schema(errors, *resource.schema, object, old);
  check_scaled_count(errors, resource.custom->spec_replicas, object, old);
  check_scaled_count(errors, resource.custom->status_replicas, object, old);
  if (rules_of(resource).empty()) return;
  for (const ErrorCause& c : errors.causes())
    for (const char* blocking : {"FieldValueNotSupported", "FieldValueRequired", "FieldValueTooLong",
                                 "FieldValueTooMany", "FieldValueTypeInvalid"})
      if (c.reason == blocking)
        return errors.add("FieldValueInvalid", "<nil>",
                          "Invalid value: null: some validation rules were not checked because the object was invalid; "
                          "correct the existing errors to complete validation");
  for (ErrorCause& c : rules_of(resource).validate(object, old)) errors.add(c.reason, c.field, std::move(c.message));
}

// What is asked of the kind itself: of built-in ones by a function, of custom ones by their schema.
void check_kind(FieldErrors& errors, const Resource& resource, const Json& object, const Json* old) {
  if (resource.check != nullptr) resource.check(errors, object, old);
  if (resource.custom != nullptr) check_custom(errors, resource, object, old);
}

void warn_not_honoured(FieldErrors& errors, const Resource& resource, const Json& object) {
  for (std::string& text : not_honoured(resource, object)) errors.warn(std::move(text));
}

Status finish(const FieldErrors& errors, const Resource& resource, const Json& object,
              std::vector<std::string>* warnings) {
  if (warnings && errors.empty()) warnings->insert(warnings->end(), errors.warnings().begin(), errors.warnings().end());
  return errors.to_status(resource.group, resource.kind, json::str(object, {"metadata", "name"}));
}

}  // namespace

std::string name_problem(const Resource& resource, std::string_view name) {
  switch (resource.name_rule) {
    case NameRule::kSubdomain:
      return dns_subdomain_problem(name);
    case NameRule::kLabel:
      return dns_label_problem(name);
    case NameRule::k1035:
      return dns1035_problem(name);
    case NameRule::kPath:
      return path_segment_problem(name);
    case NameRule::kAddress:
      return address_problem(name);
  }
  return "";
}

void validate_embedded(FieldErrors& errors, const Json& object) {
  for (const char* key : {"apiVersion", "kind"}) {
    const Json& value = json::find(object, key);
    const std::string text = value.is_string() ? value.get<std::string>() : "";
    if (value.is_null()) errors.required(key);
    else if (!value.is_string()) errors.invalid(key, value, "must be a string");
    else if (text.empty()) errors.invalid(key, value, "must not be empty");
    else if (key == std::string_view("apiVersion")) {
      if (std::count(text.begin(), text.end(), '/') > 1)
        errors.invalid(key, value, "unexpected GroupVersion string: " + text);
    } else if (std::string problem = dns1035_problem(to_lower(text)); !problem.empty()) {
      errors.invalid(key, value, "may have mixed case, but should otherwise match: " + in_one_line(problem, ","));
    }
  }
  const Json& meta = json::find(object, "metadata");
  if (!meta.is_object()) return;
  for (const char* key : {"name", "generateName"})
    if (std::string name = json::str(meta, key); !name.empty())
      check(errors, child("metadata", key), name, path_segment_problem(name));
  if (std::string ns = json::str(meta, "namespace"); !ns.empty())
    check(errors, "metadata.namespace", ns, dns_label_problem(ns));
  validate_common_metadata(errors, meta);
}

Status validate_create(const Resource& resource, const Json& object, std::vector<std::string>* warnings) {
  FieldErrors errors;
  if (resource.stored) validate_metadata(errors, resource, object, Json());
  check_kind(errors, resource, object, nullptr);
  warn_not_honoured(errors, resource, object);
  return finish(errors, resource, object, warnings);
}

Status validate_update(const Resource& resource, const Json& object, const Json& old, std::string_view subresource,
                       std::vector<std::string>* warnings) {
  FieldErrors errors;
  if (subresource == "scale" && resource.custom == nullptr) {
    validate_scale(errors, object);
    return errors.to_status("autoscaling", "Scale", json::str(object, {"metadata", "name"}));
  }
  validate_metadata(errors, resource, object, json::find(old, "metadata"));
  validate_metadata_update(errors, object, old);
  bool pod = resource.is("", "Pod");
  if (subresource.empty() || subresource == "approval" || subresource == "finalize" || resource.custom != nullptr) {
    check_kind(errors, resource, object, &old);
  } else if (subresource == "status" && resource.check_status != nullptr) {
    resource.check_status(errors, object, old);
  } else if (subresource == "ephemeralcontainers" && pod) {
    validate_ephemeral_containers_update(errors, object, old);
  } else if (subresource == "resize" && pod) {
    validate_pod_resize(errors, object, old);
  }
  if (subresource != "status") warn_not_honoured(errors, resource, object);
  return finish(errors, resource, object, warnings);
}

}  // namespace skerry::api
