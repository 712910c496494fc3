#include "ops/node_settings/store.h"

#include <mutex>

#include "lib/base/log.h"
#include "lib/os/checked_file.h"

namespace skerry::node_settings {
namespace {

constexpr char kSettingsFile[] = "/settings.json", kTrialFile[] = "/trial.json", kSnapshotCopy[] = "/site/machine.json";

// The follower and the trial's timer may both try to end a trial.
std::mutex trial_mutex;

Json version_to_json(const Version& version) {
  return json::object_of("id", version.id, "settings", version.settings, "secrets", version.secrets);
}

Version version_from_json(const Json& value) {
  return {json::str(value, "id"), json::object_or_empty(json::find(value, "settings")),
          json::object_or_empty(json::find(value, "secrets"))};
}

std::string encode_stored(const Stored& stored) {
  return json::dump(json::object_of("role", stored.role, "assigned", stored.assigned, "accepted",
                                    version_to_json(stored.accepted), "failedId", stored.failed_id, "failure",
                                    stored.failure));
}

Result<Stored> read_stored(const std::string& path) {
  if (!os::exists(path)) return Stored();
  const std::string text = TRY(os::read_checked(path));
  const auto value = json::parse_json(text);
  if (!value || !value->is_object()) return internal_error(path + " is corrupt");
  return Stored{.role = json::str(*value, "role"),
                .assigned = json::object_or_empty(json::find(*value, "assigned")),
                .accepted = version_from_json(json::find(*value, "accepted")),
                .failed_id = json::str(*value, "failedId"),
                .failure = json::str(*value, "failure")};
}

}  // namespace

Json Stored::merged_with(const Version& version) const {
  Json merged = assigned;
  merged.update(version.settings);
  merged.update(version.secrets);
  return merged;
}

Result<bool> SettingsStore::recover() const {
  os::restore_if_missing(directory_ + kSettingsFile);
  if (os::exists(directory_ + kSettingsFile) || !os::exists(server_dir_ + kSnapshotCopy)) return false;
  Stored stored = TRY(read_stored(server_dir_ + kSnapshotCopy));
  // A restored server is the first member of its cluster.
  if (stored.assigned.contains("server")) stored.assigned["cluster-init"] = true;
  for (const char* name : {"server", "token", "replace"}) stored.assigned.erase(name);
  TRY(write(stored));
  return true;
}

void SettingsStore::update_snapshot_copy() const {
  const auto stored = read();
  if (!stored || stored->role != "server" || !os::exists(server_dir_ + "/tls")) return;
  const std::string text = encode_stored(*stored), path = server_dir_ + kSnapshotCopy;
  if (os::read_file(path).value_or("") == text) return;
  (void)os::make_dirs(server_dir_ + "/site", 0700);
  if (const Status copied = os::write_checked(path, text); !copied) LOG_WARN("settings", copied.error().message);
}

Result<Stored> SettingsStore::read() const { return read_stored(directory_ + kSettingsFile); }

Status SettingsStore::write(const Stored& stored) const {
  TRY(os::make_dirs(directory_, 0700));
  TRY(os::sync_directory(directory_ + "/.."));
  TRY(os::write_checked(directory_ + kSettingsFile, encode_stored(stored)));
  update_snapshot_copy();
  return {};
}

Result<Json> SettingsStore::in_effect() const {
  const std::optional<Trial> running = trial();
  const Stored stored = TRY(read());
  return stored.merged_with(running ? running->version : stored.accepted);
}

std::optional<Trial> SettingsStore::trial() const {
  const auto text = os::read_file(directory_ + kTrialFile);
  if (!text) return std::nullopt;
  const auto value = json::parse_json(*text);
  if (!value) return std::nullopt;
  return Trial{version_from_json(*value), milliseconds(json::integer(*value, "timeoutMs")),
               milliseconds(json::integer(*value, "soakMs")), json::integer(*value, "starts"),
               json::str(*value, "obstacle")};
}

Status SettingsStore::write_trial(const Trial& trial) const {
  Json value = version_to_json(trial.version);
  value.update(json::object_of("timeoutMs", trial.timeout.count(), "soakMs", trial.soak.count(), "starts", trial.starts,
                               "obstacle", trial.obstacle));
  TRY(os::make_dirs(directory_, 0700));
  return os::write_file_atomic(directory_ + kTrialFile, json::dump(value), 0600);
}

Result<Trial> SettingsStore::trial_with(const std::string& id) const {
  std::optional<Trial> running = trial();
  if (!running || running->version.id != id) return Error(Reason::kNotFound, "the trial of the settings has ended");
  return std::move(*running);
}

Status SettingsStore::remove_trial() const {
  TRY(os::remove_file(directory_ + kTrialFile));
  return os::sync_directory(directory_);
}

Status SettingsStore::note_obstacle(const std::string& id, const std::string& obstacle) const {
  const std::lock_guard lock(trial_mutex);
  Trial running = TRY(trial_with(id));
  return std::exchange(running.obstacle, obstacle) == obstacle ? Status() : write_trial(running);
}

Status SettingsStore::keep_trial(const std::string& id) const {
  const std::lock_guard lock(trial_mutex);
  Stored stored = TRY(read());
  stored.accepted = TRY(trial_with(id)).version;
  TRY(write(stored));
  return remove_trial();
}

Status SettingsStore::undo_trial(const std::string& id, const std::string& why) const {
  const std::lock_guard lock(trial_mutex);
  TRY(trial_with(id));
  LOG_WARN("settings", "returning to the previous settings: " << why);
  if (auto stored = read()) {
    stored->failed_id = id;
    stored->failure = "it has returned to its previous settings: " + why;
    if (const Status noted = write(*stored); !noted) LOG_WARN("settings", noted.error().message);
  }
  return remove_trial();
}

}  // namespace skerry::node_settings
