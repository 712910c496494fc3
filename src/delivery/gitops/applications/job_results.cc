#include "delivery/gitops/applications/job_results.h"

#include <algorithm>

#include "delivery/gitops/applications/names.h"
#include "kube/api/pod.h"

namespace skerry::gitops {

bool has_short_ttl(const Json& object) {
  return ObjectId::of(object).is("batch", "Job") &&
         json::integer(object, {"spec", kJobTtl}, kExtendedJobTtlSeconds) < kExtendedJobTtlSeconds;
}

bool has_extended_ttl(const Json& job) { return json::integer(job, {"spec", kJobTtl}) == kExtendedJobTtlSeconds; }

Json with_extended_ttl(Json object) {
  if (has_short_ttl(object)) object["spec"][kJobTtl] = kExtendedJobTtlSeconds;
  return object;
}

std::optional<Health> result_of_job(const Json& object) {
  if (!ObjectId::of(object).is("batch", "Job")) return std::nullopt;
  if (!api::condition_is_true(object, "Complete") && !api::condition_is_true(object, "Failed")) return std::nullopt;
  Json job = object;
  job["metadata"].erase("deletionTimestamp");
  return health_of(job);
}

JobResults JobResults::from_json(const Json& list) {
  JobResults results;
  for (const Json& entry : json::array_or_empty(list)) {
    const Health failure{Health::kDegraded, json::str(entry, "failure"), true, json::str(entry, "cause")};
    results.entries_.push_back({json::str(entry, "digest"), entry.contains("failure") ? failure : Health(),
                                json::boolean(entry, "inherited"), parse_rfc3339(json::str(entry, "dropped")),
                                json::boolean(entry, "skipped")});
  }
  return results;
}

Json JobResults::to_json() const {
  Json list = Json::array();
  for (const auto& [digest, result, is_inherited, dropped, is_skipped] : entries_) {
    Json& entry = list.emplace_back();
    entry["digest"] = digest;
    if (dropped) entry["dropped"] = format_rfc3339(*dropped, 3);
    if (is_inherited) entry["inherited"] = true;
    if (is_skipped) entry["skipped"] = true;
    if (result.state != Health::kHealthy) entry["failure"] = result.message;
    if (!result.reason.empty()) entry["cause"] = result.reason;
  }
  return list;
}

std::optional<Health> JobResults::find(const std::string& digest) const {
  const auto entry = std::ranges::find(entries_, digest, &Entry::digest);
  return entry == entries_.end() ? std::nullopt : std::optional(entry->result);
}

void JobResults::set(const std::string& digest, const Health& result) {
  const auto entry = std::ranges::find(entries_, digest, &Entry::digest);
  if (entry == entries_.end()) entries_.push_back({digest, result});
  else *entry = {digest, result, entry->is_inherited, entry->dropped};
}

void JobResults::skip(const std::string& digest) {
  forget(digest);
  entries_.push_back({.digest = digest, .result = Health(), .is_skipped = true});
}

bool JobResults::is_skipped(const std::string& digest) const {
  const auto entry = std::ranges::find(entries_, digest, &Entry::digest);
  return entry != entries_.end() && entry->is_skipped;
}

bool JobResults::inherit(const JobResults& other, const std::string& digest) {
  const auto theirs = std::ranges::find(other.entries_, digest, &Entry::digest);
  if (theirs == other.entries_.end() || theirs->result.state != Health::kHealthy || is_inherited(digest)) return false;
  const auto own = std::ranges::find(entries_, digest, &Entry::digest);
  if (own != entries_.end() && own->dropped > theirs->dropped.value_or(WallTime::max())) return false;
  forget(digest);
  entries_.push_back({digest, Health(), true});
  return true;
}

bool JobResults::is_inherited(const std::string& digest) const {
  const auto entry = std::ranges::find(entries_, digest, &Entry::digest);
  return entry != entries_.end() && entry->is_inherited;
}

void JobResults::settle(const std::string& digest) {
  if (const auto entry = std::ranges::find(entries_, digest, &Entry::digest); entry != entries_.end())
    entry->is_inherited = false;
}

void JobResults::forget(const std::string& digest) {
  std::erase_if(entries_, [&](const Entry& entry) { return entry.digest == digest; });
}

void JobResults::forget_failures() {
  std::erase_if(entries_, [](const Entry& entry) { return entry.result.state != Health::kHealthy; });
}

void JobResults::trim(const std::set<std::string>& current, WallTime now) {
  constexpr ptrdiff_t kMostFormerJobs = 32;
  for (Entry& entry : entries_)
    entry.dropped = current.contains(entry.digest) ? std::nullopt : std::optional(entry.dropped.value_or(now));
  const auto end_of_former = std::stable_partition(entries_.begin(), entries_.end(),
                                                   [&](const Entry& entry) { return !current.contains(entry.digest); });
  if (end_of_former - entries_.begin() > kMostFormerJobs)
    entries_.erase(entries_.begin(), end_of_former - kMostFormerJobs);
}

}  // namespace skerry::gitops
