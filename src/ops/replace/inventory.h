// Inventory: what belongs to this node's estate, whether that has changed, and putting it into a deposit.
//
//   state           rows.h
//   layer/<name>    of the images that its pods use, and of those that were imported: a tar of the layer's folder
//   volume<path>    a replicated volume (packed_volume.h); namespace, claim, bytes
//
// A part that cannot be copied stays as it was in the generation before. A volume is marked `incomplete` if a peer
// lacks some of it, and may then have `earlier` copies, by peer (overwrite_guard.h). `completeOn` names the peers
// that had all of it when they were last reached.
//
// One call at a time.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "node/sync/mirror_store.h"
#include "node/sync/node_state.h"
#include "ops/replace/group_copy.h"

namespace skerry::estate {

class Inventory {
 public:
  struct Parts {
    std::string data_dir;
    agent::MirrorStore& store;
    agent::NodeState& state;
    std::function<std::set<std::string>()> images_in_use;  // ids
    VolumeAccess volumes;
    const Clock& clock;
    bool volumes_only = false;  // on a server: no objects, keys, static pods or images
  };
  explicit Inventory(Parts parts) : parts_(std::move(parts)), snapshots_(parts_.volumes.snapshot_directory) {}

  // Reads names and times, and writes nothing. Is anything other than in those parts of a manifest, and to be copied
  // now?
  bool differs_from(const Json& before, const Holding& holding);
  // After that. What is here, by key. A volume whose data is missing has an empty stamp, and may be `restoring`.
  const Json& local() const { return now_; }
  void remove_snapshots() { snapshots_.trim(Json::object(), {}); }
  // After that. The parts of the next manifest.
  Result<Json> copy_into(Deposit& deposit, const Json& before, const Holding& holding);
  // Why parts are not as they are here; empty: all are.
  std::string trouble() const;
  // Those volumes among the parts of a manifest whose last copy has not failed, as in api::estate::kCopiedVolumes.
  std::string copied_volumes(const Json& parts) const;
  // The claims among those parts whose data is missing here.
  std::vector<std::string> lost_claims(const Json& parts) const;

 private:
  struct Rest {  // of a volume, a namespace's volumes or the layers, after a copy that froze pods or failed
    MonoTime until{};
    std::string trouble;
    bool is_unreadable = false;
  };
  struct Observed {
    std::string disk_stamp, files_stamp;
    int64_t copy_number = 0;
  };
  // Paths are below the data directory. These set read_error_.
  Result<std::string> read_file(const std::string& path);
  std::string file_row(const std::string& path);
  std::string file_rows_in(const std::string& directory);
  void look_at_files();
  void look_at_images();
  void look_at_state(const Holding& holding);
  Status recall_volumes(const Json& before);
  void keep_parts_of(const Json& before);
  void look_at_volumes();
  Status write_state(const backup::Sink& out, bool passing_too);
  Result<Json> carry_over(Deposit& deposit, const Json& before);
  Status copy_volumes(Deposit& deposit, const std::string& ns, const Holding& holding, Json& parts);
  void fail_volume(const std::string& key, const std::string& why, std::chrono::nanoseconds cost);
  void mark_incomplete(const Deposit& deposit, const Holding& holding, Json& parts);
  bool has_failed(const std::string& group_or_key) const;
  Status copy_layers(Deposit& deposit, Json& parts);
  bool rests(const std::string& group) const;

  const Parts parts_;
  Json now_ = Json::object();                // by key: stamp, group; of volumes the note too
  std::string files_, images_;               // rows
  std::string looked_;                       // what the state's stamp and the layers were worked out from
  std::string read_error_;                   // of the last look; empty if it was complete
  bool is_mirror_unreadable_ = false;        // That error was the mirror's.
  std::map<std::string, Observed> resting_;  // by path
  std::map<std::string, Rest> rests_;        // by group or key
  SnapshotCache snapshots_;
  std::chrono::nanoseconds frozen_for_{};
};

}  // namespace skerry::estate
