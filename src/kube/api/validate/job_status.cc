// The status of Jobs, which others than Skerry's controller may write (managedBy): it only goes forward.
#include "kube/api/index_set.h"
#include "kube/api/kinds.h"
#include "kube/api/pod.h"
#include "kube/api/validate/spot.h"

namespace skerry::api {
namespace {

void check_job_conditions(const Spot& job) {
  const Spot conditions = job["status.conditions"];
  const auto is = [&](const char* type) { return condition_is_true(job.json(), type); };
  for (const char* good : {"Complete", "SuccessCriteriaMet"})
    for (const char* bad : {"Failed", "FailureTarget"})
      if (is(good) && is(bad))
        conditions.invalid_as_a_whole(std::string("cannot set ") + good + "=True and " + bad + "=true conditions");
  if (is("Failed") && !is("FailureTarget"))
    conditions.invalid_as_a_whole("cannot set Failed=True condition without the FailureTarget=true condition");
  if (!is("Complete") || is("SuccessCriteriaMet")) return;
  conditions.invalid_as_a_whole("cannot set Complete=True condition without the SuccessCriteriaMet=true condition");
  if (job["spec.successPolicy"])
    conditions.invalid_as_a_whole("cannot set Complete=True for Job with SuccessPolicy unless SuccessCriteriaMet=True");
}

IndexSet checked_indexes(const Spot& indexes, const Spot& completions) {
  if (indexes.empty() || !completions) return {};
  auto set = IndexSet::parse(indexes.text(), completions.number());
  if (!set) indexes.invalid("error parsing " + std::string(indexes.name()) + ": " + set.error().message);
  return set ? std::move(*set) : IndexSet();
}

void check_job_indexes(const Spot& spec, const Spot& status) {
  const Spot completed = status["completedIndexes"], failed = status["failedIndexes"];
  if (!completed.empty() && !spec["completionMode"].is("Indexed"))
    completed.invalid("cannot set non-empty completedIndexes when non-indexed completion mode");
  if (failed && !spec["backoffLimitPerIndex"])
    failed.invalid("cannot set non-null failedIndexes when backoffLimitPerIndex is null");
  const IndexSet good = checked_indexes(completed, spec["completions"]),
                 bad = checked_indexes(failed, spec["completions"]);
  if (const int64_t both = bad.first_common(good); both >= 0)
    failed.invalid("failedIndexes and completedIndexes overlap at index: " + std::to_string(both));
}

void check_job_end(const Spot& job, bool has_uncounted) {
  const Spot status = job["status"], start = status["startTime"], end = status["completionTime"];
  const bool complete = condition_is_true(job.json(), "Complete");
  if (end && !complete) end.invalid("cannot set completionTime when there is no Complete=True condition");
  if (complete) end.need("completionTime is required for Complete jobs");
  if (end && end.text() < start.text()) end.invalid("must be equal to or after `startTime`");
  if (!complete && !condition_is_true(job.json(), "Failed")) return;
  for (const char* key : {"active", "terminating"})
    if (status[key].number() > 0) status[key].invalid(std::string(key) + ">0 is invalid for finished job");
  if (!job["spec.suspend"].is_true() || job["spec.completions"].json() != 0)
    start.need("startTime is required for finished job");
  if (has_uncounted) status["uncountedTerminatedPods"].invalid("must be empty for finished job");
}

void check_job_status(const Spot& job) {
  const Spot status = job["status"], ready = status["ready"];
  status.none_negative("active succeeded failed ready terminating");
  if (ready && ready.number() > status["active"].number()) ready.invalid("cannot set more ready pods than active");
  Texts uncounted;
  for (const char* list : {"uncountedTerminatedPods.succeeded", "uncountedTerminatedPods.failed"})
    for (const Spot& uid : status[list]) {
      if (uid.empty()) uid.invalid("must not be empty");
      else uid.unique(uncounted);
    }
  check_job_conditions(job);
  check_job_indexes(job["spec"], status);
  check_job_end(job, !uncounted.empty());
}

// An indexed Job that is made smaller forgets the indexes that it has no more.
bool may_lose_successes(const Spot& old) {
  const Spot completions = old["spec.completions"], indexes = old["status.completedIndexes"];
  return old["spec.completionMode"].is("Indexed") && (completions.json() == old["spec.parallelism"].json() ||
                                                      !IndexSet::parse(indexes.text(), completions.number()));
}

}  // namespace

void validate_job_status(FieldErrors& errors, const Json& object, const Json& old) {
  tell_new_faults(errors, object, &old, check_job_status);
  const Spot job(errors, "", object), was(errors, "", old), status = job["status"], before = was["status"];
  const auto ceases = [&](const char* type) {
    return condition_is_true(old, type) && !condition_is_true(object, type);
  };
  for (const char* type : {"Failed", "Complete", "FailureTarget"})
    if (ceases(type))
      status["conditions"].invalid_as_a_whole(std::string("cannot disable the terminal ") + type + "=True condition");
  if (ceases("SuccessCriteriaMet"))
    status["conditions"].invalid_as_a_whole("cannot disable the SuccessCriteriaMet=True condition");
  if (status["failed"].number() < before["failed"].number())
    status["failed"].invalid_number("cannot decrease the failed counter");
  if (status["succeeded"].number() < before["succeeded"].number() && !may_lose_successes(was))
    status["succeeded"].invalid_number("cannot decrease the succeeded counter");
  if (status["completionTime"] && before["completionTime"])
    status["completionTime"].immutable(before["completionTime"]);
  if (before["startTime"] && status["startTime"].text() != before["startTime"].text() &&
      !job["spec.suspend"].is_true() && !ceases("Suspended"))
    status["startTime"].invalid("field is immutable for unsuspended job once set");
}

}  // namespace skerry::api
