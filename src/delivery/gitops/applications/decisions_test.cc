#include <doctest/doctest.h>

#include "delivery/gitops/applications/difference.h"
#include "delivery/gitops/applications/prune.h"
#include "delivery/gitops/applications/record.h"
#include "lib/json/yaml.h"

namespace skerry::gitops {
namespace {

Json flow_map(const std::string& members) { return *json::parse_yaml("{" + members + "}"); }

Json annotated(const std::string& kind, const std::string& name, const std::string& annotations = "") {
  return flow_map("apiVersion: v1, kind: " + kind + ", metadata: {name: " + name + ", annotations: {" + annotations +
                  "}}");
}

std::string steps_as_text(const Release& release, const std::string& occasion) {
  std::string out;
  for (const ReleaseStep& step : steps_of(release, occasion)) {
    out += step.kind == ReleaseStep::kWave ? "(" : step.kind == ReleaseStep::kHook ? "run(" : "clear(";
    for (const Release::Item* item : step.items) out += item->id.name;
    out += ") ";
  }
  return out;
}

TEST_CASE("health: each kind by its own status") {
  const struct {
    std::string version, kind, status, health;
    std::string spec = "replicas: 2";
  } cases[] = {
      {"v1", "ConfigMap", "", "Healthy"},
      {"apps/v1", "Deployment", "observedGeneration: 2, replicas: 2, updatedReplicas: 2, availableReplicas: 2",
       "Healthy"},
      {"apps/v1", "Deployment", "observedGeneration: 1, replicas: 2, updatedReplicas: 2, availableReplicas: 2",
       "Progressing"},
      {"apps/v1", "Deployment", "observedGeneration: 2, replicas: 3, updatedReplicas: 2, availableReplicas: 2",
       "Progressing"},
      {"apps/v1", "Deployment",
       "observedGeneration: 2, conditions: [{type: Progressing, reason: ProgressDeadlineExceeded}]", "Degraded"},
      {"apps/v1", "Deployment", "observedGeneration: 2", "Paused", "paused: true"},
      {"apps/v1", "StatefulSet", "observedGeneration: 2, readyReplicas: 2, updatedReplicas: 1", "Progressing"},
      {"apps/v1", "StatefulSet", "observedGeneration: 2, readyReplicas: 2, updatedReplicas: 1", "Healthy",
       "replicas: 2, updateStrategy: {rollingUpdate: {partition: 1}}"},
      {"apps/v1", "DaemonSet", "", "Progressing"},
      {"apps/v1", "DaemonSet", "observedGeneration: 2, desiredNumberScheduled: 1, updatedNumberScheduled: 1",
       "Progressing"},
      {"batch/v1", "Job", "active: 1", "Progressing"},
      {"batch/v1", "Job", "conditions: [{type: Failed, status: 'True'}]", "Degraded"},
      {"v1", "Pod", "containerStatuses: [{state: {waiting: {reason: ErrImagePull}}}]", "Degraded"},
      {"v1", "PersistentVolumeClaim", "phase: Pending", "Healthy"},
      {"v1", "PersistentVolumeClaim", "phase: Lost", "Degraded"},
      {"argoproj.io/v1alpha1", "Rollout", "observedGeneration: '1', phase: Healthy", "Progressing"},
      {"argoproj.io/v1alpha1", "Rollout", "observedGeneration: '2', phase: Paused", "Paused"},
      {"argoproj.io/v1alpha1", "Rollout", "observedGeneration: '2', phase: Degraded", "Degraded"},
      {"skerry.io/v1", "Application", "observedGeneration: 2, phase: RolledBack, health: Healthy", "Degraded"},
      {"skerry.io/v1", "UpgradePlan", "observedGeneration: 1, state: Complete", "Progressing"},
      {"skerry.io/v1", "UpgradePlan", "observedGeneration: 2, state: Waiting", "Progressing"},
      {"skerry.io/v1", "UpgradePlan", "observedGeneration: 2, state: Stopped", "Degraded"},
      {"skerry.io/v1", "UpgradePlan", "observedGeneration: 2, state: Complete", "Healthy"},
      {"example.com/v1", "Deployment", "", "Healthy"},
      {"example.com/v1", "Widget", "conditions: [{type: Ready, status: 'False'}]", "Progressing"},
  };
  for (const auto& c : cases) {
    const std::string text = "apiVersion: " + c.version + ", kind: " + c.kind + ", metadata: {generation: 2}, spec: {" +
                             c.spec + "}, status: {" + c.status + "}";
    CHECK_MESSAGE(health_of(flow_map(text)).name() == c.health, text);
  }
  const Json running = flow_map("apiVersion: v1, kind: Pod, status: {conditions: [{type: Ready, status: 'True'}]}");
  CHECK(health_of(running).state == Health::kHealthy);
  CHECK(health_of_hook(running).state == Health::kProgressing);
}

TEST_CASE("prune: the limit, and what is kept") {
  const struct {
    Json limit;
    size_t vanishing, before, after;
    bool allowed;
  } cases[] = {{nullptr, 5, 10, 5, true}, {nullptr, 6, 10, 40, false}, {"50%", 3, 4, 1, true},
               {"50%", 1, 1, 0, false},   {"100%", 9, 9, 0, true},     {"0%", 1, 9, 8, false},
               {2, 2, 2, 0, true},        {2, 3, 99, 96, false},       {0, 0, 0, 0, true}};
  for (const auto& c : cases)
    CHECK_MESSAGE(within_prune_limit(c.limit, c.vanishing, c.before, c.after) == c.allowed, (&c - cases));
  CHECK(!is_kept(annotated("ConfigMap", "a")));
  CHECK(is_kept(annotated("ConfigMap", "a", "argocd.argoproj.io/sync-options: 'Validate=false, Prune=false'")));
  CHECK(is_kept(annotated("PersistentVolumeClaim", "a")));
  CHECK(!is_kept(annotated("Namespace", "a", "skerry.io/prune: 'true'")));
}

TEST_CASE("release: foundations, hooks by weight, waves; the same when read again") {
  const Release made = *Release::of({annotated("Pod", "a"), annotated("Secret", "b"),
                                     annotated("Pod", "c", "argocd.argoproj.io/sync-wave: '-1'"),
                                     annotated("Namespace", "d", "skerry.io/wave: '7'"),
                                     annotated("Pod", "e", "helm.sh/hook: 'pre-install, post-delete'"),
                                     annotated("Pod", "f", "helm.sh/hook: pre-install, helm.sh/hook-weight: '-5'"),
                                     annotated("Pod", "g", "argocd.argoproj.io/hook: PostSync"),
                                     annotated("Pod", "h", "argocd.argoproj.io/hook: Sync, skerry.io/wave: '-1'"),
                                     annotated("Pod", "i", "argocd.argoproj.io/hook: Skip")});
  const Release release = *Release::decode(made.encode());
  CHECK(steps_as_text(release, "install") == "(d) run(f) run(e) clear(fe) (c) run(h) (ba) clear(h) run(g) clear(g) ");
  CHECK(steps_as_text(release, "rollback") == "(d) (c) (ba) ");
  CHECK(steps_as_text(release, "delete") == "() run(e) clear(e) ");
  CHECK(!Release::of({annotated("Pod", "a", "skerry.io/wave: first")}));
}

TEST_CASE("release: a BackupSchedule and the StorageClasses come before hooks and all waves") {
  const Release release =
      *Release::of({annotated("PersistentVolumeClaim", "a", "skerry.io/wave: '-1'"), annotated("Namespace", "b"),
                    annotated("Pod", "c", "helm.sh/hook: pre-install"), annotated("Pod", "d"),
                    flow_map("apiVersion: skerry.io/v1, kind: BackupSchedule, metadata: {name: e}"),
                    flow_map("apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: f}")});
  CHECK(steps_as_text(release, "install") == "(b) (fe) run(c) clear(c) (a) (d) ");
}

TEST_CASE("record: a new run forgets no object, and only what it makes is on trial") {
  Record record;
  record.begin("1", *Release::of({annotated("Pod", "old")}), "install", {});
  const Json made = annotated("Pod", "made");
  record.begin("2", *Release::of({annotated("Pod", "adopted"), made}), "upgrade",
               {.missing = {ObjectId::of(made).key()}});
  Json status;
  record.to_status(status);
  record = Record::from_status(status);
  std::string names;
  for (const Record::Entry& entry : record.objects) names += entry.id.name + (entry.on_trial ? "? " : " ");
  CHECK(names == "adopted made? old ");
  CHECK(record.before == 1);
}

Release release_of_pods(const std::string& prefix, int count) {
  std::vector<Json> objects;
  objects.reserve(count);
  for (int i = 0; i < count; ++i) objects.push_back(annotated("Pod", prefix + std::to_string(i)));
  return *Release::of(std::move(objects));
}

TEST_CASE("record: a hold outlasts later runs, a rollback and a restart, and ends with a limit that allows it") {
  const Release shop = release_of_pods("shop", 10), office = release_of_pods("office", 10);
  const std::set<std::string> keys = object_keys(shop);
  Record record;
  record.begin("1", shop, "install", {});
  record.begin("2", office, "upgrade", {});
  CHECK(!record.allows_removal(keys, 10, "50%"));
  const std::string token = record.prune_token(keys);
  record.begin("3", shop, "upgrade", {});
  record.begin("2", office, "rollback", {});
  Json status;
  record.to_status(status);
  record = Record::from_status(status);
  record.begin("4", release_of_pods("office", 40), "upgrade", {});
  CHECK(record.prune_token(keys) == token);
  CHECK(record.prune_token({*keys.begin()}) != token);
  for (const Json& limit : {Json("50%"), Json("99%"), Json(9)}) CHECK(!record.allows_removal(keys, 40, limit));
  CHECK(!record.allows_removal({*keys.begin()}, 40, "50%"));
  for (const Json& limit : {Json("100%"), Json(10)}) CHECK(record.allows_removal(keys, 40, limit));
}

TEST_CASE("record: replacements do not count for pruneLimit when a second run begins before pruning") {
  const Release shop = release_of_pods("shop", 10);
  Record record;
  record.begin("1", shop, "install", {});
  for (const char* id : {"2", "3"}) record.begin(id, release_of_pods("office", 10), "upgrade", {});
  CHECK(!record.allows_removal(object_keys(shop), 10, "50%"));
}

TEST_CASE("record: objects whose removal was deferred do not count for pruneLimit when they come back") {
  const Release shop = release_of_pods("shop", 10), office = release_of_pods("office", 10);
  Record record;
  record.begin("1", shop, "install", {});
  record.begin("2", office, "upgrade", {});
  REQUIRE(!record.allows_removal(object_keys(shop), 10, "50%"));
  record.begin("1", shop, "upgrade", {});
  for (Record::Entry& entry : record.objects)
    if (object_keys(shop).contains(entry.id.key())) entry.leaving = entry.held = false;  // as after a healthy run
  record.begin("2", office, "upgrade", {});
  CHECK(!record.allows_removal(object_keys(shop), 10, "50%"));
}

TEST_CASE("difference: fields by pointer, and no secret's value") {
  Json live = flow_map("kind: ConfigMap, data: {a/b: one, c: two}, status: 1"),
       wanted = flow_map("kind: ConfigMap, data: {a/b: uno}");
  CHECK(json::dump(differing_fields(live, wanted, false)) ==
        R"([{"live":"\"one\"","path":"/data/a~1b","wanted":"\"uno\""},{"live":"\"two\"","path":"/data/c"}])");
  const std::string hidden =
      R"-([{"live":"(hidden)","path":"/data/a~1b","wanted":"(hidden)"},{"live":"(hidden)","path":"/data/c"}])-";
  CHECK(json::dump(differing_fields(live, wanted, true)) == hidden);
  live["kind"] = wanted["kind"] = "Secret";
  CHECK(json::dump(differing_fields(live, wanted, false)) == hidden);
}

TEST_CASE("difference: ignored fields are as they are found") {
  Json wanted = flow_map("kind: A, a: 1, b: 1, c: 1, list: [{k: 1}, {k: 1}]");
  leave_to_others(wanted, flow_map("a: 2, c: 2, d: 2, list: [{k: 2}]"),
                  flow_map("rules: [{paths: [/a, /b, /d, '/list/*/k', /c/x]}, {kind: B, paths: [/c]}]")["rules"]);
  CHECK(json::dump(wanted) == R"({"a":2,"c":1,"kind":"A","list":[{"k":2},{"k":1}]})");
}

TEST_CASE("difference: an ignored field stays with its item when the list changes") {
  const auto result = [](const char* wanted_items, const char* live_items, const char* path) {
    Json wanted = flow_map(std::string("kind: A, list: ") + wanted_items);
    leave_to_others(wanted, flow_map(std::string("list: ") + live_items),
                    flow_map(std::string("rules: [{paths: ['") + path + "']}]")["rules"]);
    return wanted["list"];
  };
  const auto list = [](const char* items) { return flow_map(std::string("list: ") + items)["list"]; };
  CHECK(result("[{name: app, k: 1}]", "[{name: proxy, k: 2}, {name: app, k: 3}]", "/list/*/k") ==
        list("[{name: app, k: 3}]"));
  CHECK(result("[{name: new, k: 1}, {name: app, k: 2}]", "[{name: app, k: 3}]", "/list/*/k") ==
        list("[{name: new, k: 1}, {name: app, k: 3}]"));
  CHECK(result("[{name: new, k: 1}, {name: app, k: 2}]", "[{name: app, k: 3}]", "/list/0/k") ==
        list("[{name: new, k: 1}, {name: app, k: 2}]"));
  CHECK(result("[{name: v, mountPath: b, k: 1}]", "[{name: v, mountPath: a, k: 2}, {name: v, mountPath: b, k: 3}]",
               "/list/*/k") == list("[{name: v, mountPath: b, k: 3}]"));
  CHECK(result("[{name: a}]", "[{name: b}]", "/list/0/name") == list("[{name: b}]"));
}

}  // namespace
}  // namespace skerry::gitops
