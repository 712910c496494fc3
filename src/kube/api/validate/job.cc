// Jobs and CronJobs.
#include <set>

#include "kube/api/cron_schedule.h"
#include "kube/api/defaults.h"
#include "kube/api/index_set.h"
#include "kube/api/kinds.h"
#include "kube/api/pod.h"
#include "kube/api/selector.h"
#include "kube/api/validate/addresses.h"
#include "kube/api/validate/workloads.h"
#include "kube/api/validate_names.h"
#include "lib/base/strings.h"
#include "lib/base/time_zone.h"

namespace skerry::api {
namespace {

constexpr int64_t kMostIndexes = 100000;    // that run at once, or may fail
constexpr int64_t kMostOfVeryMany = 10000;  // the same, of Jobs with more completions than kMostIndexes
constexpr size_t kMostJobRules = 20, kMostFailureCodes = 255;
constexpr size_t kLongestManagedBy = 63, kLongestIndexes = 64 * 1024;

std::string no_more_than(int64_t most) { return "must be less than or equal to " + std::to_string(most); }

void check_indexed_job(const Spot& spec) {
  const Spot completions = spec["completions"], parallelism = spec["parallelism"],
             most_failed = spec["maxFailedIndexes"];
  completions.need("when completion mode is Indexed");
  if (parallelism.number() > kMostIndexes)
    parallelism.invalid(no_more_than(kMostIndexes) + " when completion mode is Indexed");
  if (completions && most_failed && most_failed.number() > completions.number())
    most_failed.invalid("must be less than or equal to completions");
  if (most_failed.number() > kMostIndexes) most_failed.invalid(no_more_than(kMostIndexes));
  if (completions.number() <= kMostIndexes) return;
  if (parallelism.number() > kMostOfVeryMany)
    spec.warn(
        "In Indexed Jobs with a number of completions higher than 10^5 and a parallelism higher than 10^4, Kubernetes "
        "might not be able to track completedIndexes when a big number of indexes fail");
  if (!spec["backoffLimitPerIndex"]) return;
  most_failed.need("must be specified when completions is above 100000");
  for (const Spot& count : {parallelism, most_failed})
    if (count.number() > kMostOfVeryMany)
      count.invalid(no_more_than(kMostOfVeryMany) +
                    " when completions are above 100000 and used with backoff limit per index");
}

void check_failure_codes(const Spot& codes, const Texts& containers) {
  const Spot how = codes["operator"], name = codes["containerName"], values = codes["values"];
  if (how.need(R"(valid values: ["In" "NotIn"])")) how.one_of("In NotIn");
  if (name && !containers.contains(name.text()))
    name.invalid("must be one of the container or initContainer names in the pod template");
  if (values.empty()) values.invalid("at least one value is required");
  std::set<int64_t> seen;
  bool ordered = true;
  for (const Spot& value : values.at_most(kMostFailureCodes)) {
    if (value.number() == 0 && how.is("In")) value.invalid("must not be 0 for the In operator");
    if (!seen.insert(value.number()).second) value.errors().duplicate(value.path(), value.json());
    ordered &= value.number() == *seen.rbegin();
  }
  if (!ordered) values.invalid("must be ordered");
}

void check_failure_policy(const Spot& spec) {
  Texts containers = spec["template.spec.containers"].texts("name");
  containers.merge(spec["template.spec.initContainers"].texts("name"));
  for (const Spot& rule : spec["podFailurePolicy.rules"].at_most(kMostJobRules)) {
    const Spot action = rule["action"], codes = rule["onExitCodes"], conditions = rule["onPodConditions"];
    if (action.need(R"(valid values: ["Count" "FailIndex" "FailJob" "Ignore"])"))
      action.one_of("Count FailIndex FailJob Ignore");
    if (action.is("FailIndex") && !spec["backoffLimitPerIndex"])
      action.invalid("requires the backoffLimitPerIndex to be set");
    if (codes) check_failure_codes(codes, containers);
    for (const Spot& condition : conditions.at_most(kMostJobRules)) {
      condition["type"].check(qualified_name_problem);
      condition["status"].one_of("False True Unknown");
    }
    if (codes && !conditions.empty())
      rule.invalid_as_a_whole("specifying both OnExitCodes and OnPodConditions is not supported");
    if (!codes && conditions.empty())
      rule.invalid_as_a_whole("specifying one of OnExitCodes and OnPodConditions is required");
  }
}

void check_success_rule(const Spot& rule, int64_t completions) {
  const Spot indexes = rule["succeededIndexes"], count = rule["succeededCount"];
  rule.need("at least one of succeededCount or succeededIndexes must be specified");
  indexes.no_longer_than(kLongestIndexes);
  const auto set = IndexSet::parse(indexes.text(), completions);
  if (!set) indexes.invalid("error parsing succeededIndexes: " + set.error().message);
  if (!count) return;
  count.not_negative();
  if (count.number() > completions) count.invalid(no_more_than(completions) + " (the number of specified completions)");
  if (const int64_t named = set ? set->size() : 0; indexes && count.number() > named)
    count.invalid(no_more_than(named) + " (the number of indexes in the specified succeededIndexes field)");
}

void check_success_policy(const Spot& spec) {
  const Spot policy = spec["successPolicy"], rules = policy["rules"];
  if (!spec["completionMode"].is("Indexed")) return policy.invalid("requires indexed completion mode");
  rules.need("at least one rules must be specified when the successPolicy is specified");
  for (const Spot& rule : rules.at_most(kMostJobRules)) check_success_rule(rule, spec["completions"].number());
}

void check_job_manager(const Spot& manager) {
  if (!manager || !manager.need()) return;
  manager.no_longer_than(kLongestManagedBy);
  check_domain_path(manager);
}

void check_job_spec(const Spot& spec) {
  const Spot mode = spec["completionMode"], failures = spec["podFailurePolicy"],
             restart = spec["template.spec.restartPolicy"];
  spec.none_negative(
      "parallelism completions activeDeadlineSeconds backoffLimit ttlSecondsAfterFinished backoffLimitPerIndex "
      "maxFailedIndexes");
  if (spec["maxFailedIndexes"]) spec["backoffLimitPerIndex"].need("when maxFailedIndexes is specified");
  check_job_manager(spec["managedBy"]);
  mode.one_of("NonIndexed Indexed");
  if (mode.is("Indexed")) check_indexed_job(spec);
  if (!mode || mode.is("NonIndexed"))
    for (const char* key : {"backoffLimitPerIndex", "maxFailedIndexes"})
      if (spec[key]) spec[key].invalid("requires indexed completion mode");
  if (failures) check_failure_policy(spec);
  if (spec["successPolicy"]) check_success_policy(spec);
  spec["podReplacementPolicy"].one_of(failures ? "Failed" : "Failed TerminatingOrFailed");
  validate_pod_template(spec.errors(), spec["template"].path(), spec["template"].json());
  if (restart.empty() || restart.is("Always")) restart.required(R"(valid values: "OnFailure", "Never")");
  else restart.one_of("OnFailure Never");
  if (failures && restart.is("OnFailure"))
    restart.invalid(R"(only "Never" is supported when podFailurePolicy is specified)");
}

// The registry has added labels that name the Job, and a selector of them: nothing may stand in their place.
void check_generated_selector(const Spot& job) {
  const Spot labels = job["spec.template.metadata.labels"], selector = job["spec.selector"];
  Json generated;
  for (std::string_view key :
       {"controller-uid", "job-name", "batch.kubernetes.io/controller-uid", "batch.kubernetes.io/job-name"}) {
    const std::string wanted = job[key.ends_with("uid") ? "metadata.uid" : "metadata.name"].text();
    const Spot label = labels.key(key);
    if (label && label.text() != wanted) labels.told_at(label).invalid("must be '" + wanted + "'");
    if (!label && !key.starts_with("batch")) label.required("must be '" + wanted + "'");
    generated[std::string(key)] = wanted;
  }
  if (const auto parsed = LabelSelector::from_json(selector.json()); parsed && !parsed->matches_json(generated))
    selector.invalid("`selector` not auto-generated");
}

void check_job(const Spot& job) {
  const Spot spec = job["spec"], name = job["metadata.name"];
  check_job_spec(spec);
  if (!spec["selector"]) spec["selector"].required();
  else if (!spec["manualSelector"].is_true()) check_generated_selector(job);
  check_selects_template(spec);
  if (const int64_t completions = spec["completions"].number();
      spec["completionMode"].is("Indexed") && completions > 0) {
    const std::string longest = name.text() + "-" + std::to_string(completions - 1);  // the host name of a pod
    if (!is_dns_label(longest)) name.invalid("will not able to create pod with invalid DNS label: " + longest);
  }
}

// The template that the old one may become: a Job that is suspended, and whose pods are gone, may be given other
// places, labels and resources.
Json with_what_may_change(Json old, const Json& now) {
  const auto take = [](Json& to, const Json& from, const char* key) {
    if (const Json& value = json::find(from, key); !value.is_null()) to[key] = value;
    else if (to.is_object()) to.erase(key);
  };
  Json& metadata = old["metadata"];
  for (const char* key : {"labels", "annotations"}) take(metadata, json::find(now, "metadata"), key);
  Json& spec = old["spec"];
  const Json& new_spec = json::find(now, "spec");
  for (const char* key : {"nodeSelector", "tolerations", "schedulingGates"}) take(spec, new_spec, key);
  Json affinity = json::object_or_empty(json::find(spec, "affinity"));
  take(affinity, json::find(new_spec, "affinity"), "nodeAffinity");
  if (affinity.empty() && !new_spec.contains("affinity")) spec.erase("affinity");
  else spec["affinity"] = std::move(affinity);
  for (const char* list : {"containers", "initContainers"}) {
    const Json& containers = json::array_or_empty(json::find(new_spec, list));
    if (!spec.contains(list) || spec[list].size() != containers.size()) continue;
    for (size_t i = 0; i < containers.size(); ++i)
      if (json::str(spec[list][i], "name") == json::str(containers[i], "name"))
        take(spec[list][i], containers[i], "resources");
  }
  return old;
}

void validate_job_update(FieldErrors& errors, const Json& job, const Json& old) {
  const Json& spec = json::find(job, "spec");
  const Json& before = json::find(old, "spec");
  for (const char* key :
       {"selector", "completionMode", "podFailurePolicy", "backoffLimitPerIndex", "managedBy", "successPolicy"})
    validate_immutable(errors, child("spec", key), json::find(spec, key), json::find(before, key));
  const Json& completions = json::find(spec, "completions");
  if (json::str(spec, "completionMode") != "Indexed")
    validate_immutable(errors, "spec.completions", completions, json::find(before, "completions"));
  else if (completions != json::find(before, "completions") && completions != json::find(spec, "parallelism"))
    errors.invalid("spec.completions", completions, "can only be modified in tandem with spec.parallelism");
  const bool is_quiet = json::boolean(before, "suspend") &&
                        (condition_is_true(old, "Suspended") || json::find(old, {"status", "startTime"}).is_null());
  const Json& pod_template = json::find(spec, "template");
  Json old_template = json::find(before, "template");
  if (old_template["spec"].is_object()) set_pod_spec_defaults(old_template["spec"]);  // as this release has them
  validate_immutable(errors, "spec.template", pod_template,
                     is_quiet ? with_what_may_change(old_template, pod_template) : old_template);
}

std::string schedule_problem(std::string_view text) {
  if (text.find("TZ") != text.npos) return "cannot use TZ or CRON_TZ in schedule, use timeZone field instead";
  const auto parsed = CronSchedule::parse(text);
  return parsed ? "" : parsed.error().message;
}

std::string time_zone_problem(std::string_view name) {
  if (name.empty()) return "timeZone must be nil or non-empty string";
  if (to_lower(name) == "local")
    return "timeZone must be an explicit time zone as defined in https://www.iana.org/time-zones";
  return is_time_zone(name) ? "" : "unknown time zone " + std::string(name);
}

void check_cron_job(const Spot& cron_job) {
  const Spot name = cron_job["metadata.name"], spec = cron_job["spec"], job = spec["jobTemplate.spec"];
  if (name.text().size() > 52) name.invalid("must be no more than 52 characters");
  spec["schedule"].need(schedule_problem);
  spec["timeZone"].allow(time_zone_problem);
  spec["concurrencyPolicy"].one_of("Allow Forbid Replace");
  spec.none_negative("startingDeadlineSeconds successfulJobsHistoryLimit failedJobsHistoryLimit");
  check_job_spec(job);
  if (job["selector"]) job["selector"].invalid("`selector` will be auto-generated");
  if (const Spot manual = job["manualSelector"]; manual.is_true())
    job.errors().not_supported(manual.path(), true, {"nil", "false"});
}

}  // namespace

void validate_job(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_job);
  if (old == nullptr) warn_of_name_for_pods(errors, object);
  else validate_job_update(errors, object, *old);
}

void validate_cron_job(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_cron_job);
  if (old == nullptr) warn_of_name_for_pods(errors, object);
}

}  // namespace skerry::api
