// A BackupSchedule (skerry.io/v1): its spec, and when a backup is due. Pure.
#pragma once

#include <optional>
#include <string>

#include "kube/api/cron_schedule.h"
#include "kube/api/gvr.h"
#include "kube/api/restore_request.h"
#include "lib/json/json.h"
#include "ops/backup/namespaces/hook_policy.h"
#include "store/snapshots/plan.h"

namespace skerry::backup {

inline api::Gvr schedules_gvr() { return {"skerry.io", "v1", "backupschedules"}; }

// An annotation of a BackupSchedule that makes it list its backups again. The schedule then removes it.
inline constexpr char kRefreshRequest[] = "skerry.io/refresh-backups";
using api::restore_request::kNoRestore;
using api::restore_request::kOverwriteSuffix;
using api::restore_request::kRestoreRequest;

struct Schedule {
  api::CronSchedule cron{};
  TimeZone zone{};
  seconds jitter{0}, stale_after{0};
  milliseconds freeze_limit{0};  // 0: pods are not frozen.
  Retention keep{};
  bool is_suspended = false;
  WallTime last_run{};  // The start of its last successful backup, or else its creation.
  std::optional<seconds> verify_interval{};
  HookPolicy hooks = HookPolicy::kWarn;

  // The error names the field.
  static Result<Schedule> parse(const Json& object);

  // When the next backup is due, which is in the past after downtime. Unset while it is suspended. `seed` selects the
  // same delay within `jitter` each time.
  std::optional<WallTime> due(const std::string& seed, WallTime now) const;
};

}  // namespace skerry::backup
