#include "control/registry/stored_form.h"

#include <doctest/doctest.h>

#include <string>

namespace skerry::registry {
namespace {

constexpr char kPolicies[] = "authorizationpolicies.security.istio.io";

std::string policy_with(const std::string& status) {
  return R"({"metadata":{"name":"p"},"spec":{"status":"True"},"status":)" + status + "}";
}

const char* const kEnforced = R"({"conditions":[{"status":"True","type":"skerry.io/Accepted"},)"
                              R"({"observedGeneration":2,"status":"True","type":"skerry.io/Enforced"}]})";

TEST_CASE("stored form: a true Enforced condition is stored as Unknown, and read as it was written") {
  const std::string served = policy_with(kEnforced);
  const Bytes stored = to_stored_form(kPolicies, make_bytes(served));
  CHECK(*stored == policy_with(R"({"conditions":[{"status":"True","type":"skerry.io/Accepted"},)"
                               R"({"message":"this server has no mesh. While it leads, the policy is not enforced",)"
                               R"("observedGeneration":2,"reason":"ServerWithoutMesh","status":"Unknown",)"
                               R"("type":"skerry.io/Enforced"}]})"));
  CHECK(*from_stored_form(kPolicies, stored) == served);
}

TEST_CASE("stored form: a status that was copied from a server of the other kind is unconfirmed") {
  const std::string unconfirmed = policy_with(
      R"({"conditions":[{"status":"True","type":"skerry.io/Accepted"},)"
      R"({"observedGeneration":2,"reason":"Unconfirmed","status":"Unknown","type":"skerry.io/Enforced"}]})");
  const Bytes served = make_bytes(policy_with(kEnforced));
  CHECK(*from_stored_form(kPolicies, served) == unconfirmed);
  CHECK(*to_stored_form(kPolicies, to_stored_form(kPolicies, served)) == unconfirmed);
}

TEST_CASE("stored form: other kinds, other conditions and malformed statuses stay as they are") {
  CHECK(*to_stored_form("widgets.example.com", make_bytes(policy_with(kEnforced))) == policy_with(kEnforced));
  for (const std::string& text :
       {policy_with(R"({"conditions":[{"reason":"NotInMesh","status":"False","type":"skerry.io/Enforced"}]})"),
        policy_with(
            R"({"conditions":[{"reason":"LeaderWithoutMesh","status":"Unknown","type":"skerry.io/Enforced"}]})"),
        policy_with(R"({"conditions":[null,7,[],{"type":7}]})"), policy_with(R"({"conditions":{}})"),
        policy_with("null"), std::string("{}"), std::string(R"({"status":{"conditions":[)"), std::string()}) {
    CAPTURE(text);
    CHECK(*to_stored_form(kPolicies, make_bytes(text)) == text);
    CHECK(*from_stored_form(kPolicies, make_bytes(text)) == text);
  }
}

}  // namespace
}  // namespace skerry::registry
