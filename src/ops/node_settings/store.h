// SettingsStore: the settings that a machine has from its hub, in <data-dir>/machine. Thread-safe.
//
// settings.json has the assignment and the accepted settings. While trial.json exists, its settings replace the
// accepted ones.
#pragma once

#include <optional>
#include <string>

#include "lib/base/clock.h"
#include "lib/json/json.h"

namespace skerry::node_settings {

// Each of the maps has values by the name of a setting.
struct Version {
  std::string id{};  // of the order
  Json settings = Json::object(), secrets = Json::object();
};

struct Stored {
  // The assigned settings, overridden by those of `version`.
  Json merged_with(const Version& version) const;

  std::string role{};  // server or agent; empty unless the machine has enrolled
  Json assigned = Json::object();
  Version accepted{};
  std::string failed_id{}, failure{};
};

struct Trial {
  Version version{};
  milliseconds timeout{0}, soak{0};
  int64_t starts = 0;
  std::string obstacle{};  // why it has not passed yet
};

class SettingsStore {
 public:
  explicit SettingsStore(const std::string& data_dir)
      : directory_(data_dir + "/machine"), server_dir_(data_dir + "/server") {}
  const std::string& directory() const { return directory_; }

  // Restores a missing settings.json from its second copy, or else from a restored snapshot. Returns true for the
  // latter.
  Result<bool> recover() const;
  // An enrolled server keeps its settings in server/site/machine.json too, which snapshots include.
  void update_snapshot_copy() const;
  Result<Stored> read() const;
  Status write(const Stored& stored) const;
  // The settings that a process starts with now.
  Result<Json> in_effect() const;

  std::optional<Trial> trial() const;
  Status write_trial(const Trial& trial) const;
  // These three return NotFound if the trial with that ID has ended.
  Status note_obstacle(const std::string& id, const std::string& obstacle) const;
  Status keep_trial(const std::string& id) const;
  Status undo_trial(const std::string& id, const std::string& why) const;

 private:
  Result<Trial> trial_with(const std::string& id) const;
  Status remove_trial() const;

  std::string directory_, server_dir_;
};

}  // namespace skerry::node_settings
