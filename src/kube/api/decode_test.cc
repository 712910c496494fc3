#include "kube/api/decode.h"

#include <doctest/doctest.h>

#include "kube/api/catalog.h"
#include "kube/api/field_faults.h"
#include "lib/base/strings.h"

using namespace skerry;
using namespace skerry::api;

namespace {

struct Decoded {
  Json object;
  std::vector<std::string> warnings;
  std::string error;
};

Decoded run(const Gvr& gvr, const char* text, FieldValidation validation = FieldValidation::kWarn) {
  Catalog catalog;
  Decoded d;
  d.object = Json::parse(text);
  Status s = decode(*catalog.find(gvr), d.object, validation, d.warnings);
  if (!s) d.error = s.error().message;
  return d;
}

}  // namespace

TEST_CASE("decode: wrong types are refused in the words of Go's decoder") {
  CHECK(run(kDeployments, R"({"spec":{"replicas":"3"}})").error ==
        "Deployment in version \"v1\" cannot be handled as a Deployment: json: cannot unmarshal string into Go struct "
        "field DeploymentSpec.spec.replicas of type int32");
  CHECK(run(kDeployments, R"({"spec":{"replicas":1.5}})").error ==
        "Deployment in version \"v1\" cannot be handled as a Deployment: json: cannot unmarshal number 1.5 into Go "
        "struct "
        "field DeploymentSpec.spec.replicas of type int32");
  CHECK(run(kPods, R"({"spec":{"containers":[{"image":1}]}})")
            .error.ends_with(
                "json: cannot unmarshal number into Go struct field Container.spec.containers.image of type string"));
  CHECK(run(kPods, R"({"spec":{"containers":{}}})").error.ends_with("of type []v1.Container"));
  CHECK(run(kPods, R"({"metadata":{"labels":{"a":1}}})")
            .error.ends_with(
                "json: cannot unmarshal number into Go struct field ObjectMeta.metadata.labels of type string"));
  CHECK(run(kPods, R"({"spec":{"containers":[{"resources":{"limits":{"cpu":"x"}}}]}})")
            .error.find("quantities must match") != std::string::npos);
  CHECK(!run(kSecrets, R"({"data":{"a":"%%"}})").error.empty());
  CHECK(!run(kPods, R"([])").error.empty());
  CHECK(run(kPods, R"({"kind":"Service"})").error ==
        "Service in version \"v1\" cannot be handled as a Pod: converting (v1.Service) to (core.Pod): unknown "
        "conversion");
  CHECK(run(kPods, R"({"kind":"pod"})").error ==
        "pod in version \"v1\" cannot be handled as a Pod: no kind \"pod\" is registered for version \"v1\"");
  CHECK(!run(kPods, R"({"apiVersion":"v2"})").error.empty());
  CHECK(!run(kPods, R"({"metadata":{"creationTimestamp":"yesterday"}})").error.empty());
}

TEST_CASE("decode: a time must have a year of four digits in UTC") {
  const auto error = [](const std::string& time) {
    return run(kPods, (R"({"status":{"startTime":")" + time + R"("}})").c_str()).error;
  };
  for (const char* time : {"9999-12-31T23:59:59Z", "0000-01-01T00:00:00Z", "0001-01-01T00:00:00+01:00"})
    CHECK(error(time) == "");
  for (const char* time : {"9999-12-31T23:59:59-01:00", "9999-12-31T23:59:60Z", "0000-01-01T00:00:00+01:00"})
    CHECK(error(time).ends_with("is outside the years 0 to 9999 in UTC"));
}

TEST_CASE("decode: unknown fields are dropped with a warning, or refused when strict") {
  auto d = run(kPods, R"({"spec":{"foo":1,"containers":[{"name":"a","bar":{}}]}})");
  CHECK(d.error.empty());
  CHECK(d.warnings ==
        std::vector<std::string>{"unknown field \"spec.containers[0].bar\"", "unknown field \"spec.foo\""});
  CHECK(!d.object["spec"].contains("foo"));
  CHECK(run(kPods, R"({"spec":{"foo":1}})", FieldValidation::kStrict).error ==
        "Pod in version \"v1\" cannot be handled as a Pod: strict decoding error: unknown field \"spec.foo\"");
  CHECK(run(kPods, R"({"spec":{"foo":1}})", FieldValidation::kIgnore).warnings.empty());
  CHECK(run(kConfigMaps, R"({"metadata":{},"Data":{}})").warnings.size() == 1);
}

TEST_CASE("decode: faults are told in the order of the document") {
  const Catalog catalog;
  auto told = [&](const Gvr& gvr, std::string_view text) {
    Json object = Json::parse(text);
    std::vector<std::string> warnings = field_faults(text);  // as a parser notices them
    REQUIRE(decode(*catalog.find(gvr), object, FieldValidation::kWarn, warnings, text));
    return join(warnings, ", ");
  };
  CHECK(told(kDeployments, R"({"spec":{"unknownField":"x","replicas":1,"replicas":0}})") ==
        "unknown field \"spec.unknownField\", duplicate field \"spec.replicas\"");
  CHECK(told(kDeployments, R"({"spec":{"replicas":1,"replicas":0,"replicas":2,"unknownField":"x"}})") ==
        "duplicate field \"spec.replicas\", unknown field \"spec.unknownField\"");
  // Nobody looks into what is unknown.
  CHECK(told(kPods, R"({"z":{"a":1,"a":2},"spec":{"containers":[{"name":"a"},{"y":[{}],"b":1,"y":2}],"a":0},"z":1})") ==
        "unknown field \"z\", unknown field \"spec.containers[1].y\", unknown field \"spec.containers[1].b\", "
        "unknown field \"spec.a\"");
  Json object = Json::parse(R"({"b":1,"a":1})");
  std::vector<std::string> none;
  CHECK(decode(*catalog.find(kPods), object, FieldValidation::kStrict, none, R"({"b":1,"a":1})").error().message ==
        "Pod in version \"v1\" cannot be handled as a Pod: strict decoding error: unknown field \"b\", unknown field "
        "\"a\"");
}

TEST_CASE("decode: the result has the form of Kubernetes' encoder") {
  auto d = run(kDeployments,
               R"({"metadata":{"name":"a","labels":{},"annotations":null},"spec":{"replicas":3.0,"paused":false,
    "template":{"spec":{"hostNetwork":false,"containers":[{"name":"c","resources":{"requests":{"cpu":0.5,"memory":"1024Mi"}}}]}}}})");
  CHECK(d.error.empty());
  CHECK(
      json::dump(d.object) ==
      R"({"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"a"},"spec":{"replicas":3,"strategy":{},)"
      R"("template":{"metadata":{},"spec":{"containers":[{"name":"c","resources":{"requests":{"cpu":"500m","memory":"1Gi"}}}]}}},"status":{}})");
  auto pod = run(
      kPods,
      R"({"metadata":{"creationTimestamp":"2020-01-01T02:00:00.5+02:00"},"spec":{"containers":[{"env":[{"name":"a","value":""}]}]}})");
  CHECK(pod.object["metadata"]["creationTimestamp"] == "2020-01-01T00:00:00Z");
  CHECK(json::dump(pod.object["spec"]["containers"]) == R"([{"env":[{"name":"a"}],"name":"","resources":{}}])");
  CHECK(json::dump(run(kServices, "{}").object["status"]) == R"({"loadBalancer":{}})");
}
