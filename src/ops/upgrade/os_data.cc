#include "ops/upgrade/os_data.h"

#include "lib/base/log.h"
#include "lib/base/version_skew.h"
#include "lib/os/files.h"
#include "lib/os/if_present.h"
#include "ops/upgrade/os_record.h"
#include "ops/upgrade/os_status.h"
#include "ops/upgrade/record.h"
#include "ops/upgrade/release.h"

namespace skerry::upgrade {
namespace {

// A later fallback is a user's decision, and too much may have been written since.
constexpr std::chrono::hours kSavedOsDataLifetime{2};

// It is written last and removed first, so it marks the copy as complete.
std::string saved_os_note(const OsHost& host) { return host.directory() + "/saved.json"; }
std::string saved_os_data(const OsHost& host) { return host.directory() + "/saved"; }

// The note names its update, because a later plan can replace the OsRecord before the host falls back.
Status save_os_data(const OsHost& host, const OsRecord& update, WallTime now) {
  TRY(discard_saved_os_data(host));
  if (Status saved = host.machine.save_data(saved_os_data(host)); !saved) {
    (void)discard_saved_os_data(host);
    return saved;
  }
  const Json note = json::object_of("by", bare_version(host.machine.build), "for", update.skerry_build, "osVersion",
                                    update.to, "time", format_rfc3339(now));
  return os::write_file_atomic(saved_os_note(host), json::dump(note), 0600);
}

Status begin_os_data_rollback(const OsHost& host, const Json& note, WallTime now) {
  const Machine& machine = host.machine;
  const std::string fallback = os_fallback_message(json::str(note, "osVersion"));
  if (TRY(os::is_present(saved_os_data(host)))) {
    // After a boot, a server may fail to start for many reasons that older data does not cure.
    if (TRY(machine.examine_data(saved_os_data(host))) != ServerData::kUnusable) {
      TRY(machine.restore_keys(saved_os_data(host), machine.aside_dir()));
      LOG_INFO("upgrade", fallback << "; Skerry keeps its current data");
      return discard_saved_os_data(host);
    }
    if (now - parse_rfc3339(json::str(note, "time")).value_or(WallTime()) > kSavedOsDataLifetime)
      return Error(Reason::kConflict, "the copy from " + json::str(note, "time") + " is too old. It is kept as " +
                                          saved_os_data(host) + "/state.db");
    TRY(os::remove_tree(machine.saved_dir()));
    TRY(os::rename_file(saved_os_data(host), machine.saved_dir()));
  }
  TRY(write_record(machine.dir, {.phase = Phase::kReturning,
                                 .from = machine.build,
                                 .to = json::str(note, "by"),
                                 .executable = machine.executable,
                                 .timeout = machine.timeout,
                                 .message = fallback}));
  return discard_saved_os_data(host);
}

bool is_first_start_of_update(const OsHost& host, const OsRecord& update) {
  const std::string& state = update.report.state;
  return !update.skerry_build.empty() && update.skerry_build != host.machine.build && update.boot_id != host.boot_id &&
         (state == os_state::kInstalling || state == os_state::kInstalled || state == os_state::kRebooting);
}

}  // namespace

Status guard_data_in_os_update(const OsHost& host, WallTime now) {
  const Machine& machine = host.machine;
  const OsRecord update = read_os_record(host.directory());
  const Json note = json::parse_json(TRY(os::read_if_present(saved_os_note(host)))).value_or(Json());
  const bool is_saved = note.is_object();
  if (is_saved ? json::str(note, "for") != machine.build : !is_first_start_of_update(host, update)) return {};
  const os::Fd lock = TRY(lock_upgrades(machine.dir));
  if (const auto other = read_record(machine.dir); machine.running() != 0 || (other && !is_over(other->phase)))
    return {};
  return is_saved ? begin_os_data_rollback(host, note, now) : save_os_data(host, update, now);
}

Status discard_saved_os_data(const OsHost& host) {
  TRY(os::remove_file(saved_os_note(host)));
  return os::remove_tree(saved_os_data(host));
}

}  // namespace skerry::upgrade
