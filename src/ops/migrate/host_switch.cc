#include "ops/migrate/host_switch.h"

#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "ops/migrate/fence.h"
#include "ops/migrate/host_files.h"
#include "ops/migrate/k3s_cleanup.h"
#include "ops/migrate/k3s_runtime.h"
#include "ops/migrate/progress.h"
#include "ops/migrate/stored_cluster.h"
#include "ops/migrate/units.h"

namespace skerry::migrate {
namespace {

std::string status_path() { return std::string("/var/log/") + kStatusFileName; }

void log_changes(const Record& record) {
  constexpr size_t kMostLines = 50;
  const auto changes = changes_since_import(record);
  if (!changes)
    return log_progress("Warning: the API changes since the migration are unknown: " + changes.error().message);
  if (changes->empty()) return log_progress("No API change is left behind");
  log_progress("These API changes are left behind:");
  for (size_t i = 0; i < std::min(changes->size(), kMostLines); ++i) log_progress("  " + (*changes)[i]);
  const std::string file = record.layout().server_dir() + "/left-behind.txt";
  (void)os::write_file_atomic(file, join(*changes, "\n") + "\n", 0600);
  log_progress("All " + std::to_string(changes->size()) + " are listed in " + record.layout().server_dir() +
               "-old/left-behind.txt, beside Skerry's datastore");
}

}  // namespace

Status prepare_host(Record& record, bool k3s_has_server) {
  if (record.phase > Phase::kWaiting) return {};
  if (record.phase == Phase::kPreparing && !record.node.empty()) TRY(copy_images(record, k3s_has_server));
  return enter_phase(record, Phase::kWaiting);
}

Status stop_k3s(const Record& record) {
  log_progress("Stopping k3s");
  TRY(block_k3s(record));
  TRY(systemctl({"stop", record.k3s_service}));
  return record.role == Role::kAgent ? Status() : open_api_port();
}

Status stop_k3s_pods(const Record& record) {
  log_progress("Stopping the pods");
  if (has_k3s_pod_processes()) TRY(stop_k3s_containers(record));
  if (!record.node.empty()) TRY(clean_up_after_k3s(record));
  TRY(move_volumes_to_skerry(record));
  log_progress("The pods have stopped");
  return {};
}

Status undo_switch(const Record& record, const StopSkerry& stop_skerry) {
  if (has_skerry_unit(record)) {
    log_progress("Stopping Skerry and its pods");
    if (const Status stopped = stop_skerry(); !stopped) {
      if (app::running_process(record.layout()) != 0 || has_skerry_pod_processes()) return stopped;
      log_progress("Warning: " + stopped.error().message);
    }
    if (record.role == Role::kFirstServer) log_changes(record);
  }
  TRY(remove_skerry_unit(record));
  if (is_k3s_blocked()) {
    TRY(systemctl({"stop", record.k3s_service}));
    TRY(move_volumes_to_k3s(record));
  }
  if (const Status kept = set_aside_skerry_state(record); !kept) log_progress("Warning: " + kept.error().message);
  return {};
}

Status resume_k3s(const Record& record) {
  // Neither a full disk nor a kernel without nftables may keep k3s from starting.
  const Status opened = open_api_port();
  const Status unblocked = unblock_k3s(record);
  (void)systemctl({"reset-failed", record.k3s_service});
  TRY(systemctl({"start", "--no-block", record.k3s_service}));
  if (!opened && record.role != Role::kAgent) log_progress("Warning: " + opened.error().message);
  return unblocked;
}

Status publish_status(const Record& record) {
  const Json status = json::object_of("phase", phase_name(record.phase), "storageFrom", record.storage.from,
                                      "storageTo", record.storage.to);
  return os::write_file_atomic(status_path(), json::dump(status), 0600);
}

Status enter_phase(Record& record, Phase phase) {
  record.phase = phase;
  clear_failure();
  TRY(write_record(record));
  return phase == Phase::kWaiting || phase == Phase::kFreezing ? publish_status(record)
                                                               : os::remove_file(status_path());
}

}  // namespace skerry::migrate
