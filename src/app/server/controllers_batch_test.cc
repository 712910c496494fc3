// Jobs and CronJobs.
#include <doctest/doctest.h>

#include "app/server/test_cluster.h"

namespace skerry::app::test {
namespace {

// Every pod of the namespace that still runs ends like that.
void end_pods(TestCluster& c, const char* phase) {
  const Json ended = {{"status", {{"phase", phase}}}};
  for (auto& pod : c.list(api::kPods))
    if (!api::is_pod_terminal(pod) && !api::is_pod_deleting(pod))
      (void)c.client
          ->patch(api::kPods, "default", json::str(pod, {"metadata", "name"}), api::PatchType::kMerge, ended, "status")
          .has_value();
}

Json job_of(const std::string& name, const char* spec) {
  Json job = {
      {"apiVersion", "batch/v1"},
      {"kind", "Job"},
      {"metadata", {{"name", name}}},
      {"spec",
       {{"template",
         {{"spec",
           {{"restartPolicy", "Never"}, {"containers", Json::array({{{"name", "c"}, {"image", "broken"}}})}}}}}}}};
  job["spec"].merge_patch(Json::parse(spec));
  return job;
}

}  // namespace

TEST_CASE("controllers: a Job runs its pods to the end, counts each once, and goes when its time is over") {
  TestCluster c;
  REQUIRE(c.eventually([&] { return !c.get(api::kServiceAccounts, "default").is_null(); }));
  c.must_create(api::kJobs, job_of("work", R"({"completions":5,"parallelism":2})"));
  c.must_create(api::kJobs, job_of("stays", R"({"parallelism":0})"));
  REQUIRE(c.eventually([&] { return json::integer(c.get(api::kJobs, "work"), {"status", "active"}) == 2; }));
  REQUIRE(c.settles([&] {
    end_pods(c, "Succeeded");
    return api::condition_is_true(c.get(api::kJobs, "work"), "Complete");
  }));
  const Json job = c.get(api::kJobs, "work");
  CHECK(json::integer(job, {"status", "succeeded"}) == 5);
  CHECK(job["status"]["uncountedTerminatedPods"].empty());
  CHECK(job["status"]["ready"] == 0);
  const auto pods = c.list(api::kPods, "job-name=work");
  CHECK(pods.size() == 5);
  for (auto& pod : pods) CHECK(json::array_or_empty(json::find(pod, {"metadata", "finalizers"})).empty());
  CHECK(c.eventually([&] { return events_of(c, "work", "Completed") == 1; }));
  REQUIRE(c.client->patch(api::kJobs, "default", "work", api::PatchType::kMerge,
                          {{"spec", {{"ttlSecondsAfterFinished", 0}}}}));
  CHECK(c.settles([&] { return c.get(api::kJobs, "work").is_null() && c.list(api::kPods).empty(); }));
  CHECK_FALSE(c.get(api::kJobs, "stays").is_null());
}

TEST_CASE("controllers: a Job that fails says why; what was deleted with pods leaves none behind") {
  TestCluster c;
  REQUIRE(c.eventually([&] { return !c.get(api::kServiceAccounts, "default").is_null(); }));
  c.must_create(api::kJobs, job_of("bad", R"({"completions":3,"parallelism":3,"backoffLimit":2})"));
  c.must_create(api::kJobs, job_of("gone", R"({"parallelism":2})"));
  REQUIRE(c.eventually([&] { return c.list(api::kPods).size() == 5; }));
  api::Options with_pods;
  with_pods.propagation_policy = "Background";
  REQUIRE(c.client->remove(api::kJobs, "default", "gone", with_pods));
  REQUIRE(c.settles([&] { return c.list(api::kPods).size() == 3; }));
  end_pods(c, "Failed");
  REQUIRE(c.settles([&] { return api::condition_is_true(c.get(api::kJobs, "bad"), "Failed"); }));
  const Json job = c.get(api::kJobs, "bad");
  CHECK(json::str(api::find_condition(job, "Failed"), "reason") == "BackoffLimitExceeded");
  CHECK(api::condition_is_true(job, "FailureTarget"));
  CHECK(json::integer(job, {"status", "failed"}) == 3);
}

TEST_CASE("controllers: a CronJob runs when the calendar says so, however it got there") {
  TestCluster c;
  REQUIRE(c.eventually([&] { return !c.get(api::kServiceAccounts, "default").is_null(); }));
  c.must_create(api::kCronJobs, {{"apiVersion", "batch/v1"},
                                 {"kind", "CronJob"},
                                 {"metadata", {{"name", "hourly"}}},
                                 {"spec",
                                  {{"schedule", "0 * * * *"},
                                   {"concurrencyPolicy", "Forbid"},
                                   {"jobTemplate", {{"spec", job_of("", "{}")["spec"]}}}}}});
  CHECK(c.list(api::kJobs).empty());
  c.clock.ahead_s += 5 * 3600;
  // It hears of the calendar within a minute, or of any change at once.
  REQUIRE(c.client->patch(api::kCronJobs, "default", "hourly", api::PatchType::kMerge,
                          {{"metadata", {{"labels", {{"a", "b"}}}}}}));
  REQUIRE(c.eventually([&] { return c.list(api::kJobs).size() == 1; }));
  CHECK(c.eventually([&] { return c.get(api::kCronJobs, "hourly")["status"]["active"].size() == 1; }));
  REQUIRE(c.settles([&] {
    end_pods(c, "Succeeded");
    const Json cron_job = c.get(api::kCronJobs, "hourly");
    return !json::str(cron_job, {"status", "lastSuccessfulTime"}).empty() &&
           json::array_or_empty(json::find(cron_job, {"status", "active"})).empty();
  }));
  CHECK(c.list(api::kJobs).size() == 1);
}

}  // namespace skerry::app::test
