// Users of Jobs and CronJobs.
#include "kube/api/pod.h"
#include "runtime.h"
#include "users.h"

namespace skerry::sim {
namespace {

// Pods that work for a while and end; some fail.
Json job_spec(uint64_t completions, uint64_t parallelism) {
  Json pod = {{"restartPolicy", one_in(4) ? "OnFailure" : "Never"},
              {"terminationGracePeriodSeconds", 2},
              {"containers", Json::array({{{"name", "main"}, {"image", "worker:1"}, {"command", {kWork}}}})}};
  if (one_in(2)) pod["automountServiceAccountToken"] = false;
  return {{"completions", completions},
          {"parallelism", parallelism},
          {"backoffLimit", 4},
          {"template", {{"spec", std::move(pod)}}}};
}

api::Options with_pods() {
  api::Options options;
  options.propagation_policy = "Background";
  return options;
}

bool has_finished(const Json& job) {
  return api::condition_is_true(job, "Complete") || api::condition_is_true(job, "Failed");
}

}  // namespace

void User::run_jobs(const std::string& name) {
  begin([this, name] {
    pause(20 * kSecond);
    auto there = uplink_.get(api::kJobs, kNamespace, name);
    if (!there && !there.error().is(Reason::kNotFound)) return;
    if (!there) {
      (void)uplink_.create(api::kJobs, kNamespace,
                           {{"apiVersion", "batch/v1"},
                            {"kind", "Job"},
                            {"metadata", {{"name", name}}},
                            {"spec", job_spec(1 + below(6), 1 + below(3))}});
    } else if (one_in(has_finished((*there)->json()) ? 2 : 10)) {
      (void)uplink_.remove(api::kJobs, kNamespace, name, with_pods());
    }
  });
}

void User::run_by_calendar(const std::string& name) {
  begin([this, name] {
    pause(kMinute);
    auto there = uplink_.get(api::kCronJobs, kNamespace, name);
    if (!there && !there.error().is(Reason::kNotFound)) return;
    if (there) {
      if (one_in(8)) (void)uplink_.remove(api::kCronJobs, kNamespace, name, with_pods());
      return;
    }
    static constexpr const char* kPolicies[] = {"Allow", "Forbid", "Replace"};
    (void)uplink_.create(api::kCronJobs, kNamespace,
                         {{"apiVersion", "batch/v1"},
                          {"kind", "CronJob"},
                          {"metadata", {{"name", name}}},
                          {"spec",
                           {{"schedule", "*/3 * * * *"},
                            {"concurrencyPolicy", kPolicies[below(3)]},
                            {"jobTemplate", {{"spec", job_spec(1, 1)}}}}}});
  });
}

}  // namespace skerry::sim
