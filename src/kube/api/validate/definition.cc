// CustomResourceDefinitions.
#include <algorithm>
#include <array>
#include <set>

#include "kube/api/kinds.h"
#include "kube/api/pod.h"
#include "kube/api/schema_builder.h"
#include "kube/api/schema_rules.h"
#include "kube/api/schema_validation.h"
#include "kube/api/structural.h"
#include "kube/api/validate_client_config.h"
#include "kube/api/validate_names.h"
#include "lib/base/regex.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

using Roots = std::initializer_list<const char*>;

void check_definition_names(FieldErrors& errors, const Json& names, const std::string& path) {
  for (const char* key : {"plural", "singular"})
    if (std::string name = json::str(names, key); !name.empty())
      check(errors, child(path, key), name, dns1035_problem(name));
  for (const char* key : {"kind", "listKind"})
    if (std::string name = json::str(names, key); !name.empty())
      if (std::string problem = dns1035_problem(to_lower(name)); !problem.empty())
        errors.invalid(child(path, key), name,
                       "may have mixed case, but should otherwise match: " + in_one_line(problem, ","));
  if (std::string kind = json::str(names, "kind"); !kind.empty() && kind == json::str(names, "listKind"))
    errors.invalid(child(path, "listKind"), kind, "kind and listKind may not be the same");
  for (const char* key : {"shortNames", "categories"}) {
    const Json& list = list_of(names, key);
    for (size_t i = 0; i < list.size(); ++i)
      check(errors, index(child(path, key), i), list[i],
            dns1035_problem(list[i].is_string() ? list[i].get_ref<const std::string&>() : ""));
  }
}

void check_path(FieldErrors& errors, const std::string& at, const std::string& path, Roots below) {
  if (path.empty()) return errors.required(at);
  if (path[0] != '.') return errors.invalid(at, path, "must be a simple json path starting with .");
  if (std::any_of(below.begin(), below.end(),
                  [&](const char* root) { return path.starts_with("." + std::string(root) + "."); }))
    return;
  errors.invalid(at, path,
                 below.size() > 1 ? "should be a json path under either .spec or .status"
                                  : "should be a json path under ." + std::string(*below.begin()));
}

void check_scale(FieldErrors& errors, const Json& scale, const std::string& at) {
  if (!scale.is_object()) return;
  check_path(errors, child(at, "specReplicasPath"), json::str(scale, "specReplicasPath"), {"spec"});
  check_path(errors, child(at, "statusReplicasPath"), json::str(scale, "statusReplicasPath"), {"status"});
  if (std::string path = json::str(scale, "labelSelectorPath"); !path.empty())
    check_path(errors, child(at, "labelSelectorPath"), path, {"spec", "status"});
}

void check_column(FieldErrors& errors, const Json& column, const std::string& at) {
  static const std::vector<std::string_view> kTypes = {"boolean", "date", "integer", "number", "string"};
  const std::string type = json::str(column, "type"), path = json::str(column, "jsonPath");
  const std::string one_of = "must be one of boolean,date,integer,number,string";
  if (json::str(column, "name").empty()) errors.required(child(at, "name"));
  if (type.empty()) errors.required(child(at, "type"), one_of);
  else if (std::find(kTypes.begin(), kTypes.end(), type) == kTypes.end())
    errors.invalid(child(at, "type"), type, one_of);
  const std::string format = json::str(column, "format"),
                    formats = "byte,date,date-time,double,float,int32,int64,password";
  if (!format.empty() && std::ranges::count(split(formats, ','), format) == 0)
    errors.invalid(child(at, "format"), format, "must be one of " + formats);
  if (path.empty()) errors.required(child(at, "JSONPath"));
  else if (path[0] != '.') errors.invalid(child(at, "JSONPath"), path, "must be a simple json path starting with .");
}

bool has_unknown_fields(const Schema& schema, const Json& value) {
  if (!schema.custom || !value.is_structured()) return false;
  for (const auto& item : value.items()) {
    const Field* field = value.is_object() ? schema.find(item.key()) : nullptr;
    const Schema* inner = field != nullptr ? field->schema : schema.items;
    if (inner != nullptr ? has_unknown_fields(*inner, item.value())
                         : schema.kind == ValueKind::kObject && !schema.keeps_unknown)
      return true;
  }
  return false;
}

void check_defaults(FieldErrors& errors, const Schema& schema, const FieldPath& path) {
  if (!schema.custom || errors.full()) return;
  if (const Rule* rule = schema.rule(Keyword::kDefault)) {
    const Json value = Json::parse(rule->text());
    const FieldPath at = path.member("default");
    if (has_unknown_fields(schema, value)) errors.invalid(errors.text(at), value, "must not have unknown fields");
    FieldErrors found;
    validate_schema(found, schema, value, nullptr);
    for (const ErrorCause& c : found.causes())
      errors.add(c.reason, errors.text(c.field.empty() || c.field == "<nil>" ? at : at.member(c.field)), c.message);
  }
  const FieldPath properties = path.member("properties");
  for (const Field& field : schema.fields) check_defaults(errors, *field.schema, properties.key(field.name));
  if (schema.kind == ValueKind::kList) check_defaults(errors, *schema.items, path.member("items"));
}

// The status is judged apart from the rest, so nothing at the root may speak of both.
void check_root_with_status(FieldErrors& errors, const std::string& path, const Json& schema) {
  const std::string when = " at the root of the schema if the status subresource is enabled";
  if (const std::string type = json::str(schema, "type", "object"); type != "object")
    return errors.invalid(child(path, "type"), type, "only \"object\" is allowed as the type" + when);
  for (const char* key : {"default", "enum", "nullable", "maxProperties", "minProperties", "allOf", "anyOf", "oneOf",
                          "not", "additionalProperties", "x-kubernetes-embedded-resource", "x-kubernetes-map-type"})
    if (const Json& value = json::find(schema, key); !value.is_null() && value != false)
      return errors.invalid(path, schema,
                            "only [Description Type Format Title Maximum ExclusiveMaximum Minimum ExclusiveMinimum "
                            "MaxLength MinLength Pattern MaxItems MinItems UniqueItems MultipleOf Required Items "
                            "Properties ExternalDocs Example XPreserveUnknownFields XValidations] fields are allowed" +
                                when);
}

std::string selectable_problem(const std::string& path, const Json* schema) {
  const std::string invalid = "is an invalid path: ";
  if (path.find('[') != path.npos) return invalid + "array notation is not allowed";
  if (path[0] != '.') return invalid + "expected [ or . but got: " + path.substr(0, path.find('.'));
  if (path.back() == '.') return invalid + "unexpected end of JSON path";
  for (std::string_view step : split(std::string_view(path).substr(1), '.')) {
    schema = schema->contains("properties") ? &json::find(*schema, {"properties", step})
                                            : &json::find(*schema, "additionalProperties");
    if (!schema->is_object()) return invalid + "does not refer to a valid field";
  }
  if (path.starts_with(".metadata.")) return "must not point to fields in metadata";
  const std::string type = json::str(*schema, "type");
  if (type == "string" || type == "boolean" || type == "integer") return "";
  return "must point to a field of type string, boolean or integer. Enum string fields and strings with formats are "
         "allowed.";
}

void check_selectable(FieldErrors& errors, const std::string& at, const Json& fields, const Json& schema) {
  if (!fields.empty() && schema.is_null())
    return errors.invalid(at, "", "may only be set when validations.schema is included");
  std::set<std::string> seen;
  for (size_t i = 0; i < fields.size(); ++i) {
    const std::string field = child(index(at, i), "jsonPath"), path = json::str(fields[i], "jsonPath");
    if (path.empty()) errors.required(field);
    else if (!seen.insert(path).second) errors.duplicate(field, path);
    else check(errors, field, path, selectable_problem(path, &schema));
  }
  if (seen.size() > 8) errors.too_many(at, seen.size(), 8);
}

void check_schema(FieldErrors& errors, const std::string& path, const Json& schema) {
  const size_t before = errors.causes().size();
  validate_structural(errors, path, schema);
  if (errors.full() || errors.causes().size() > before) return;  // its rules could not be understood
  // What is accepted can be served.
  const auto built = build_schema(schema);
  if (!built) return errors.forbidden(path, built.error().message);
  std::vector<ErrorCause> faults;
  const SchemaRules rules = SchemaRules::compile(**built, path, faults);
  check_defaults(errors, **built, FieldPath{nullptr, path});
  if (faults.empty() && errors.causes().size() == before) faults = rules.validate_defaults(**built, path);
  for (ErrorCause& c : faults) errors.add(c.reason, c.field, std::move(c.message));
}

// It becomes a header of answers.
std::string deprecation_problem(bool deprecated, const std::string& warning) {
  if (!deprecated) return "can only be set for deprecated versions";
  if (warning.empty()) return "must not be an empty string";
  if (warning.size() > 256) return "must be <= 256 characters long";
  for (size_t i = 0; i < warning.size(); ++i)
    if (static_cast<unsigned char>(warning[i]) < ' ' || warning[i] == 0x7f)
      return "must only contain printable UTF-8 characters; non-printable character found at index " +
             std::to_string(i);
  return "";
}

void check_version(FieldErrors& errors, const Json& versions, size_t i) {
  const Json& version = versions[i];
  const std::string at = index("spec.versions", i), name = json::str(version, "name");
  check(errors, child(at, "name"), name, dns1035_problem(name));
  if (i == 0 && !name.empty()) check(errors, "spec.version", name, dns1035_problem(name));
  if (const Json& warning = json::find(version, "deprecationWarning"); warning.is_string())
    check(errors, child(at, "deprecationWarning"), warning,
          deprecation_problem(json::boolean(version, "deprecated"), warning.get<std::string>()));
  const Json& schema = json::find(version, {"schema", "openAPIV3Schema"});
  if (!schema.is_object()) errors.required(child(at, "schema.openAPIV3Schema"));
}

// `check(path, version)` for a part of each version. What all have alike Kubernetes names once, above them.
template <class F>
void check_part(const Json& versions, const char* key, const char* above, F check) {
  const auto as_first = [&](const Json& version) { return json::find(version, key) == json::find(versions[0], key); };
  if (!versions.empty() && std::all_of(versions.begin(), versions.end(), as_first))
    return check(child("spec", above), versions[0]);
  for (size_t i = 0; i < versions.size(); ++i) check(child(index("spec.versions", i), key), versions[i]);
}

// A schema that is stored stays acceptable, even if its rules are estimated differently by this release.
bool is_stored_schema(const Json* old, const Json& schema) {
  if (old == nullptr) return false;
  return std::ranges::any_of(list_of(json::find(*old, "spec"), "versions"), [&](const Json& version) {
    return json::find(version, {"schema", "openAPIV3Schema"}) == schema;
  });
}

void check_parts_of_versions(FieldErrors& errors, const Json& versions, const Json* old) {
  check_part(versions, "schema", "validation", [&](const std::string& at, const Json& version) {
    const Json& schema = json::find(version, {"schema", "openAPIV3Schema"});
    if (!schema.is_object()) return;
    if (!is_stored_schema(old, schema)) check_schema(errors, child(at, "openAPIV3Schema"), schema);
    if (json::find(version, {"subresources", "status"}).is_object())
      check_root_with_status(errors, child(at, "openAPIV3Schema"), schema);
  });
  check_part(versions, "subresources", "subresources", [&](const std::string& at, const Json& version) {
    check_scale(errors, json::find(version, {"subresources", "scale"}), child(at, "scale"));
  });
  check_part(versions, "additionalPrinterColumns", "additionalPrinterColumns",
             [&](const std::string& at, const Json& version) {
               const Json& columns = list_of(version, "additionalPrinterColumns");
               for (size_t i = 0; i < columns.size(); ++i) check_column(errors, columns[i], index(at, i));
             });
  check_part(versions, "selectableFields", "selectableFields", [&](const std::string& at, const Json& version) {
    check_selectable(errors, at, list_of(version, "selectableFields"),
                     json::find(version, {"schema", "openAPIV3Schema"}));
  });
}

// Paths are those of Kubernetes' own form, which differs.
void check_conversion(FieldErrors& errors, const Json& conversion) {
  const std::string at = "spec.conversion", config_at = child(at, "webhookClientConfig"),
                    versions_at = child(at, "conversionReviewVersions");
  validate_choice(errors, child(at, "strategy"), json::find(conversion, "strategy"), {"None", "Webhook"}, true);
  const Json &webhook = json::find(conversion, "webhook"), &config = json::find(webhook, "clientConfig");
  const Json& versions = list_of(webhook, "conversionReviewVersions");
  if (json::str(conversion, "strategy") != "Webhook") {
    const char* why = "should not be set when strategy is not set to Webhook";
    if (!config.is_null()) errors.forbidden(config_at, why);
    if (!versions.empty()) errors.forbidden(versions_at, why);
    return;
  }
  if (config.is_null()) errors.required(config_at, "required when strategy is set to Webhook");
  else validate_client_config(errors, config_at, config);
  if (versions.empty()) return errors.required(versions_at);
  validate_review_versions(errors, versions_at, versions);
}

std::string conversion_bundle(const Json& definition) {
  return json::str(definition, {"spec", "conversion", "webhook", "clientConfig", "caBundle"});
}

// Definitions are often made with a bundle that only holds the place: just one that works may not be spoilt.
bool is_usable_bundle(const std::string& bundle) {
  return bundle.empty() || base64_decode(bundle).value_or("").find("-----BEGIN CERTIFICATE-----") != std::string::npos;
}

// Groups of the Kubernetes project are for kinds that it has looked at, or that say why not.
constexpr std::string_view kApproved = "api-approved.kubernetes.io";

bool is_protected(std::string_view group) {
  return std::ranges::any_of(std::array<std::string_view, 2>{"k8s.io", "kubernetes.io"}, [&](std::string_view ours) {
    return group == ours || group.ends_with("." + std::string(ours));
  });
}

enum class Approval { kMissing, kGiven, kInvalid };

std::string approval_text(const Json& definition) {
  return json::str(json::find(definition, {"metadata", "annotations"}), kApproved);
}

Approval approval_of(const std::string& text) {
  static const Regex kUrl = *Regex::compile("^[A-Za-z][A-Za-z0-9+.-]*://[^/?# ]");
  if (text.empty()) return Approval::kMissing;
  return text.starts_with("unapproved") || kUrl.search(text) ? Approval::kGiven : Approval::kInvalid;
}

void check_approval(FieldErrors& errors, const Json& object, const Json* old) {
  if (!is_protected(json::str(object, {"spec", "group"}))) return;
  const std::string text = approval_text(object);
  const Approval is = approval_of(text);
  if (is == Approval::kGiven || (old != nullptr && approval_of(approval_text(*old)) == is)) return;
  const std::string at = keyed("metadata.annotations", kApproved),
                    see = "see https://github.com/kubernetes/enhancements/pull/1111",
                    must = "protected groups must have approval annotation \"" + std::string(kApproved) + "\"";
  if (is == Approval::kMissing) errors.required(at, must + ", " + see);
  else errors.invalid(at, text, must + " with either a URL or a reason starting with \"unapproved\", " + see);
}

}  // namespace

void validate_custom_resource_definition(FieldErrors& errors, const Json& object, const Json* old) {
  const Json& spec = json::find(object, "spec");
  check_approval(errors, object, old);
  if (old != nullptr && spec == json::find(*old, "spec")) return;  // what was accepted may stay
  const std::string group = json::str(spec, "group"), plural = json::str(spec, {"names", "plural"});
  if (group.empty()) errors.required("spec.group");
  else if (std::string problem = dns_subdomain_problem(group); !problem.empty())
    errors.invalid("spec.group", group, in_one_line(problem, ","));
  else if (group.find('.') == std::string::npos)
    errors.invalid("spec.group", group, "should be a domain with at least one dot");
  if (std::string name = json::str(object, {"metadata", "name"}); !old && !name.empty() && name != plural + "." + group)
    errors.invalid("metadata.name", name, "must be spec.names.plural+\".\"+spec.group");
  for (const char* key : {"plural", "singular", "kind", "listKind"})
    if (json::str(spec, {"names", key}).empty()) errors.required(child("spec.names", key));
  check_definition_names(errors, json::find(spec, "names"), "spec.names");
  validate_choice(errors, "spec.scope", json::find(spec, "scope"), {"Cluster", "Namespaced"}, true);

  const Json& versions = list_of(spec, "versions");
  int storage = 0;
  std::set<std::string> names;
  for (size_t i = 0; i < versions.size(); ++i) {
    check_version(errors, versions, i);
    names.insert(json::str(versions[i], "name"));
    storage += json::boolean(versions[i], "storage") ? 1 : 0;
  }
  check_parts_of_versions(errors, versions, old);
  if (names.size() != versions.size()) errors.invalid("spec.versions", versions, "must contain unique version names");
  if (storage != 1)
    errors.invalid("spec.versions", versions, "must have exactly one version marked as storage version");
  const Json& stored = list_of(json::find(object, "status"), "storedVersions");
  if (stored.empty() && storage == 0)
    errors.invalid("status.storedVersions", Json(), "must have at least one stored version");
  for (size_t i = 0; i < stored.size(); ++i)
    if (std::string name = stored[i].is_string() ? stored[i].get<std::string>() : ""; !names.contains(name))
      errors.invalid(
          index("status.storedVersions", i), name,
          "missing from spec.versions; " + name +
              " was previously a storage version, and must remain in spec.versions until a storage migration "
              "ensures no data remains persisted in " +
              name + " and removes " + name + " from status.storedVersions");
  check_conversion(errors, json::find(spec, "conversion"));
  if (json::boolean(spec, "preserveUnknownFields") && !(old && json::boolean(*old, {"spec", "preserveUnknownFields"})))
    errors.invalid(
        "spec.preserveUnknownFields", true,
        "cannot set to true, set x-kubernetes-preserve-unknown-fields to true in spec.versions[*].schema instead");
  if (old == nullptr) return;

  auto immutable = [&](std::initializer_list<std::string_view> path, const char* field) {
    validate_immutable(errors, field, json::find(object, path), json::find(*old, path));
  };
  if (condition_is_true(*old, "Established")) {
    immutable({"spec", "scope"}, "spec.scope");
    immutable({"spec", "names", "kind"}, "spec.names.kind");
    if (is_usable_bundle(conversion_bundle(*old)) && !is_usable_bundle(conversion_bundle(object)))
      errors.invalid("spec.conversion.webhookClientConfig.caBundle", conversion_bundle(object),
                     "unable to load root certificates: unable to parse bytes as PEM block");
  }
  immutable({"spec", "group"}, "spec.group");
  immutable({"spec", "names", "plural"}, "spec.names.plural");
}

void validate_custom_resource_definition_status(FieldErrors& errors, const Json& object, const Json&) {
  check_definition_names(errors, json::find(object, {"status", "acceptedNames"}), "status.acceptedNames");
}

}  // namespace skerry::api
