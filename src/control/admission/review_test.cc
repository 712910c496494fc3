#include "control/admission/review.h"

#include <doctest/doctest.h>

#include "lib/base/strings.h"

using namespace skerry;
using namespace skerry::admission;

namespace {

std::string fault_of(const char* answer, bool mutating = true, const char* version = "v1") {
  const auto verdict = read_review(Json::parse(answer), version, "u", mutating);
  return verdict ? "" : verdict.error().message;
}

}  // namespace

TEST_CASE("review: the first version that both know") {
  CHECK(review_version({"v3", "v1beta1", "v1"}) == "v1beta1");
  CHECK(review_version({"v1"}) == "v1");
  CHECK(review_version({"v2"}) == "");
  const Json review = make_review("v1beta1", "u", {{"name", "x"}}, nullptr, nullptr);
  CHECK(review == Json::parse(R"({"apiVersion":"admission.k8s.io/v1beta1","kind":"AdmissionReview",
      "request":{"name":"x","uid":"u","object":null,"oldObject":null,"options":null}})"));
}

TEST_CASE("review: what is wrong with an answer is said in Kubernetes' words") {
  struct Case {
    const char *response, *fault;
    bool mutating = true;
  };
  for (const Case& c : std::initializer_list<Case>{
           {R"("uid":"u","allowed":true)", ""},
           {R"("uid":"w","allowed":true)", R"(received invalid webhook response: expected response.uid="u", got "w")"},
           {R"("uid":"u","patch":"W10=")",
            "received invalid webhook response: webhook returned response.patch but not response.patchType"},
           {R"("uid":"u","patchType":"JSONPatch")",
            "received invalid webhook response: webhook returned response.patchType but not response.patch"},
           {R"("uid":"u","patch":"W10=","patchType":"Merge")", R"(unsupported patch type "Merge")"},
           {R"("uid":"u","patch":"e30=","patchType":"JSONPatch")",
            "received undecodable patch in webhook response: it is not a list of operations"},
           {R"("uid":"u","patch":"!","patchType":"JSONPatch")",
            "received undecodable patch in webhook response: illegal base64 data"},
           {R"("uid":"u","patch":"W10=","patchType":"JSONPatch")",
            "received invalid webhook response: validating webhook may not return response.patch", false},
       }) {
    const std::string answer =
        R"({"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview","response":{)" + std::string(c.response) + "}}";
    CHECK(fault_of(answer.c_str(), c.mutating) == c.fault);
  }
  CHECK(fault_of("{}") == "received invalid webhook response: webhook response was absent");
  CHECK(fault_of(R"({"response":{"uid":"u"}})") ==
        "received invalid webhook response: expected webhook response of admission.k8s.io/v1, Kind=AdmissionReview, "
        "got /, Kind=");
  // The older version was never looked at so closely.
  CHECK(fault_of(R"({"response":{"patch":"W10="}})", true, "v1beta1") == "");
}

TEST_CASE("review: who is refused hears what the webhook said, with its code and reason") {
  Error error = denied("a.b.c", {{"message", "no"}, {"reason", "Forbidden"}, {"code", 403}});
  CHECK(error.message == "admission webhook \"a.b.c\" denied the request: no");
  CHECK(error.is(Reason::kForbidden));
  CHECK(error.http_code() == 403);
  error = denied("a.b.c", {{"reason", "the moon is full"}, {"code", 200}});
  CHECK(error.message == "admission webhook \"a.b.c\" denied the request: the moon is full");
  CHECK(error.is(Reason::kUnknown));
  CHECK(error.http_code() == 400);
  CHECK(denied("a.b.c", nullptr).message == "admission webhook \"a.b.c\" denied the request without explanation");
}
