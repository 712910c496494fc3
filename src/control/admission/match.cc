#include "control/admission/match.h"

#include <algorithm>
#include <string>

#include "kube/api/selector.h"

namespace skerry::admission {
namespace {

// The row that has the objects which `row` shows, too.
const api::Resource& keeper_of(const api::Resource& row) { return row.stored_as ? *row.stored_as : row; }

bool names(const Json& list, std::string_view wanted) {
  return std::any_of(list.begin(), list.end(), [&](const Json& item) {
    const auto* text = item.get_ptr<const std::string*>();
    return text && (*text == "*" || *text == wanted);
  });
}

// "pods", "pods/log", "pods/*", "*", "*/scale", "*/*".
bool names_resource(const Json& list, std::string_view resource, std::string_view subresource) {
  return std::any_of(list.begin(), list.end(), [&](const Json& item) {
    const auto* text = item.get_ptr<const std::string*>();
    if (!text) return false;
    const size_t slash = text->find('/');
    const auto first = std::string_view(*text).substr(0, slash);
    const auto second = slash == std::string::npos ? std::string_view() : std::string_view(*text).substr(slash + 1);
    return (first == "*" || first == resource) && (second == "*" || second == subresource);
  });
}

bool in_scope(const Json& rule, const Attempt& attempt) {
  const std::string scope = json::str(rule, "scope", "*");
  if (scope == "*") return true;
  return scope == (attempt.row.namespaced ? "Namespaced" : "Cluster");
}

bool is_named(const Json& rule, const Attempt& attempt) {
  const Json& names = json::list_of(rule, "resourceNames");
  return names.empty() || std::find(names.begin(), names.end(), attempt.name()) != names.end();
}

// The write as if it was asked of `row`.
bool fits(const Json& rule, const Attempt& attempt, const api::Resource& row) {
  return names_resource(json::list_of(rule, "resources"), row.plural, attempt.request.subresource) &&
         names(json::list_of(rule, "apiGroups"), row.group) && names(json::list_of(rule, "apiVersions"), row.version) &&
         names(json::list_of(rule, "operations"), operation_name(attempt)) && in_scope(rule, attempt) &&
         is_named(rule, attempt);
}

// Other versions and groups of the same objects, as far as they have the subresource.
std::vector<api::ResourcePtr> equivalents(const Attempt& attempt, const api::Catalog& catalog) {
  const api::Resource& own = attempt.row;
  const std::string& subresource = attempt.request.subresource;
  std::vector<api::ResourcePtr> out;
  auto add = [&](api::ResourcePtr row) {
    if (row && row->gvr() != own.gvr() && (subresource.empty() || row->subresource(subresource)))
      out.push_back(std::move(row));
  };
  if (own.custom) {
    for (const std::string& version : catalog.versions(own.group)) add(catalog.find(own.group, version, own.plural));
  } else {
    for (const api::Resource& row : api::Catalog::builtin())
      if (&keeper_of(row) == &keeper_of(own)) add(api::ResourcePtr(api::ResourcePtr(), &row));
  }
  return out;
}

api::ResourcePtr match_rules(const Json& rules, const Attempt& attempt, bool equivalent, const api::Catalog& catalog) {
  for (const Json& rule : rules)
    if (fits(rule, attempt, attempt.row)) return api::ResourcePtr(api::ResourcePtr(), &attempt.row);
  if (!equivalent || rules.empty()) return nullptr;
  const std::vector<api::ResourcePtr> others = equivalents(attempt, catalog);
  for (const Json& rule : rules)
    for (const api::ResourcePtr& row : others)
      if (fits(rule, attempt, *row)) return row;
  return nullptr;
}

// By the labels of its namespace; of a Namespace by its own. What is in none is always meant.
Result<bool> in_selected_namespace(const Json& selector_json, const Attempt& attempt, const Reader& reader) {
  if (json::object_or_empty(selector_json).empty()) return true;
  const std::string ns = namespace_of(attempt);
  if (ns.empty()) return true;
  const auto selector = TRY(api::LabelSelector::from_json(selector_json));
  if (selector.empty()) return true;
  if (attempt.object && attempt.is(api::kNamespaces))
    return selector.matches_json(json::find(*attempt.object, {"metadata", "labels"}));
  const api::ObjectPtr found = reader.find(api::kNamespaces, "", ns);
  if (!found) return namespace_not_found(ns);
  return selector.matches(found->meta().labels);
}

Result<bool> is_selected(const Json& selector_json, const Attempt& attempt) {
  if (json::object_or_empty(selector_json).empty()) return true;
  const auto selector = TRY(api::LabelSelector::from_json(selector_json));
  if (selector.empty()) return true;
  // What has no metadata (the options of an exec) has no labels that could be selected.
  auto fits = [&](const Json* object) {
    return object && object->contains("metadata") && selector.matches_json(json::find(*object, {"metadata", "labels"}));
  };
  return fits(attempt.object) || fits(attempt.existing);
}

}  // namespace

Error namespace_not_found(const std::string& ns) {
  Error error(Reason::kNotFound, "namespaces \"" + ns + "\" not found");
  auto details = std::make_shared<ErrorDetails>();
  details->name = ns;
  details->kind = "namespaces";
  error.details = std::move(details);
  return error;
}

std::string namespace_of(const Attempt& attempt) {
  return attempt.row.is("", "Namespace") ? attempt.name() : attempt.request.ns;
}

Result<api::ResourcePtr> match(const Attempt& attempt, const Json& constraints, const api::Catalog& catalog,
                               const Reader& reader) {
  const bool equivalent = json::str(constraints, "matchPolicy") == "Equivalent";
  if (match_rules(json::list_of(constraints, "excludeResourceRules"), attempt, equivalent, catalog)) return {nullptr};
  api::ResourcePtr row;
  if (const Json& rules = json::find(constraints, "rules"); rules.is_array())
    row = match_rules(rules, attempt, equivalent, catalog);
  else if (const Json& named = json::list_of(constraints, "resourceRules"); !named.empty())
    row = match_rules(named, attempt, equivalent, catalog);
  else if (!constraints.contains("clientConfig")) row = api::ResourcePtr(api::ResourcePtr(), &attempt.row);
  if (!row || !TRY(is_selected(json::find(constraints, "objectSelector"), attempt)) ||
      !TRY(in_selected_namespace(json::find(constraints, "namespaceSelector"), attempt, reader)))
    return {nullptr};
  return row;
}

bool is_exempt(const Attempt& attempt) {
  if (attempt.is({"coordination.k8s.io", "v1", "leases"}) && attempt.request.ns == "kube-node-lease") return true;
  return attempt.row.group == "admissionregistration.k8s.io" &&
         (attempt.row.kind.ends_with("WebhookConfiguration") || attempt.row.kind.ends_with("AdmissionPolicy") ||
          attempt.row.kind.ends_with("AdmissionPolicyBinding"));
}

std::string_view operation_name(const Attempt& attempt) {
  switch (attempt.operation) {
    case api::Verb::kCreate:
      return "CREATE";
    case api::Verb::kUpdate:
      return "UPDATE";
    case api::Verb::kDelete:
      return "DELETE";
    default:
      return "CONNECT";
  }
}

}  // namespace skerry::admission
