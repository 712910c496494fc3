// What test/e2e/api/validation cannot show of workloads and devices: fields that its Kubernetes does not have yet, and
// objects of earlier releases.
#include <doctest/doctest.h>

#include "kube/api/catalog.h"
#include "kube/api/decode.h"
#include "kube/api/defaults.h"
#include "kube/api/field_errors.h"
#include "lib/base/strings.h"

using namespace skerry;
using namespace skerry::api;

namespace {

// The fields at fault, without `above`. `old`: as it is stored, without defaults.
std::string fields_at_fault(const Gvr& gvr, Json object, std::string_view above, const Json* old = nullptr) {
  static const Catalog catalog;
  const auto row = catalog.find(gvr);
  std::vector<std::string> fields;
  REQUIRE(decode(*row, object, FieldValidation::kStrict, fields));
  REQUIRE(set_defaults(*row, object));
  FieldErrors errors;
  row->check(errors, object, old);
  for (const ErrorCause& c : errors.causes())
    fields.push_back(c.field.substr(c.field.starts_with(above) ? above.size() : 0));
  return join(fields, " ");
}

std::string faults_of_device(const std::string& more, std::string_view above = "spec.devices[0].") {
  return fields_at_fault({"resource.k8s.io", "v1", "resourceslices"},
                         Json::parse(R"({"spec":{"driver":"d","allNodes":true,
    "pool":{"name":"p","resourceSliceCount":1},"devices":[{"name":"d",)" +
                                     more + "}]}}"),
                         above);
}

}  // namespace

TEST_CASE("validation: taints, counters and conditions of devices") {
  CHECK(faults_of_device(R"("taints":[{"key":"a","effect":"None"},{"key":"a b"}])") ==
        "taints[1].key taints[1].effect");
  CHECK(faults_of_device(R"("consumesCounters":[{"counterSet":"a","counters":{"b":{"value":"1"}}}])") == "");
  CHECK(faults_of_device(R"("consumesCounters":[{"counterSet":"a"}])") == "consumesCounters[0].counters");
  CHECK(faults_of_device(R"("consumesCounters":[{},{},{}])") == "consumesCounters");
  CHECK(faults_of_device(R"("bindingConditions":["a"])") == "bindingFailureConditions");
  CHECK(faults_of_device(R"("bindingConditions":["a"],"bindingFailureConditions":["b","a"])") ==
        "bindingFailureConditions[1]");
  CHECK(faults_of_device(R"("allNodes":true)") == "spec.devices[0]");
}

TEST_CASE("validation: how much of a shared device may be asked for") {
  for (auto [policy, faults] : std::initializer_list<std::pair<std::string, std::string>>{
           {R"("default":"2","validValues":["2","4"])", ""},
           {R"("validValues":["2"])", "default"},
           {R"("default":"3","validValues":["9","2"])", "validValues[0] validValues[1] validValues"},
           {R"("default":"4","validRange":{"min":"2","max":"8","step":"2"})", ""},
           {R"("default":"3","validRange":{"min":"2","step":"2"})", "validRange.step"},
           {R"("default":"2","validRange":{"min":"2","step":"0"})", "validRange.step"},
           {R"("default":"1","validRange":{"min":"2","max":"9"})", "validRange.max validRange.min"}})
    CHECK(faults_of_device(
              R"("allowMultipleAllocations":true,"capacity":{"c":{"value":"8","requestPolicy":{)" + policy + "}}}",
              "spec.devices[0].capacity[c].requestPolicy.") == faults);
}

TEST_CASE("validation: a claim of devices that an earlier release took, without defaults, can still be written") {
  const Gvr claims{"resource.k8s.io", "v1", "resourceclaims"};
  const Json claim = Json::parse(R"({"spec":{"devices":{"requests":[{"name":"r","exactly":{"deviceClassName":"c",
    "tolerations":[{"key":"a"},{"operator":"Exists","value":"v"}]}}]}}})");
  CHECK(fields_at_fault(claims, claim, "spec.devices.requests[0].exactly.") == "tolerations[1].value");
  CHECK(fields_at_fault(claims, claim, "", &claim) == "");
}

TEST_CASE("validation: a ReplicaSet that an earlier release took can still be scaled") {
  const Json old = Json::parse(R"({"spec":{"selector":{"matchLabels":{"a":"b"}},"template":{
    "metadata":{"labels":{"a":"b"}},"spec":{"activeDeadlineSeconds":1,"containers":[{"name":"c","image":"i"}]}}}})");
  CHECK(fields_at_fault(kReplicaSets, old, "spec.template.spec.") == "activeDeadlineSeconds");
  Json scaled = old;
  scaled["spec"]["replicas"] = 0;
  CHECK(fields_at_fault(kReplicaSets, scaled, "", &old) == "");
  scaled["spec"]["replicas"] = -1;
  CHECK(fields_at_fault(kReplicaSets, scaled, "", &old) == "spec.replicas");
}
