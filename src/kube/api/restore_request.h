// How a user asks a BackupSchedule for a restore. status.handledRestore repeats the request once it has been handled.
#pragma once

#include <string_view>

namespace skerry::api::restore_request {

// An annotation of a BackupSchedule: the name of a backup that is to replace the data, or kNoRestore.
inline constexpr char kRestoreRequest[] = "skerry.io/restore";
inline constexpr char kNoRestore[] = "none";
// After the name, it allows the restore to overwrite the present volumes.
inline constexpr std::string_view kOverwriteSuffix = ":overwrite";
// An annotation of a BackupSchedule: the request that a restore of the datastore has cancelled, until that is reported.
inline constexpr char kCancelledRequest[] = "skerry.io/restore-cancelled";

}  // namespace skerry::api::restore_request
