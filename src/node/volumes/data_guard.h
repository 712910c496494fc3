// DataGuard: decides whether a pod may have a volume of local-path with what is on the disk, and reports to the claim.
//
// It takes the volume's history from three places: the cluster (kube/api/volume_data.h), which outlives the disk; a
// note of the mirror, which needs no server; and the marks beside the data (data_marks.h). It never waits for the
// server.
//
// Every refusal is an Error with the reason Gone, whose message names the cause and the remedies. If a decision needs a
// note that cannot be read, the call fails with that error. In all calls, `path` is the volume's spec.local.path.
//
// Threads: any, but one call at a time for a volume.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "kube/api/volume_data.h"
#include "kube/client/events.h"
#include "node/sync/mirror.h"
#include "node/sync/node_state.h"
#include "node/volumes/claim_conditions.h"
#include "node/volumes/data_marks.h"
#include "node/volumes/driver.h"

namespace skerry::agent {

// What is known about a volume whose root directory is empty.
struct EmptyVolume {
  DataMark mark = DataMark::kNone;
  api::volume_data::State state = api::volume_data::State::kNew;
  bool was_marked = false;  // This node has put a mark on the volume.
  bool in_use = false;      // A pod has had it since the last check.
};
bool has_lost_files(const EmptyVolume& volume);
// For a volume that no pod has. `note` is its value of state_keys::kVolumesMade.
EmptyVolume empty_volume_at_rest(DataMark mark, const std::string& note);

class DataGuard {
 public:
  DataGuard(std::string node_name, Mirror& mirror, NodeState& state, client::EventRecorder& events,
            client::Client& uplink, Executor& uplink_work);
  void stop() { conditions_.stop(); }

  // Refuses a volume whose restore has not finished.
  Status check_restore(const VolumeUse& use, const std::string& path);
  // Nothing is at `path`. Refuses unless an empty volume may be created there.
  // `found_in` is another directory that has data of this volume, or empty.
  Status check_creation(const VolumeUse& use, const std::string& path, const std::string& found_in = "");
  // An empty volume has been created, and its root directory is `root`.
  Status created(const VolumeUse& use, const std::string& path, const std::string& root);
  // Refuses a volume whose files are gone. Otherwise it records the volume's state and withdraws an earlier refusal.
  // Returns whether files have been seen in the volume.
  Result<bool> check_files(const VolumeUse& use, const std::string& path, const std::string& root, bool in_use);
  // The refusal for a volume that pods still have mounted, although it is no longer at `path`.
  Error detached(const VolumeUse& use, const std::string& path);

  // Whether the volume has never been created.
  Result<bool> is_new(const VolumeUse& use, const std::string& path) const;
  Result<bool> was_created_here(const std::string& path) const;
  void forget(const std::string& path);

 private:
  using Note = std::optional<std::string>;
  Json newest(const api::Gvr& gvr, const Json& known) const;
  api::volume_data::State state_of(const VolumeUse& use, const Note& note) const;
  Result<bool> has_lost_its_files(const VolumeUse& use, const std::string& path, DataMark mark, bool in_use) const;
  void record(const VolumeUse& use, const std::string& path, DataMark mark);
  bool is_accepted(const VolumeUse& use, const char* reason) const;
  Error lost(const VolumeUse& use, const std::string& path, const std::string& cause);
  WallTime begin_refusal(const Json& claim, const std::string& path, const char* reason);
  Error refuse(const Json& claim, const char* reason, WallTime since, const std::string& message);
  void end_refusal(const VolumeUse& use, const std::string& path);

  const std::string node_name_;
  Mirror& mirror_;
  NodeState& state_;
  client::EventRecorder& events_;
  const Clock& clock_;
  const WallTime notes_since_;  // NodeState covers no volume that was provisioned earlier.
  ClaimConditions conditions_;
  Guarded<std::map<std::string, std::pair<std::string, WallTime>>> refusals_;  // By path: the reason, and since when.
};

}  // namespace skerry::agent
