// Kinds that are answered and never stored: access reviews, token reviews, who am I, component statuses.
#include <algorithm>

#include "api/decode.h"
#include "api/defaults.h"
#include "api/field_errors.h"
#include "apiserver/pipeline.h"
#include "auth/node_authorizer.h"
#include "registry/messages.h"

namespace skerry::apiserver {
namespace {

Json user_json(const api::UserInfo& user) {
  Json out = {{"username", user.name}};
  if (!user.uid.empty()) out["uid"] = user.uid;
  if (!user.groups.empty()) out["groups"] = user.groups;
  if (!user.extra.empty()) out["extra"] = user.extra;
  return out;
}

// Of a SubjectAccessReview's spec.
api::UserInfo user_of_spec(const Json& spec) {
  api::UserInfo user;
  user.name = json::str(spec, "user");
  user.uid = json::str(spec, "uid");
  user.groups = json::strings(json::find(spec, "groups"));
  for (const auto& [key, values] : json::object_or_empty(json::find(spec, "extra")).items())
    user.extra[key] = json::strings(values);
  return user;
}

bool says_nothing(const Json& value) {
  return value.is_null() || value == "" || (value.is_structured() && value.empty());
}

void check_selector(api::FieldErrors& errors, const Json& attributes, const char* name) {
  const Json& selector = json::find(attributes, name);
  if (!selector.is_object()) return;
  const std::string field = std::string("spec.resourceAttributes.") + name;
  const Json& text = json::find(selector, "rawSelector");
  const bool listed = !json::list_of(selector, "requirements").empty();
  if (!says_nothing(text) && listed)
    errors.invalid(field + ".rawSelector", text, "may not specified at the same time as requirements");
  if (says_nothing(text) && !listed)
    errors.required(field + ".requirements",
                    "when " + field + " is specified, requirements or rawSelector is required");
}

// Of all three kinds of access reviews.
Status check_access_review(const api::Resource& row, const Json& body, const std::string& ns) {
  const bool is_local = row.kind == "LocalSubjectAccessReview", is_own = row.kind == "SelfSubjectAccessReview";
  const Json& spec = json::find(body, "spec");
  const Json &resource = json::find(spec, "resourceAttributes"), &path = json::find(spec, "nonResourceAttributes");
  api::FieldErrors errors;
  if (resource.is_object() && path.is_object())
    errors.invalid("spec.nonResourceAttributes", path, "cannot be specified in combination with resourceAttributes");
  if (!resource.is_object() && !path.is_object())
    errors.invalid("spec.resourceAttributes", nullptr,
                   "exactly one of nonResourceAttributes or resourceAttributes must be specified");
  if (!is_own && json::str(spec, "user").empty() && json::list_of(spec, "groups").empty())
    errors.invalid("spec.user", "", "at least one of user or group must be specified");
  for (const char* selector : {"fieldSelector", "labelSelector"}) check_selector(errors, resource, selector);
  for (const auto& [key, value] : json::object_or_empty(json::find(body, "metadata")).items())
    if (!says_nothing(value) && key != "managedFields" && !(is_local && key == "namespace")) {
      errors.invalid("metadata", body["metadata"], is_local ? "must be empty except for namespace" : "must be empty");
      break;
    }
  if (is_local && resource.is_object() && json::str(resource, "namespace") != ns)
    errors.invalid("spec.resourceAttributes.namespace", json::str(resource, "namespace"),
                   "must match metadata.namespace");
  if (is_local && path.is_object())
    errors.invalid("spec.nonResourceAttributes", path, "disallowed on this kind of request");
  return errors.to_status(row.group, row.kind, "");
}

// A requirement that cannot be read is left out: fewer make the question a wider one, to which fewer may.
api::FieldSelector fields_of(const Json& selector) {
  std::string text = json::str(selector, "rawSelector");
  for (const Json& r : json::list_of(selector, "requirements")) {
    const std::string key = json::str(r, "key"), operation = json::str(r, "operator");
    const auto values = json::strings(json::find(r, "values"));
    if (key.find_first_of("=,!\\") != std::string::npos || values.size() != 1) continue;
    if (operation != "In" && operation != "NotIn") continue;
    text += (text.empty() ? "" : ",") + key + (operation == "In" ? "=" : "!=");
    for (const char c : values.front()) {
      if (c == '\\' || c == ',' || c == '=') text += '\\';
      text += c;
    }
  }
  return api::FieldSelector::parse_any(text).value_or(api::FieldSelector());
}

api::Response created(const Json& object) { return {201, api::Object::from_json(object), nullptr, {}}; }

}  // namespace

Json Pipeline::review_access(const api::UserInfo& user, const Json& spec) const {
  auth::Attributes a;
  a.user = user;
  if (const Json& r = json::find(spec, "resourceAttributes"); r.is_object()) {
    a.verb = json::str(r, "verb");
    a.ns = json::str(r, "namespace");
    a.group = json::str(r, "group");
    a.version = json::str(r, "version");
    a.resource = json::str(r, "resource");
    a.subresource = json::str(r, "subresource");
    a.name = json::str(r, "name");
    a.fields = fields_of(json::find(r, "fieldSelector"));
  } else {
    const Json& n = json::find(spec, "nonResourceAttributes");
    a.verb = json::str(n, "verb");
    a.path = json::str(n, "path", "/");
  }
  auth::Decision decision = p_.authorizer.authorize(a);
  Json status = {{"allowed", decision.allowed()}};
  if (decision.kind == auth::Decision::Kind::kDeny) status["denied"] = true;
  if (!decision.reason.empty()) status["reason"] = decision.reason;
  return status;
}

Json Pipeline::review_rules(const api::UserInfo& user, const std::string& ns) const {
  Json resource_rules = Json::array(), url_rules = Json::array();
  std::vector<auth::PolicyRule> rules = p_.rbac.rules_for(user, ns);
  if (auth::in_group(user, "system:masters")) {
    // Whether or not a binding says so.
    for (const auth::PolicyRule& all :
         {auth::PolicyRule{{"*"}, {}, {}, {}, {"*"}}, auth::PolicyRule{{"*"}, {"*"}, {"*"}, {}, {}}})
      if (std::find(rules.begin(), rules.end(), all) == rules.end()) rules.insert(rules.begin(), all);
  }
  for (const auto& rule : rules)
    (rule.non_resource_urls.empty() ? resource_rules : url_rules).push_back(auth::rule_json(rule));
  Json status = {{"resourceRules", resource_rules}, {"nonResourceRules", url_rules}, {"incomplete", false}};
  if (!auth::node_of(user).empty()) {
    status["incomplete"] = true;
    status["evaluationError"] = "node authorizer does not support user rule resolution";
  }
  return status;
}

Json Pipeline::review_token(const Json& spec) const {
  auto owner = p_.tokens.authenticate(json::str(spec, "token"), json::strings(json::find(spec, "audiences")));
  if (!owner) return {{"authenticated", false}, {"error", owner.error().message}, {"user", Json::object()}};
  return {{"authenticated", true}, {"user", user_json(owner->user)}, {"audiences", owner->audiences}};
}

Result<api::Response> Pipeline::answer_review(const api::ResourcePtr& row, api::Request& request,
                                              const Passage& passage) {
  if (row->is("", "ComponentStatus")) {
    // Whether they live is what Kubernetes asks them. They are parts of the process that answers here. Its store is no
    // etcd; what is wrong with that, /readyz says.
    auto list = std::make_shared<api::List>();
    for (const char* name : {"controller-manager", "scheduler"}) {
      Json healthy = {{"type", "Healthy"}, {"status", "True"}, {"message", "ok"}};
      auto component = api::Object::from_json({{"apiVersion", "v1"},
                                               {"kind", "ComponentStatus"},
                                               {"metadata", {{"name", name}}},
                                               {"conditions", Json::array({healthy})}});
      if (request.verb == api::Verb::kGet && request.name == name) return api::Response{200, component, nullptr, {}};
      list->items.push_back(std::move(component));
    }
    if (request.verb == api::Verb::kGet)
      return Error(Reason::kNotFound, "componentstatuses \"" + request.name + "\" not found");
    return api::Response{200, nullptr, list, {}};
  }
  if (request.verb != api::Verb::kCreate) return registry::wrong_method();
  Json body = std::move(request.body);
  std::vector<std::string> warnings = request.body_warnings;
  auto validation = TRY(api::parse_field_validation(request.options.field_validation));
  TRY(api::decode(*row, body, validation, warnings));
  passage.warnings.add(warnings);
  const Json spec = json::find(body, "spec");
  if (row->kind.find("AccessReview") != std::string_view::npos) TRY(check_access_review(*row, body, request.ns));
  if (row->plural == "selfsubjectaccessreviews") {
    body["status"] = review_access(request.user, spec);
  } else if (row->plural == "subjectaccessreviews" || row->plural == "localsubjectaccessreviews") {
    body["status"] = review_access(user_of_spec(spec), spec);
  } else if (row->plural == "selfsubjectrulesreviews") {
    if (json::str(spec, "namespace").empty()) return Error(Reason::kBadRequest, "no namespace on request");
    body["status"] = review_rules(request.user, json::str(spec, "namespace"));
  } else if (row->plural == "selfsubjectreviews") {
    body["metadata"]["creationTimestamp"] = format_rfc3339(p_.clock.now());
    body["status"] = {{"userInfo", user_json(request.user)}};
  } else if (row->plural == "tokenreviews") {
    if (json::str(spec, "token").empty())
      return Error(Reason::kBadRequest, "token is required for TokenReview in authentication");
    body["status"] = review_token(spec);
  } else {
    return Error(Reason::kNotImplemented, row->group_resource() + " is not answered yet");
  }
  api::fill_always(*row->schema, body);
  return created(body);
}

}  // namespace skerry::apiserver
