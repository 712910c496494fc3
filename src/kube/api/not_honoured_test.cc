#include "kube/api/not_honoured.h"

#include <doctest/doctest.h>

#include "kube/api/catalog.h"
#include "kube/api/validation.h"
#include "lib/json/yaml.h"

using namespace skerry;

TEST_CASE("warnings: fields that are kept but not honoured are named with their path") {
  struct {
    const char *spec, *want;
  } rows[] = {
      {"{}", ""},
      {"{hostUsers: true, volumes: [{name: a, emptyDir: {medium: Memory}}, {name: b, configMap: {name: c}}], "
       "containers: [{securityContext: {appArmorProfile: {type: Unconfined}}}]}",
       ""},
      {"{volumes: [{name: a, emptyDir: {}}, {name: b, fc: {lun: 1}}]}",
       "spec.volumes[1].fc: volumes of this kind are not honoured yet"},
      {"{volumes: [{name: b, projected: {sources: [{secret: {name: x}}, {clusterTrustBundle: {path: x}}]}}]}", ""},
      {"{initContainers: [{env: [{name: A, valueFrom: {fileKeyRef: {key: k}}}]}]}", ""},
      {"{initContainers: [{securityContext: {windowsOptions: {a: b}}}]}",
       "spec.initContainers[0].securityContext.windowsOptions: Windows options are not honoured yet"},
  };
  for (auto& r : rows) {
    CAPTURE(r.spec);
    auto got = api::not_honoured_in_pod(*json::parse_yaml(r.spec), "spec");
    CHECK(got.size() == (*r.want ? 1 : 0));
    if (!got.empty()) CHECK(got[0] == r.want);
  }
}

TEST_CASE("warnings: an ExternalName that is an address does not resolve") {
  const api::Catalog catalog;
  const auto count = [&](const std::string& name) {
    const Json service = *json::parse_yaml("{spec: {type: ExternalName, externalName: " + name + "}}");
    return api::not_honoured(*catalog.find({"", "v1", "services"}), service).size();
  };
  CHECK(count("192.0.2.1") == 1);
  CHECK(count("db.example") == 0);
}

TEST_CASE("warnings: a template's are found through its Deployment or CronJob") {
  api::Catalog catalog;
  auto deployments = catalog.find({"apps", "v1", "deployments"});
  auto warnings = api::not_honoured(
      *deployments, *json::parse_yaml("{spec: {template: {spec: {securityContext: {windowsOptions: {a: b}}}}}}"));
  REQUIRE(warnings.size() == 1);
  CHECK(warnings[0] == "spec.template.spec.securityContext.windowsOptions: Windows options are not honoured yet");
  const Json nightly = *json::parse_yaml(
      "{spec: {jobTemplate: {spec: {template: {spec: {securityContext: {windowsOptions: {a: b}}}}}}}}");
  CHECK(api::not_honoured(*catalog.find({"batch", "v1", "cronjobs"}), nightly) ==
        std::vector{"spec.jobTemplate." + warnings[0]});
}
