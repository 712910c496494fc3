#include "ops/history/recorded_change.h"

#include <doctest/doctest.h>

#include "lib/base/strings.h"

namespace skerry::history {
namespace {

const Json kRecordedPod = R"({"apiVersion": "v1", "kind": "Pod",
  "metadata": {"name": "till", "namespace": "shop", "labels": {"app": "till"}, "uid": "1"},
  "spec": {"restartPolicy": "Always", "containers": [{"name": "app", "image": "till:1"}]},
  "status": {"phase": "Running", "startTime": "2026-01-01T00:00:00Z"}})"_json;

api::ObjectPtr patched_pod(const char* patch, int revision) {
  Json pod = kRecordedPod;
  pod.merge_patch(Json::parse(patch));
  pod["metadata"]["resourceVersion"] = std::to_string(revision);
  return api::Object::from_json(pod, R"([{"fieldsV1":{"f:password":{}},"manager":"test"}])");
}

// All that the recorder takes from a change.
Json facts_of(const RecordedChange& change) {
  Json facts{{"version", change.version}};
  for (const auto* list : {&change.changes, &change.redacted_changes}) {
    facts["changes"].push_back(list->size());
    for (const FieldChange& field : *list)
      facts["changes"].push_back({field.path, field.from.value_or("none"), field.to.value_or("none")});
  }
  for (const Json* side : {&change.before, &change.after})
    facts["sides"].push_back({side->is_null(), json::find(*side, "apiVersion"), json::find(*side, "kind"),
                              json::find(*side, {"metadata", "annotations"}),
                              json::find(*side, {"metadata", "deletionTimestamp"})});
  if (!change.before.is_null())
    for (const ContainerExit& exit : new_exits(change.before, change.after)) facts["exits"].push_back(exit.terminated);
  return facts;
}

TEST_CASE("recorded change: working on the text gives what parsing gives, for every pair of versions") {
  const char* const patches[] = {
      "{}",
      R"({"status": null})",
      R"({"status": {"phase": "Failed", "startTime": "2026-01-02T00:00:00Z"}})",
      R"({"status": {"containerStatuses": [{"name": "app", "state": {"terminated": {"exitCode": 0}}}]}})",
      R"({"metadata": {"deletionTimestamp": "2026-01-03T00:00:00Z"},
          "status": {"containerStatuses": [{"name": "app", "state": {"terminated": {"exitCode": 1}}}]}})",
      R"({"metadata": {"labels": null, "annotations": {"a\nb": "two\nlines \u00e9"}}, "data": {}})",
      R"({"metadata": {"annotations": {"kubectl.kubernetes.io/last-applied-configuration": "{}"}}})",
      R"({"metadata": {"annotations": {"skerry.io/report-logs": "false"}},
          "status": {"containerStatuses": [{"name": "app", "state": {"terminated": {"message": "a log"}}}]}})",
      R"({"spec": {"containers": [{"name": "app", "env": [{"name": "DB_PASSWORD", "value": "x"}]}]}})",
      R"({"spec": {"containers": [{"name": "app", "args": ["--token", "x", "--port", 80]}]}})",
      R"({"data": {"pin": 87654321, "text": "line\nswordfish"}})",
      R"({"data": {"apiKey": 5}})",
      R"({"data": {"url": "postgres://me:x@db"}})",
      R"({"data": {"copy": {"kind": "Secret", "data": {"a": "Yg=="}}}})",
      R"({"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
          "spec": {"versions": [{"name": "v1", "schema": {}}]}})"};
  Redactor redactor;
  redactor.learn({{"data", {{"a", base64_encode("swordfish")}, {"b", base64_encode("87654321")}}}});
  for (const char* one : patches) {
    CAPTURE(one);
    const auto before = patched_pod(one, 1);
    CHECK(facts_of(recorded_change(nullptr, before.get(), redactor)) ==
          facts_of(recorded_change_of_values(nullptr, before.get(), redactor)));
    CHECK(facts_of(recorded_change(before.get(), nullptr, redactor)) ==
          facts_of(recorded_change_of_values(before.get(), nullptr, redactor)));
    for (const char* other : patches) {
      CAPTURE(other);
      const auto after = patched_pod(other, 2);
      CHECK(facts_of(recorded_change(before.get(), after.get(), redactor)) ==
            facts_of(recorded_change_of_values(before.get(), after.get(), redactor)));
    }
  }
}

TEST_CASE("recorded change: of an ordinary update, only what differs is parsed") {
  const auto change =
      recorded_change(patched_pod("{}", 1).get(), patched_pod(R"({"status": {"phase": "Failed"}})", 2).get(), {});
  CHECK(change.after == R"({"apiVersion": "v1", "kind": "Pod", "metadata": {}, "spec": {"restartPolicy": "Always"},
                            "status": {"phase": "Failed"}})"_json);
}

}  // namespace
}  // namespace skerry::history
