// Keyspace: our part of an etcd, as servers and commands both deal with it: looking at it, reading it, and changing it
// as a whole. Thread-safe.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "store/etcd/gateway.h"
#include "store/etcd/log.h"
#include "store/store/snapshots.h"
#include "store/store/store.h"

namespace skerry::etcd {

// All at one moment.
struct Look {
  State state;
  int64_t state_written = 0;
  Entry head;
  std::string leader;  // its name, a blank, and which life of it
  int64_t leader_written = 0;
  std::vector<Entry> servers;  // the keys are their names
  int64_t now = 0;             // etcd's revision

  int64_t revision() const { return state.offset + head.written; }
  Status check_no_server_runs() const;
};

class Keyspace {
 public:
  explicit Keyspace(const Access& access) : gateway(access), names(access.prefix) {}

  Result<Look> look();
  // Whether the etcd has any keys but ours. Where that may not be asked, it has.
  bool is_shared();

  // Some values as they lie there, with the revisions of their last writes by etcd's count; `at` and Page::revision,
  // too. at = 0: now. Expired if that is compacted, and something was written since.
  Result<store::Page> page(std::string_view prefix, std::string_view after, size_t limit, int64_t at);
  // Those of all pages. `at` has to be given.
  Status each(std::string_view prefix, int64_t at, const std::function<Status(const store::Value&)>& take);

  // Conflict where the state has changed since `seen`, somebody else's keys are in the place of a first one, or,
  // if it has to be `alone`, a server runs.
  Status set_state(const Look& seen, const State& state, bool alone);
  // Closes it for that reason, which takes that no server runs; empty: opens it.
  Status set_closed(const std::string& why);
  // Conflict if there is any key below the prefix.
  Status check_vacant();
  // A state whose revisions are far beyond `revision` and all that was seen.
  static State state_after(const Look& seen, int64_t revision);

  // An ordinary snapshot. Servers may write meanwhile.
  Result<store::SnapshotInfo> save(const std::string& to, const std::vector<store::AttachedFile>& files);
  // Replaces all values and keys of the cluster by those of a snapshot, which keep their revisions; later ones are
  // greater than those, than `seen`, and than all that were given out here. No server may run. It leaves the state
  // closed, saying `why`, from before the first change; set_closed() opens it. `notes` are further keys and values.
  Status load(const std::string& snapshot, int64_t seen, const std::string& why,
              const std::map<std::string, std::string>& notes = {});

  Gateway gateway;
  const Names names;
};

}  // namespace skerry::etcd
