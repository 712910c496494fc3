// How a server becomes a member and opens its store as one: the first of a cluster, by joining, or as the lone
// survivor. What is to be done, member_files.h decides.
#pragma once

#include <memory>
#include <string>

#include "control/cluster/datastore.h"
#include "store/raft/member.h"
#include "store/raft_transport/tls_transport.h"
#include "store/replicated/replicated_store.h"

namespace skerry::app {

// What the others are to know of this server, while it has the addresses `node_ip`; without its id. Its details are
// {"url", "version", "shared": shared_fingerprint()}.
Result<raft::Member> own_member(const ClusterOptions& options, const Layout& layout, const std::string& node_ip);

// Notes what this start is to do; a server that joins gets the cluster's files.
Status prepare_member(const DatastoreParts& parts);

struct OpenMember {
  std::unique_ptr<peers::TlsTransport> transport;
  std::unique_ptr<replica::ReplicatedStore> store;
};
// After that. One that joins waits until it has the cluster's objects; no other waits for anybody.
Result<OpenMember> open_member(const DatastoreParts& parts, const store::SqliteOptions& file);

}  // namespace skerry::app
