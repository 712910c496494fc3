#include "lib/cel/authorizer.h"

#include "lib/base/names.h"
#include "lib/base/strings.h"
#include "lib/cel/library.h"

namespace skerry::cel {
namespace authorization {
namespace {

const TypeRef& type(size_t index) {
  static const TypeRef types[] = {
      opaque("kubernetes.authorization.Authorizer"), opaque("kubernetes.authorization.PathCheck"),
      opaque("kubernetes.authorization.GroupCheck"), opaque("kubernetes.authorization.ResourceCheck"),
      opaque("kubernetes.authorization.Decision")};
  return types[index];
}
enum { kAuthorizer, kPath, kGroup, kResource, kDecision };

// All but decisions are questions that are not complete yet.
struct Question final : Opaque {
  explicit Question(const AuthorizationQuery& q) : query(q) {}
  AuthorizationQuery query;
};
struct Decision final : Opaque {
  Decision(bool a, std::string_view r, std::string_view e) : allowed(a), reason(r), error(e) {}
  bool allowed;
  std::string_view reason, error;
};

// The question with one thing more said.
template <std::string_view AuthorizationQuery::*member, size_t result>
Value with(Evaluation& e, const Value* a) {
  AuthorizationQuery query = a[0].opaque<Question>().query;
  query.*member = a[1].text();
  bool needed = member == &AuthorizationQuery::path || member == &AuthorizationQuery::resource;
  if (needed && trim(a[1].text()).empty())
    return Value::error(result == kPath ? "path must not be empty" : "resource must not be empty");
  return Value::opaque(e.make<Question>(query), type(result).get());
}

Value service_account(Evaluation& e, const Value* a) {
  if (!dns_subdomain_problem(a[2].text()).empty()) return Value::error("Invalid service account name");
  if (!dns_label_problem(a[1].text()).empty()) return Value::error("Invalid service account namespace");
  AuthorizationQuery query;
  query.service_account_namespace = a[1].text();
  query.service_account = a[2].text();
  return Value::opaque(e.make<Question>(query), type(kAuthorizer).get());
}

Value check(Evaluation& e, const Value* a) {
  if (e.authorizer() == nullptr) return Value::error("no authorizer");
  AuthorizationQuery query = a[0].opaque<Question>().query;
  query.verb = a[1].text();
  AuthorizationAnswer answer = e.authorizer()->authorize(query);
  return Value::opaque(e.make<Decision>(answer.allowed, e.copy(answer.reason), e.copy(answer.error)),
                       type(kDecision).get());
}

#define AUTHORIZATION "kubernetes.authorization."
#define CHECK AUTHORIZATION "ResourceCheck"

const Function kFunctions[] = {
    {"path", AUTHORIZATION "Authorizer.(string) " AUTHORIZATION "PathCheck", Cost::kOne,
     with<&AuthorizationQuery::path, kPath>},
    {"group", AUTHORIZATION "Authorizer.(string) " AUTHORIZATION "GroupCheck", Cost::kOne,
     with<&AuthorizationQuery::group, kGroup>},
    {"serviceAccount", AUTHORIZATION "Authorizer.(string, string) " AUTHORIZATION "Authorizer", Cost::kOne,
     service_account},
    {"resource", AUTHORIZATION "GroupCheck.(string) " CHECK, Cost::kOne,
     with<&AuthorizationQuery::resource, kResource>},
    {"subresource", CHECK ".(string) " CHECK, Cost::kOne, with<&AuthorizationQuery::subresource, kResource>},
    {"namespace", CHECK ".(string) " CHECK, Cost::kOne, with<&AuthorizationQuery::namespace_, kResource>},
    {"name", CHECK ".(string) " CHECK, Cost::kOne, with<&AuthorizationQuery::name, kResource>},
    {"fieldSelector", CHECK ".(string) " CHECK, Cost::kSelector, with<&AuthorizationQuery::field_selector, kResource>},
    {"labelSelector", CHECK ".(string) " CHECK, Cost::kSelector, with<&AuthorizationQuery::label_selector, kResource>},
    {"check", AUTHORIZATION "PathCheck.(string) " AUTHORIZATION "Decision", Cost::kAuthorize, check},
    {"check", CHECK ".(string) " AUTHORIZATION "Decision", Cost::kAuthorize, check},
    {"errored", AUTHORIZATION "Decision.() bool", Cost::kOne,
     [](Evaluation&, const Value* a) { return Value::boolean(!a[0].opaque<Decision>().error.empty()); }},
    {"error", AUTHORIZATION "Decision.() string", Cost::kOne,
     [](Evaluation&, const Value* a) { return Value::string(a[0].opaque<Decision>().error); }},
    {"allowed", AUTHORIZATION "Decision.() bool", Cost::kOne,
     [](Evaluation&, const Value* a) { return Value::boolean(a[0].opaque<Decision>().allowed); }},
    {"reason", AUTHORIZATION "Decision.() string", Cost::kOne,
     [](Evaluation&, const Value* a) { return Value::string(a[0].opaque<Decision>().reason); }},
};

}  // namespace
}  // namespace authorization

TypeRef authorizer_type() { return authorization::type(authorization::kAuthorizer); }
TypeRef resource_check_type() { return authorization::type(authorization::kResource); }
Value authorizer_value(Evaluation& e) {
  return Value::opaque(e.make<authorization::Question>(AuthorizationQuery()),
                       authorization::type(authorization::kAuthorizer).get());
}
Value resource_check_value(Evaluation& e, const AuthorizationQuery& about) {
  return Value::opaque(e.make<authorization::Question>(about), authorization::type(authorization::kResource).get());
}

std::span<const Function> authorizer_functions() { return authorization::kFunctions; }

}  // namespace skerry::cel
