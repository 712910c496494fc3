// Datastore: the one place that knows which kind of store this server has, and opens it.
//
// What is on the disk decides before the settings do: a member stays one, whatever flags it is started with.
#pragma once

#include <memory>
#include <string>

#include "control/cluster/cluster_options.h"
#include "kube/layout/layout.h"
#include "lib/base/clock.h"
#include "lib/base/random.h"
#include "lib/base/result.h"
#include "store/store/cipher.h"
#include "store/store/store.h"

namespace skerry::app {

class Membership;

enum class StoreKind { kSqlite, kRaft, kEtcd };

// The file of SQLite, of a single server and of a member alike.
inline std::string state_file(const Layout& layout) { return layout.server_dir() + "/state.db"; }
// What makes this server a member: who it is, and Raft's log.
inline std::string member_dir(const Layout& layout) { return layout.server_dir() + "/member"; }
// Is or was this server a member of several? Also where it does not run.
bool is_member(const Layout& layout);
StoreKind store_kind(const ClusterOptions& options, const Layout& layout);
// For opening it. Fails if the data directory cannot be examined, so that a member's replica is never used alone.
Result<StoreKind> checked_store_kind(const ClusterOptions& options, const Layout& layout);

struct DatastoreParts {
  const ClusterOptions& options;
  const Layout& layout;
  std::string node_ip;  // this machine's addresses, "192.0.2.1,2001:db8::1"; may be empty
  const Clock& clock;
  Random& random;
};

// Before keys and certificates are read: a server that joins others gets what all servers share.
Status prepare_datastore(const DatastoreParts& parts);

struct Datastore {
  std::shared_ptr<Membership> membership;  // null unless it is kRaft
  std::shared_ptr<store::Store> store;
};
// `cipher` and what `parts` refers to outlive it.
Result<Datastore> open_datastore(const DatastoreParts& parts, const store::Cipher* cipher);

}  // namespace skerry::app
