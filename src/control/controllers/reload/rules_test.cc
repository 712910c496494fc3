#include "control/controllers/reload/rules.h"

#include <doctest/doctest.h>

#include "kube/api/reload_state.h"
#include "lib/json/yaml.h"

namespace skerry::controllers {
namespace {

Json reloaded_workload(const std::string& annotations, const std::string& template_annotations = "{}") {
  return *json::parse_yaml("{metadata: {uid: w, annotations: " + annotations +
                           "}, spec: {template: {metadata: {annotations: " + template_annotations + R"(}, spec: {
    initContainers: [{envFrom: [{secretRef: {name: init}}]}],
    containers: [{env: [{valueFrom: {configMapKeyRef: {name: env}}}]}],
    volumes: [{secret: {secretName: tls}}, {projected: {sources: [{configMap: {name: files}}]}}]}}}})");
}

api::ObjectPtr config_object(const std::string& name, const std::string& value = "1",
                             const std::string& metadata = "uid: u") {
  return api::Object::from_json(*json::parse_yaml("{kind: Secret, metadata: {name: " + name + ", " + metadata +
                                                  "}, data: {k: '" + value + "'}}"));
}

std::string selected_by(const Json& workload) {
  const std::vector maps{config_object("env", "1", "annotations: {reloader.stakater.com/match: 'true'}"),
                         config_object("files"), config_object("other-1"),
                         config_object("other-2", "1", "annotations: {reloader.stakater.com/ignore: 'true'}")};
  const auto plan = plan_reload(ReloadRules(workload), "w", api::reload::state_of(workload), maps,
                                {config_object("init"), config_object("tls"), config_object("env")});
  std::string keys;
  for (const auto& entry : json::object_or_empty(plan->state).items())
    if (entry.key() != "uid") keys += entry.key() + " ";
  return keys;
}

TEST_CASE("reload: the annotations select as Reloader's do") {
  const std::pair<std::string, std::string> cases[] = {
      {"{}", ""},
      {"{reloader.stakater.com/auto: 'true'}", "configmap/env configmap/files secret/init secret/tls "},
      {"{reloader.stakater.com/auto: 'false', secret.reloader.stakater.com/auto: 'True'}", "secret/init secret/tls "},
      {"{reloader.stakater.com/search: 'true'}", "configmap/env "},
      {"{configmap.reloader.stakater.com/reload: 'file, other-.*'}", "configmap/other-1 "},
      {"{secret.reloader.stakater.com/reload: 'env,tls', secrets.exclude.reloader.stakater.com/reload: ' tls'}",
       "secret/env "},
  };
  for (const auto& one : cases) CHECK_MESSAGE(selected_by(reloaded_workload(one.first)) == one.second, one.first);
  const std::string all = "{configmap.reloader.stakater.com/auto: 'true'}";
  CHECK(selected_by(reloaded_workload("{}", all)) == "configmap/env configmap/files ");
  CHECK(selected_by(reloaded_workload("{reloader.stakater.com/auto: 'false'}", all)).empty());
}

TEST_CASE("reload: a bad annotation is named, and the others still work") {
  const Json workload = reloaded_workload(
      "{configmap.reloader.stakater.com/reload: '(,files', deployment.reloader.stakater.com/pause-period: '5'}");
  const ReloadRules rules(workload);
  REQUIRE(rules.problems().size() == 2);
  CHECK(rules.problems()[0].starts_with("configmap.reloader.stakater.com/reload: "));
  CHECK(rules.problems()[1].starts_with("deployment.reloader.stakater.com/pause-period: "));
  CHECK(selected_by(workload) == "configmap/files ");
}

TEST_CASE("reload: only changed data is a change, also across a deletion") {
  Json workload = reloaded_workload("{reloader.stakater.com/auto: 'true'}");
  const auto changes_with = [&](const std::vector<api::ObjectPtr>& maps) {
    const ReloadPlan plan = *plan_reload(ReloadRules(workload), "w", api::reload::state_of(workload), maps, {});
    workload["metadata"]["annotations"][api::reload::kState] = json::dump(plan.state);
    return plan.changed.size();
  };
  CHECK(changes_with({config_object("env")}) == 0);
  CHECK(changes_with({config_object("env", "1", "uid: u, labels: {a: b}"), config_object("files")}) == 0);
  CHECK(changes_with({config_object("env", "2"), config_object("files", "2")}) == 2);
  CHECK(changes_with({}) == 0);
  CHECK(changes_with({config_object("env", "2"), config_object("files", "3")}) == 1);
  workload["metadata"]["uid"] = "restored";
  CHECK(changes_with({config_object("env", "4")}) == 0);
}

TEST_CASE("reload: the digest of a Secret cannot be computed from its data alone") {
  const Json workload = reloaded_workload("{reloader.stakater.com/auto: 'true'}");
  const auto state_with = [&](const char* uid) {
    return plan_reload(ReloadRules(workload), "w", api::reload::state_of(workload), {},
                       {config_object("tls", "1", uid)})
        ->state;
  };
  CHECK(state_with("uid: a") != state_with("uid: b"));
}

}  // namespace
}  // namespace skerry::controllers
