#include "ops/upgrade/os_data.h"

#include "lib/base/log.h"
#include "lib/os/files.h"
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

Status save_os_data(const OsHost& host, WallTime now) {
  TRY(discard_saved_os_data(host));
  if (Status saved = host.machine.save_data(saved_os_data(host)); !saved) {
    (void)discard_saved_os_data(host);
    return saved;
  }
  const Json note = json::object_of("by", bare_version(host.machine.build), "time", format_rfc3339(now));
  return os::write_file_atomic(saved_os_note(host), json::dump(note), 0600);
}

Status begin_os_data_rollback(const OsHost& host, const OsRecord& update, WallTime now) {
  const Machine& machine = host.machine;
  const Json note = json::parse_json(os::read_file(saved_os_note(host), 4096).value_or("")).value_or(Json());
  if (now - parse_rfc3339(json::str(note, "time")).value_or(WallTime()) > kSavedOsDataLifetime)
    return discard_saved_os_data(host);
  if (os::exists(saved_os_data(host))) {
    // After a boot, a server may fail to start for many reasons that older data does not cure.
    if (machine.examine_data(saved_os_data(host)) != ServerData::kUnusable) {
      LOG_INFO("upgrade", os_fallback_message(update.to) << "; Skerry keeps its current data");
      return discard_saved_os_data(host);
    }
    TRY(os::remove_tree(machine.dir + "/saved"));
    TRY(os::rename_file(saved_os_data(host), machine.dir + "/saved"));
  }
  TRY(write_record(machine.dir, {.phase = Phase::kReturning,
                                 .from = machine.build,
                                 .to = json::str(note, "by"),
                                 .executable = machine.executable,
                                 .timeout = machine.timeout,
                                 .message = os_fallback_message(update.to)}));
  return discard_saved_os_data(host);
}

}  // namespace

Status guard_data_in_os_update(const OsHost& host, WallTime now) {
  const Machine& machine = host.machine;
  const OsRecord update = read_os_record(host.directory());
  if (update.skerry_build.empty() || update.boot_id == host.boot_id) return {};
  const std::string& state = update.report.state;
  const bool is_saved = os::exists(saved_os_note(host)), is_old = update.skerry_build == machine.build;
  const bool is_first_start =
      state == os_state::kInstalling || state == os_state::kInstalled || state == os_state::kRebooting;
  if (is_old ? !is_saved : is_saved || !is_first_start) return {};
  const os::Fd lock = TRY(lock_upgrades(machine.dir));
  if (const auto other = read_record(machine.dir); machine.running() != 0 || (other && !is_over(other->phase)))
    return {};
  return is_old ? begin_os_data_rollback(host, update, now) : save_os_data(host, now);
}

Status discard_saved_os_data(const OsHost& host) {
  TRY(os::remove_file(saved_os_note(host)));
  return os::remove_tree(saved_os_data(host));
}

}  // namespace skerry::upgrade
