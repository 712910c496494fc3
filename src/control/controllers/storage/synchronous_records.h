// The controllers that maintain the records of synchronously replicated volumes and publish what they say.
#pragma once

#include <map>
#include <string>

#include "control/controllers/storage/failure_timers.h"
#include "control/controllers/storage/record_plan.h"
#include "control/controllers/storage/synchronous_part.h"
#include "kube/api/storage.h"

namespace skerry::controllers {

// Applies record_plan.h, writes the conditions of copy_report.h, and follows the reclaim policy. Keys are volumes.
class SynchronousRecords final : public SynchronousPart {
 public:
  explicit SynchronousRecords(Context& context);
  Result<Outcome> reconcile(const Key& name) override;
  // Any thread. Empty without synchronous volumes.
  std::string metrics() const;

 private:
  Status write_record(const api::storage::Volume& volume, const api::ObjectPtr& claim, const RecordPlan& plan);
  Status report(const api::Object& claim, const Json& volume, const api::replication::Record& record,
                const CopyHosts& hosts, size_t wanted);
  Status release(const api::storage::Volume& volume);

  // By volume. A new leader starts these timers again.
  std::map<Key, FailureTimers> failure_timers_;
};

// Keeps the annotations api::replication::kHasCopy of each Node equal to the records. Keys are nodes.
class CopyAnnotations final : public SynchronousPart {
 public:
  explicit CopyAnnotations(Context& context);
  Result<Outcome> reconcile(const Key& name) override;
};

}  // namespace skerry::controllers
