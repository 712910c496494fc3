#include <doctest/doctest.h>

#include "kube/api/catalog.h"
#include "kube/api/decode.h"
#include "kube/api/defaults.h"
#include "kube/api/validation.h"
#include "lib/base/strings.h"

using namespace skerry;
using namespace skerry::api;

namespace {

// What is said of a configuration with one webhook that is as it should be but for `change`, a merge patch.
std::string webhook_fault(const char* change, const char* kind = "Validating") {
  static const Catalog catalog;
  std::string plural = to_lower(kind) + "webhookconfigurations";
  const auto row = catalog.find("admissionregistration.k8s.io", "v1", plural);
  Json webhook = Json::parse(R"({"name":"a.example.com","clientConfig":{"url":"https://a.example.com/x"},
      "rules":[{"operations":["CREATE"],"apiGroups":[""],"apiVersions":["v1"],"resources":["pods"]}],
      "sideEffects":"None","admissionReviewVersions":["v1"]})");
  webhook.merge_patch(Json::parse(change));
  Json object = {{"metadata", {{"name", "c"}}}, {"webhooks", Json::array({webhook})}};
  std::vector<std::string> warnings;
  REQUIRE(decode(*row, object, FieldValidation::kStrict, warnings));
  REQUIRE(set_defaults(*row, object));
  const Status s = validate_create(*row, object);
  if (s) return "";
  const std::string start = std::string(kind) + "WebhookConfiguration.admissionregistration.k8s.io \"c\" is invalid: ";
  CHECK(s.error().message.starts_with(start));
  return s.error().message.substr(start.size());
}

}  // namespace

TEST_CASE("validation: webhook configurations") {
  struct Case {
    const char *change, *fault;
  };
  for (const Case& c : std::initializer_list<Case>{
           {"{}", ""},
           {R"({"name":""})", "webhooks[0].name: Required value"},
           {R"({"name":"example.com"})",
            "webhooks[0].name: Invalid value: \"example.com\": should be a domain with at least three segments "
            "separated "
            "by dots"},
           {R"({"sideEffects":null})",
            "webhooks[0].sideEffects: Required value: must specify one of None, NoneOnDryRun"},
           {R"({"sideEffects":"Some"})",
            "webhooks[0].sideEffects: Unsupported value: \"Some\": supported values: \"None\", \"NoneOnDryRun\""},
           {R"({"timeoutSeconds":31})",
            "webhooks[0].timeoutSeconds: Invalid value: 31: the timeout value must be between 1 and 30 seconds"},
           {R"({"failurePolicy":"Open"})",
            "webhooks[0].failurePolicy: Unsupported value: \"Open\": supported values: \"Fail\", \"Ignore\""},
           {R"({"matchPolicy":"Some"})",
            "webhooks[0].matchPolicy: Unsupported value: \"Some\": supported values: \"Equivalent\", \"Exact\""},
           {R"({"admissionReviewVersions":[]})",
            "webhooks[0].admissionReviewVersions: Required value: must specify one of v1, v1beta1"},
           {R"({"admissionReviewVersions":["v2"]})",
            "webhooks[0].admissionReviewVersions: Invalid value: [\"v2\"]: must include at least one of v1, v1beta1"},
           {R"({"clientConfig":{"url":null}})",
            "webhooks[0].clientConfig: Required value: exactly one of url or service is required"},
           {R"({"rules":[{"operations":["READ"],"apiGroups":[""],"apiVersions":["v1"],"resources":["pods"]}]})",
            "webhooks[0].rules[0].operations[0]: Unsupported value: \"READ\": supported values: \"*\", \"CONNECT\", "
            "\"CREATE\", \"DELETE\", \"UPDATE\""},
       }) {
    CHECK(webhook_fault(c.change) == c.fault);
    CHECK(webhook_fault(c.change, "Mutating") == c.fault);
  }
  CHECK(webhook_fault(R"({"matchConditions":[{"name":"x","expression":"... [] bad expression"}]})")
            .starts_with("webhooks[0].matchConditions[0].expression: Invalid value: "));
  CHECK(webhook_fault(R"({"reinvocationPolicy":"Always"})", "Mutating") ==
        "webhooks[0].reinvocationPolicy: Unsupported value: \"Always\": supported values: \"IfNeeded\", \"Never\"");
}
