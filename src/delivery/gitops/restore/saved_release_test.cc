#include "delivery/gitops/restore/saved_release.h"

#include <doctest/doctest.h>

#include "delivery/gitops/restore/generated_values.h"
#include "delivery/gitops/restore/install_hooks.h"
#include "delivery/gitops/restore/release_backup.h"
#include "delivery/gitops/restore/removed_applications.h"
#include "delivery/gitops/restore/restored_release.h"
#include "lib/json/yaml.h"

namespace skerry::gitops {
namespace {

Release release_to_restore(const std::string& object) {
  return Release::of({json::parse_yaml(object).value()}).value();
}

Release::Item job_to_restore(const std::string& name, const std::string& spec) {
  return release_to_restore("{apiVersion: batch/v1, kind: Job, metadata: {name: " + name +
                            ", namespace: shop}, spec: " + spec + "}")
      .items[0];
}

TEST_CASE("restore: a backup without release records is upgraded, and repeats no Job that may have run") {
  const Json contents = json::parse_yaml(R"(objects:
- {apiVersion: v1, kind: Secret, metadata: {name: a, annotations: {skerry.io/application: kube-system/db}}}
- {apiVersion: v1, kind: Service, metadata: {name: a, annotations: {skerry.io/application: kube-system/stateless}}}
- apiVersion: batch/v1
  kind: Job
  metadata: {name: done, namespace: shop, annotations: {skerry.io/application: kube-system/db}}
  status: {conditions: [{type: Complete, status: "True"}]}
)")
                            .value();
  const auto releases = releases_in_backup(contents);
  REQUIRE(releases.size() == 1);
  const FormerSite former = FormerSite::from_json(FormerSite::in_backup("shop", contents).to_json());
  CHECK(former.unrecorded.contains("shop"));
  CHECK(former.applications.contains("kube-system/db"));
  const SavedRelease& saved = releases.at("kube-system/db");
  CHECK(saved.has_lost_seed);
  CHECK(!saved.is_continued_by(Release(), "inputs"));
  CHECK(saved.has_completed(job_to_restore("done", "{}")));
  CHECK(saved.has_completed(job_to_restore("deleted", "{ttlSecondsAfterFinished: 5}")));
  CHECK(!saved.has_completed(job_to_restore("new", "{}")));
  CHECK(is_release_state(contents["objects"][0], contents));
  CHECK((SavedRelease::from_json(saved.to_json()) == saved));

  Json recent = contents;
  recent["releases"] = Json::object();
  CHECK(releases_in_backup(recent).empty());
  CHECK(!is_release_state(contents["objects"][0], recent));
}

TEST_CASE("restore: a completed Job runs again only with another pod template") {
  const Release::Item job = job_to_restore("a", "{template: {spec: {hostname: a}}}");
  const SavedRelease saved{.jobs = {{job.id.key(), job_template_digest(job)}}, .lists_all_jobs = true};
  CHECK(saved.has_completed(job_to_restore("a", "{backoffLimit: 1, template: {spec: {hostname: a}}}")));
  CHECK(!saved.has_completed(job_to_restore("a", "{template: {spec: {hostname: b}}}")));
  CHECK(!saved.has_completed(job_to_restore("b", "{ttlSecondsAfterFinished: 5}")));
}

TEST_CASE("restore: upgrade hooks run if the namespaces have different versions, or a webhook lacks its CA") {
  SavedRelease saved{.inputs = "2", .objects = "2"};
  CHECK(saved.is_continued_by(Release(), "2"));
  CHECK(!saved.is_continued_by(
      release_to_restore("{kind: MutatingWebhookConfiguration, metadata: {name: a}, webhooks: [{name: a}]}"), "2"));
  saved.merge({.inputs = "1", .objects = "1"});
  CHECK(!saved.is_continued_by(Release(), "2"));
}

TEST_CASE("restore: the selection of hooks also holds for a hook with annotations of both Helm and Argo CD") {
  Release release = release_to_restore(
      "{apiVersion: batch/v1, kind: Job, metadata: {name: a, namespace: shop, annotations: {helm.sh/hook: pre-install, "
      "argocd.argoproj.io/hook: PreSync}}}");
  const ToolRules& rules = rules_named("HelmRelease");
  release.interpret(rules);
  CHECK(!has_moment(release.items[0], "pre-upgrade"));
  select_install_hooks(release, {release.items[0].id}, rules);
  release.provenance["restored"] = "mark";
  Release stored = Release::decode(release.encode()).value();
  stored.interpret(rules);
  CHECK(has_moment(stored.items[0], "pre-upgrade"));
}

TEST_CASE("restore: without the seed, generated values come from the restored Secret and the rest from the chart") {
  const auto secret = [](const std::string& password, const std::string& host, const std::string& more) {
    return release_to_restore(
        "{apiVersion: v1, kind: Secret, metadata: {name: db}, stringData: {password: " + password + ", host: " + host +
        ", url: 'db://" + password + "@" + host + "'" + more + "}}");
  };
  const Release::Item live = secret("restored", "old", "").items[0];
  Release release = secret("first", "new", ", added: one");
  keep_generated_values(release, secret("second", "new", ", added: two"), {{live.id.key(), live.object()}});
  CHECK(release.items[0].text == secret("restored", "new", ", added: one").items[0].text);
}

TEST_CASE("restore: a release without a record is new only if it has a workload and its hooks mount no claim") {
  struct Case {
    std::string hook, spec;
    bool has_workload, is_in_doubt;
  };
  const std::string mounts = "{template: {spec: {volumes: [{persistentVolumeClaim: {claimName: data}}]}}}";
  const std::vector<Case> cases = {{"post-install", "{}", false, true},
                                   {"post-install", "{}", true, false},
                                   {"post-install", mounts, true, true},
                                   {"pre-upgrade", mounts, false, false},
                                   {"", "{ttlSecondsAfterFinished: 0}", false, true},
                                   {"", "{}", false, false}};
  const Release workload =
      release_to_restore("{apiVersion: apps/v1, kind: Deployment, metadata: {name: a, namespace: shop}}");
  for (const Case& one : cases) {
    Release release = one.has_workload ? workload : Release();
    release.items.push_back(job_to_restore("a, annotations: {helm.sh/hook: '" + one.hook + "'}", one.spec));
    CAPTURE(release.encode());
    CHECK(possibly_repeated(release, "a/a", {.unrecorded = {"shop"}}).empty() != one.is_in_doubt);
    CHECK(possibly_repeated(release, "a/a", {.unrecorded = {"other"}}).empty() == (one.hook == "pre-upgrade"));
  }
}

TEST_CASE("restore: an Application is new unless the former site had its name, or hooks in the same namespace") {
  struct Case {
    std::string annotations, former, ran_in;
    bool is_in_doubt;
  };
  const std::vector<Case> cases = {{"helm.sh/hook: pre-install", "a/same", "other", true},
                                   {"helm.sh/hook: pre-install", "a/renamed", "shop", true},
                                   {"helm.sh/hook: pre-install", "a/unrelated", "other", false},
                                   {"helm.sh/hook: 'pre-install,pre-upgrade'", "a/same", "shop", false},
                                   {"helm.sh/hook: pre-upgrade", "a/same", "shop", false},
                                   {"", "a/same", "shop", true},
                                   {"skerry.io/install-hooks: run", "a/same", "shop", false}};
  for (const Case& one : cases) {
    CAPTURE(one.annotations);
    CAPTURE(one.former);
    const Release release{.items = {job_to_restore("a, annotations: {" + one.annotations + "}", "{}")}};
    FormerSite former;
    former.applications[one.former].insert(one.ran_in);
    CHECK(possibly_repeated(release, "a/same", FormerSite::from_json(former.to_json())).empty() != one.is_in_doubt);
  }
}

TEST_CASE("restore: a rollback installs a removed Application unasked only if it had not been installed") {
  using enum WayToReturn;
  // The flags are: recorded, installed, delete hooks, defines claims, has its own claim, has another claim.
  const std::map<std::string, WayToReturn> cases = {{"000001", kInstall},  {"000110", kAsk}, {"100110", kInstall},
                                                    {"110000", kContinue}, {"111000", kAsk}, {"111001", kContinue},
                                                    {"111110", kContinue}, {"110100", kAsk}, {"110101", kAsk}};
  for (const auto& one : cases) {
    const auto is = [&](size_t flag) { return one.first[flag] == '1'; };
    CAPTURE(one.first);
    CHECK((way_to_return({is(0), is(1), is(2), is(3), is(4), is(5)}) == one.second));
  }
  CHECK((way_to_return({.has_taken_commit = true}) == kAsk));
}

TEST_CASE("restore: a release waits an hour for its Application") {
  RestoredRelease restored;
  CHECK(!restored.is_overdue(restored.restored_at + seconds(3599)));
  CHECK(restored.is_overdue(restored.restored_at + seconds(3601)));
  restored.adopter = "uid";
  CHECK(!restored.is_overdue(restored.restored_at + seconds(3601)));
}

}  // namespace
}  // namespace skerry::gitops
