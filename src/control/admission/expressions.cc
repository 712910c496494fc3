#include "control/admission/expressions.h"

#include <algorithm>

#include "control/admission/match.h"
#include "lib/base/strings.h"

namespace skerry::admission {
namespace {

using cel::Value;

Json kind_json(std::string_view group, std::string_view version, std::string_view kind) {
  return {{"group", group}, {"version", version}, {"kind", kind}};
}

// Of the resource, or of what its subresource takes.
Json kind_of(const api::Resource& row, const std::string& subresource) {
  const api::Subresource* sub = subresource.empty() ? nullptr : row.subresource(subresource);
  return sub != nullptr ? kind_json(sub->group, sub->version, sub->kind) : kind_json(row.group, row.version, row.kind);
}

Json resource_of(const api::Resource& row) {
  return {{"group", row.group}, {"version", row.version}, {"resource", row.plural}};
}

void put_text(Json& object, const char* key, const std::string& text) {
  if (!text.empty()) object[key] = text;
}

Json user_json(const api::UserInfo& user) {
  Json out = Json::object();
  put_text(out, "username", user.name);
  put_text(out, "uid", user.uid);
  if (!user.groups.empty()) out["groups"] = user.groups;
  if (!user.extra.empty()) out["extra"] = user.extra;
  return out;
}

// CreateOptions, UpdateOptions or DeleteOptions, as Kubernetes shows them.
Json options_json(const api::Options& options, api::Verb operation) {
  const bool deletes = operation == api::Verb::kDelete;
  Json out = {{"kind", deletes                           ? "DeleteOptions"
                       : operation == api::Verb::kCreate ? "CreateOptions"
                                                         : "UpdateOptions"},
              {"apiVersion", "meta.k8s.io/v1"}};
  if (options.dry_run) out["dryRun"] = Json::array({"All"});
  if (!deletes) {
    put_text(out, "fieldManager", options.field_manager);
    put_text(out, "fieldValidation", options.field_validation);
    return out;
  }
  if (options.grace_period_s) out["gracePeriodSeconds"] = *options.grace_period_s;
  put_text(out, "propagationPolicy", options.propagation_policy);
  Json conditions = Json::object();
  put_text(conditions, "uid", options.precondition_uid);
  put_text(conditions, "resourceVersion", options.precondition_revision);
  if (!conditions.empty()) out["preconditions"] = std::move(conditions);
  return out;
}

// The name that is known by now: one that is to be generated is not there before the object is complete.
std::string name_of(const Attempt& attempt) {
  if (!attempt.request.name.empty()) return attempt.request.name;
  const Json* object = attempt.object != nullptr ? attempt.object : attempt.existing;
  return object != nullptr ? json::str(*object, {"metadata", "name"}) : "";
}

Error not_evaluated(std::string text) { return Error(Reason::kInvalid, std::move(text)); }

}  // namespace

Subject::Subject(const Attempt& attempt, const auth::Authorizer& authorizer)
    : Subject(attempt, authorizer, attempt.row, attempt.object, attempt.existing) {}

Subject::Subject(const Attempt& attempt, const auth::Authorizer& authorizer, const api::Resource& matched,
                 const Json* object, const Json* existing)
    : attempt_(attempt),
      authorizer_(authorizer),
      matched_(matched),
      object_(object),
      existing_(existing),
      name_(name_of(attempt)) {}

const Json& Subject::request() const {
  if (request_) return *request_;
  const api::Request& asked = attempt_.request;
  Json out = {{"kind", kind_of(matched_, asked.subresource)},
              {"resource", resource_of(matched_)},
              {"requestKind", kind_of(attempt_.row, asked.subresource)},
              {"requestResource", resource_of(attempt_.row)},
              {"operation", operation_name(attempt_)},
              {"userInfo", user_json(asked.user)},
              {"dryRun", asked.options.dry_run}};
  put_text(out, "subResource", asked.subresource);
  put_text(out, "requestSubResource", asked.subresource);
  put_text(out, "name", name_);
  put_text(out, "namespace", namespace_of(attempt_));
  if (out["operation"] != "CONNECT") out["options"] = options_json(asked.options, attempt_.operation);
  return request_.emplace(std::move(out));
}

cel::AuthorizationQuery Subject::resource() const {
  const api::Request& asked = attempt_.request;
  cel::AuthorizationQuery out;
  out.group = asked.gvr.group;
  out.resource = asked.gvr.resource;
  out.subresource = asked.subresource;
  out.namespace_ = asked.ns;
  out.name = name_;
  return out;
}

cel::AuthorizationAnswer Subject::authorize(const cel::AuthorizationQuery& query) {
  auth::Attributes wanted;
  wanted.user = attempt_.request.user;
  if (!query.service_account.empty()) {
    const std::string ns(query.service_account_namespace);
    wanted.user = {};
    wanted.user.name = "system:serviceaccount:" + ns + ":" + std::string(query.service_account);
    wanted.user.groups = {"system:serviceaccounts", "system:serviceaccounts:" + ns};
  }
  wanted.verb = query.verb;
  wanted.path = query.path;
  if (wanted.is_resource()) {
    wanted.ns = query.namespace_;
    wanted.group = query.group;
    wanted.version = "*";
    wanted.resource = query.resource;
    wanted.subresource = query.subresource;
    wanted.name = query.name;
    // What cannot be parsed asks for everything.
    wanted.fields = api::FieldSelector::parse_any(query.field_selector).value_or(api::FieldSelector());
    wanted.labels = query.label_selector;
  }
  const auth::Decision decision = authorizer_.authorize(wanted);
  return {decision.allowed(), decision.reason, decision.failure ? decision.failure->message : ""};
}

Result<Value> Round::run(const api::AdmissionExpression& expression) {
  if (!expression.program) return not_evaluated("compilation error: " + expression.fault);
  Value value;
  if (!exhausted_) {
    variables_cost_ = 0;
    evaluation_.restart_cost();
    value = expression.program->run(evaluation_, values(*expression.program));
    const uint64_t cost = variables_cost_ + evaluation_.cost();
    exhausted_ = cost > left_;
    left_ -= std::min(cost, left_);
  }
  if (exhausted_)
    return not_evaluated(
        "validation failed due to running out of cost budget, no further validation rules will be run");
  if (value.is_error())
    return not_evaluated("expression '" + expression.source + "' resulted in error: " + std::string(value.text()));
  return value;
}

// Only what the expression refers to is made.
std::span<const Value> Round::values(const cel::Program& program) const {
  for (size_t i = 0; i < values_.size(); ++i)
    if (!made_[i] && program.uses(i)) {
      values_[i] = value(static_cast<api::ExpressionVariable>(i));
      made_[i] = true;
    }
  return values_;
}

Value Round::value(api::ExpressionVariable variable) const {
  auto json = [&](const Json* value) {
    const cel::TypeRef& type = api::type_of_variable(variable);
    return value == nullptr ? Value() : Value::json(evaluation_, *value, cel::is_dyn(*type) ? nullptr : type.get());
  };
  switch (variable) {
    case api::kObjectVariable:
      return json(subject_.object());
    case api::kOldObjectVariable:
      return json(subject_.existing());
    case api::kRequestVariable:
      return json(&subject_.request());
    case api::kNamespaceVariable:
      return json(more_.ns);
    case api::kParamsVariable:
      return json(more_.params);
    case api::kAuthorizerVariable:
      return cel::authorizer_value(evaluation_);
    case api::kRequestResourceVariable:
      return cel::resource_check_value(evaluation_, subject_.resource());
    default:
      return more_.variables == nullptr ? Value() : Value::lazy(this, more_.variables->type().get());
  }
}

Value Round::field(cel::Evaluation& e, std::string_view name) const {
  const auto& all = more_.variables->all();
  size_t at = bound_;
  while (at > 0 && all[at - 1].name != name) --at;
  if (at-- == 0) return e.error("no such key: " + std::string(name));
  if (!known_[at]) known_[at] = evaluate(e, at);
  return *known_[at];
}

Value Round::evaluate(cel::Evaluation& e, size_t variable) const {
  const auto& [name, expression] = more_.variables->all()[variable];
  if (!expression.program) return e.error("composited variable \"" + name + "\" fails to compile: " + expression.fault);
  if (nested_ == kMostNested) return Value::error("operation cancelled: variables refer to each other too deeply");
  const size_t bound = std::exchange(bound_, variable);
  const uint64_t outer = e.restart_cost();
  ++nested_;
  const Value value = expression.program->run(e, values(*expression.program));
  --nested_;
  variables_cost_ += e.restart_cost(outer);
  bound_ = bound;
  if (!value.is_error()) return value;
  return e.error("composited variable \"" + name + "\" fails to evaluate: " + std::string(value.text()));
}

MatchConditions::MatchConditions(const Json& conditions, api::ExpressionScope scope) {
  size_t steps = api::kPolicyPatternSteps;
  scope.pattern_steps = &steps;
  for (const Json& condition : json::array_or_empty(conditions))
    conditions_.push_back(api::compile_expression(json::str(condition, "expression"), scope, {"bool"}));
}

Result<bool> MatchConditions::match(Subject& subject, const Round::More& more) const {
  if (conditions_.empty()) return true;
  Round round(subject, Round::kConditionsCost, more);
  std::vector<std::string> errors;
  bool all = true;
  for (const api::AdmissionExpression& condition : conditions_) {
    const Result<Value> value = round.run(condition);
    if (round.exhausted()) return value.error();
    if (!value && std::find(errors.begin(), errors.end(), value.error().message) == errors.end())
      errors.push_back(value.error().message);
    if (value && !value->is_true()) all = false;
  }
  if (!all || errors.empty()) return all;
  return not_evaluated(errors.size() == 1 ? errors[0] : "[" + join(errors, ", ") + "]");
}

}  // namespace skerry::admission
