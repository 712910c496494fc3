// Kinds that are answered and never stored: access reviews, token reviews, who am I, component statuses.
#include <algorithm>

#include "control/apiserver/hub_access.h"
#include "control/apiserver/pipeline.h"
#include "control/registry/messages.h"
#include "kube/api/decode.h"
#include "kube/api/defaults.h"
#include "kube/api/validation.h"
#include "kube/auth/node_authorizer.h"
#include "lib/base/strings.h"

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

// Of fields, only whether one is or is not some value can be asked.
bool is_understood(const Json& requirement, bool of_fields) {
  const std::string operation = json::str(requirement, "operator");
  if (operation == "In" || operation == "NotIn") return !of_fields || json::list_of(requirement, "values").size() == 1;
  return !of_fields && (operation == "Exists" || operation == "DoesNotExist");
}

// Says which selectors of a question were not heeded; empty if all were.
std::string ignored_selectors(const Json& attributes) {
  std::vector<std::string> notes;
  for (const bool of_fields : {true, false}) {
    const std::string name = of_fields ? "fieldSelector" : "labelSelector",
                      text = json::str(attributes, {name, "rawSelector"});
    const Json& all = json::list_of(json::find(attributes, name), "requirements");
    const size_t understood =
        std::count_if(all.begin(), all.end(), [&](auto& r) { return is_understood(r, of_fields); });
    const bool parses =
        of_fields ? api::FieldSelector::parse_any(text).has_value() : api::LabelSelector::parse(text).has_value();
    if (!parses || understood < all.size())
      notes.push_back("spec.resourceAttributes." + name + (understood > 0 ? " partially" : "") +
                      " ignored due to parse error");
  }
  return join(notes, "; ");
}

// A requirement that cannot be read is left out: fewer make the question a wider one, to which fewer may.
api::FieldSelector fields_of(const Json& selector) {
  std::string text = json::str(selector, "rawSelector");
  for (const Json& r : json::list_of(selector, "requirements")) {
    const std::string key = json::str(r, "key"), operation = json::str(r, "operator");
    const auto values = json::strings(json::find(r, "values"));
    if (key.find_first_of("=,!\\") != std::string::npos || values.empty() || !is_understood(r, true)) continue;
    text += (text.empty() ? "" : ",") + key + (operation == "In" ? "=" : "!=");
    for (const char c : values.front()) {
      if (c == '\\' || c == ',' || c == '=') text += '\\';
      text += c;
    }
  }
  return api::FieldSelector::parse_any(text).value_or(api::FieldSelector());
}

std::string labels_of(const Json& selector) {
  const auto parsed =
      api::LabelSelector::from_json(json::object_of("matchExpressions", json::list_of(selector, "requirements")));
  return json::str(selector, "rawSelector", parsed ? parsed->to_string() : "");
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
    a.labels = labels_of(json::find(r, "labelSelector"));
  } else {
    const Json& n = json::find(spec, "nonResourceAttributes");
    a.verb = json::str(n, "verb");
    a.path = json::str(n, "path", "/");
  }
  auth::Decision decision = p_.authorizer.authorize(a);
  Json status = {{"allowed", decision.allowed()}};
  if (decision.kind == auth::Decision::Kind::kDeny) status["denied"] = true;
  if (!decision.reason.empty()) status["reason"] = decision.reason;
  if (std::string note = ignored_selectors(json::find(spec, "resourceAttributes")); !note.empty())
    status["evaluationError"] = note;
  if (decision.failure) status["evaluationError"] = decision.failure->message;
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
  if (p_.has_webhook_authorizer) {
    status["incomplete"] = true;
    status["evaluationError"] = "webhook authorizer does not support user rule resolution";
  }
  if (!auth::node_of(user).empty()) {
    status["incomplete"] = true;
    status["evaluationError"] = "node authorizer does not support user rule resolution";
  }
  if (user.extra.contains(kViaHubExtra)) {
    status["incomplete"] = true;
    status["evaluationError"] = "the access level decides what users of the hub may do, and these rules do not apply";
  }
  return status;
}

Json Pipeline::review_token(const Json& spec) const {
  auto owner = p_.tokens.authenticate(json::str(spec, "token"), json::strings(json::find(spec, "audiences")));
  if (!owner) return {{"error", owner.error().message}, {"user", Json::object()}};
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
  if (row->namespaced) {
    if (json::str(body, {"metadata", "namespace"}, request.ns) != request.ns)
      return Error(Reason::kBadRequest,
                   "the namespace of the provided object does not match the namespace sent on the request");
    body["metadata"]["namespace"] = request.ns;
  }
  TRY(api::validate_create(*row, body));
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
