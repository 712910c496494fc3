// Authorizer: whom expressions ask what a user may do (authorizer.group('').resource('pods').check('get').allowed()).
#pragma once

#include <string>
#include <string_view>

#include "lib/cel/value.h"

namespace skerry::cel {

// What is asked. Views live as long as the evaluation.
struct AuthorizationQuery {
  // Empty: for the user of the request; else a service account.
  std::string_view service_account_namespace, service_account;
  std::string_view verb;
  std::string_view path;  // not empty: of this path instead of a resource
  std::string_view group, resource, subresource, namespace_, name;
  std::string_view field_selector, label_selector;
};

struct AuthorizationAnswer {
  bool allowed = false;
  std::string reason;
  std::string error;  // empty: none
};

class Authorizer {
 public:
  virtual ~Authorizer() = default;
  virtual AuthorizationAnswer authorize(const AuthorizationQuery& query) = 0;
};

TypeRef authorizer_type();
TypeRef resource_check_type();
// The variables `authorizer` and `authorizer.requestResource`; the latter asks about what `about` says.
Value authorizer_value(Evaluation& e);
Value resource_check_value(Evaluation& e, const AuthorizationQuery& about);

}  // namespace skerry::cel
