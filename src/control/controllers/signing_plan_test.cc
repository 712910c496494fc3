#include "control/controllers/signing_plan.h"

#include <doctest/doctest.h>

#include "kube/auth/test_request.h"

using namespace skerry;
using namespace skerry::controllers;

namespace {

Json signing_request(std::string_view signer, std::initializer_list<const char*> decisions, bool issued = false) {
  Json request = {{"metadata", {{"name", "r"}, {"creationTimestamp", "2026-01-01T00:00:00Z"}}},
                  {"spec", {{"signerName", signer}, {"usages", {"client auth", "digital signature"}}}},
                  {"status", Json::object()}};
  for (const char* type : decisions) {
    request = with_decision(std::move(request), type, "r", "m");
    request["status"]["conditions"].back()["lastUpdateTime"] = "2026-01-02T00:00:00Z";
  }
  if (issued) request["status"]["certificate"] = "eA==";
  return request;
}

}  // namespace

TEST_CASE("signing plan: what is approved is signed once, by the cluster's own signers") {
  using enum SigningStep;
  const auto own = auth::kClientSigner, kubelet = auth::kKubeletClientSigner;
  CHECK(next_signing_step(signing_request(own, {})) == kNone);
  CHECK(next_signing_step(signing_request(own, {"Approved"})) == kSign);
  CHECK(next_signing_step(signing_request(own, {"Approved"}, true)) == kNone);
  CHECK(next_signing_step(signing_request(own, {"Approved", "Failed"})) == kNone);
  CHECK(next_signing_step(signing_request(own, {"Denied"})) == kNone);
  CHECK(next_signing_step(signing_request("example.com/a", {"Approved"})) == kNone);
  CHECK(next_signing_step(signing_request("kubernetes.io/legacy-unknown", {"Approved"})) == kNone);
  CHECK(next_signing_step(signing_request(kubelet, {})) == kAskApproval);
  CHECK(next_signing_step(signing_request(kubelet, {"Denied"})) == kNone);
  CHECK(next_signing_step(signing_request(auth::kKubeletServingSigner, {})) == kNone);  // somebody has to look at it
}

TEST_CASE("signing plan: only what is a kubelet's client certificate may go without an approver") {
  auto ways = [](const char* user, const char* name, const char* organization, std::string_view signer) {
    Json request = signing_request(signer, {});
    request["spec"]["username"] = user;
    std::string out;
    for (auto& way :
         kubelet_approvals(request, *auth::SigningRequest::parse(auth::make_test_request(name, {organization}).pem)))
      out += way.subresource + " ";
    return out;
  };
  CHECK(ways("system:node:a", "system:node:a", "system:nodes", auth::kKubeletClientSigner) ==
        "selfnodeclient nodeclient ");
  CHECK(ways("system:node:b", "system:node:a", "system:nodes", auth::kKubeletClientSigner) == "nodeclient ");
  CHECK(ways("jane", "jane", "system:nodes", auth::kKubeletClientSigner) == "");
  CHECK(ways("system:node:a", "system:node:a", "other", auth::kKubeletClientSigner) == "");
  CHECK(ways("system:node:a", "system:node:a", "system:nodes", auth::kClientSigner) == "");
}

TEST_CASE("signing plan: requests stay an hour when they are done, and a day while they wait") {
  using std::chrono::hours;
  auto check = [](const Json& request, const char* since, hours length) {
    auto stay = stay_of(request);
    REQUIRE(stay);
    CHECK(stay->since == since);
    CHECK(stay->length == length);
  };
  const auto own = auth::kClientSigner;
  check(signing_request(own, {}), "2026-01-01T00:00:00Z", hours(24));
  check(signing_request(own, {"Approved"}), "2026-01-02T00:00:00Z", hours(24));
  check(signing_request(own, {"Approved"}, true), "2026-01-02T00:00:00Z", hours(1));
  check(signing_request(own, {"Denied"}), "2026-01-02T00:00:00Z", hours(1));
  check(signing_request(own, {"Approved", "Failed"}), "2026-01-02T00:00:00Z", hours(1));
  CHECK(!stay_of(signing_request(own, {"Seen"})));
}
