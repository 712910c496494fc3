// The results of an Application's Jobs, which stay valid after the Jobs have been deleted. Pure.
//
// A Job with a short ttlSecondsAfterFinished could be deleted before its result is read, as when it ends during a
// restart. It is therefore created with kExtendedJobTtlSeconds, and gets its own TTL once the result is stored.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "delivery/gitops/applications/health.h"
#include "lib/base/clock.h"

namespace skerry::gitops {

inline constexpr char kJobTtl[] = "ttlSecondsAfterFinished";
inline constexpr int64_t kExtendedJobTtlSeconds = 86400;

bool has_short_ttl(const Json& object);
bool has_extended_ttl(const Json& job);
Json with_extended_ttl(Json object);  // unchanged unless it is a Job with a short TTL

// Nothing unless the object is a Job that has finished. A Job that is being deleted still has its result.
std::optional<Health> result_of_job(const Json& object);

// A Job is identified by the keyed digest of its manifest.
class JobResults {
 public:
  static JobResults from_json(const Json& list);
  Json to_json() const;

  std::optional<Health> find(const std::string& digest) const;
  void set(const std::string& digest, const Health& result);
  // The Job counts as completed without having run here, until set() records a real result.
  void skip(const std::string& digest);
  bool is_skipped(const std::string& digest) const;
  // Copies a success if the other Application has the Job, or has dropped it after this one did. True if it is copied.
  bool inherit(const JobResults& other, const std::string& digest);
  bool is_inherited(const std::string& digest) const;
  void settle(const std::string& digest);  // The Job is in a healthy release, so it is no longer inherited.
  void forget(const std::string& digest);
  void forget_failures();
  // Keeps the results of `current`, and the newest of the others for a rollback.
  void trim(const std::set<std::string>& current, WallTime now);

 private:
  struct Entry {
    std::string digest;
    Health result;
    bool is_inherited = false;
    std::optional<WallTime> dropped{};  // since when the current release lacks the Job
    bool is_skipped = false;
  };
  std::vector<Entry> entries_;  // oldest first
};

}  // namespace skerry::gitops
