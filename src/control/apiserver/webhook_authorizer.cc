#include "control/apiserver/webhook_authorizer.h"

#include "kube/auth/node_authorizer.h"

namespace skerry::apiserver {
namespace {

// Returns an object type with those fields, and further ones that are strings.
cel::TypeRef review_object_type(const std::string& name, std::initializer_list<const char*> texts,
                                std::vector<cel::Type::Field> fields = {}) {
  for (const char* text : texts) fields.push_back({text, text, cel::simple(cel::Kind::kString)});
  return cel::object("kubernetes." + name, std::move(fields));
}

cel::TypeRef access_review_type() {
  const cel::TypeRef text = cel::simple(cel::Kind::kString), texts = cel::list_of(text);
  const cel::TypeRef requirement =
      review_object_type("SelectorRequirement", {"key", "operator"}, {{"values", "values", texts}});
  const cel::TypeRef selector = review_object_type("SelectorAttributes", {"rawSelector"},
                                                   {{"requirements", "requirements", cel::list_of(requirement)}});
  const cel::TypeRef resource = review_object_type(
      "ResourceAttributes", {"namespace", "verb", "group", "version", "resource", "subresource", "name"},
      {{"fieldSelector", "fieldSelector", selector}, {"labelSelector", "labelSelector", selector}});
  const cel::TypeRef path = review_object_type("NonResourceAttributes", {"path", "verb"});
  return review_object_type("SubjectAccessReviewSpec", {"user", "uid"},
                            {{"groups", "groups", texts},
                             {"extra", "extra", cel::map_of(text, texts)},
                             {"resourceAttributes", "resourceAttributes", resource},
                             {"nonResourceAttributes", "nonResourceAttributes", path}});
}

// Leaving out a requirement that a review cannot express only makes the request wider.
void add_review_selectors(const auth::Attributes& a, Json& resource) {
  for (const auto& field : a.fields.requirements())
    resource["fieldSelector"]["requirements"].push_back(json::object_of(
        "key", field.field, "operator", field.equal ? "In" : "NotIn", "values", std::vector{field.value}));
  using enum api::LabelSelector::Op;
  constexpr std::pair<api::LabelSelector::Op, const char*> kOperators[] = {
      {kIn, "In"}, {kNotIn, "NotIn"}, {kExists, "Exists"}, {kNotExists, "DoesNotExist"}};
  const api::LabelSelector labels = api::LabelSelector::parse(a.labels).value_or(api::LabelSelector());
  for (const auto& label : labels.requirements())
    for (const auto& [op, name] : kOperators)
      if (op == label.op)
        resource["labelSelector"]["requirements"].push_back(
            json::object_of("key", label.key, "operator", name, "values", label.values));
}

// Match conditions can read the empty fields too.
Json access_review_spec(const auth::Attributes& a) {
  Json spec = json::object_of("user", a.user.name, "uid", a.user.uid, "groups", a.user.groups, "extra", a.user.extra);
  if (a.is_resource()) {
    spec["resourceAttributes"] = json::object_of("namespace", a.ns, "verb", a.verb, "group", a.group, "version",
                                                 a.version.empty() ? "*" : a.version, "resource", a.resource,
                                                 "subresource", a.subresource, "name", a.name);
    add_review_selectors(a, spec["resourceAttributes"]);
  } else {
    spec["nonResourceAttributes"] = json::object_of("path", a.path, "verb", a.verb);
  }
  return spec;
}

// Policies tell a missing field from an empty one, and Kubernetes sends no empty ones.
Json without_empty_fields(const Json& object) {
  Json kept = Json::object();
  for (const auto& field : object.items())
    if (!field.value().empty() && field.value() != "") kept[field.key()] = field.value();
  return kept;
}

class WebhookAuthorizer final : public auth::Authorizer {
 public:
  WebhookAuthorizer(const WebhookAuthorizerOptions& options, const Clock& clock)
      : options_(options),
        webhook_({"authorization.k8s.io", "SubjectAccessReview", "allowed"}, options.webhook, clock) {}

  auth::Decision authorize(const auth::Attributes& attributes) const override {
    using enum auth::Decision::Kind;
    const Result<Json> status = ask(access_review_spec(attributes));
    if (!status) {
      // Otherwise a user could skip the webhook by sending many requests.
      const bool denies = options_.denies_on_failure || status.error().is(Reason::kTooManyRequests);
      return {denies ? kDeny : kNoOpinion, "", status.error()};
    }
    const auto kind = json::boolean(*status, "denied")    ? kDeny
                      : json::boolean(*status, "allowed") ? kAllow
                                                          : kNoOpinion;
    return {kind, json::str(*status, "reason")};
  }

 private:
  // A false condition wins over one with an error.
  Result<bool> matches(const Json& spec) const {
    Result<bool> all = true;
    for (const cel::Program& condition : options_.match_conditions) {
      cel::Evaluation evaluation;
      const cel::Value request = cel::Value::json(evaluation, spec, type_.get());
      const cel::Value result = condition.run(evaluation, {&request, 1});
      if (result.is_error())
        all = internal_error("a match condition of an authorization webhook has failed: " + std::string(result.text()));
      else if (!result.is_true()) return false;
    }
    return all;
  }

  Result<Json> ask(Json spec) const {
    if (!TRY(matches(spec))) return Json::object();
    if (options_.webhook.version == "v1beta1") spec["group"] = std::exchange(spec["groups"], Json());
    spec["resourceAttributes"] = without_empty_fields(json::object_or_empty(json::find(spec, "resourceAttributes")));
    return webhook_.review(without_empty_fields(spec));
  }

  const WebhookAuthorizerOptions options_;
  const cel::TypeRef type_ = access_review_type();
  const ReviewWebhook webhook_;
};

}  // namespace

Result<cel::Program> compile_authorizer_condition(std::string_view expression) {
  cel::Program program = TRY(cel::Program::compile(expression, {.variables = {{"request", access_review_type()}}}));
  if (program.type().kind != cel::Kind::kBool) return Error(Reason::kBadRequest, "it must evaluate to bool");
  return program;
}

UserAuthorizers::UserAuthorizers(const AuthorizerOrder& order, const auth::Authorizer& rbac, const Clock& clock)
    : rbac_(rbac), chain_({&rbac}) {
  std::vector<const auth::Authorizer*> chain;
  for (const auto& entry : order)
    chain.push_back(entry ? webhooks_.emplace_back(std::make_unique<WebhookAuthorizer>(*entry, clock)).get() : &rbac);
  chain_ = auth::AuthorizerChain(std::move(chain));
}

auth::Decision UserAuthorizers::authorize(const auth::Attributes& attributes) const {
  const bool asks_webhooks =
      has_webhook() && auth::node_of(attributes.user).empty() && attributes.user.name != "system:anonymous";
  return asks_webhooks ? chain_.authorize(attributes) : rbac_.authorize(attributes);
}

}  // namespace skerry::apiserver
