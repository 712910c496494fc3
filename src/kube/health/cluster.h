// The causes of nodes, servers, the datastore, upgrades and certificates.
#pragma once

#include <optional>
#include <string>

#include "kube/health/cause.h"

namespace skerry::health {

// What such a node and its pods last reported is stale.
bool is_unreachable(const Json& node);
// Messages by reason (kube/api/node_backup_faults.h).
Json node_backup_faults(const Json& node);
// What keeps a ready node from setting up a part of its pod network, or "".
std::string pod_network_fault(const Json& node);
// The message of the condition HostDegraded, or "" if it lists nothing but that fault.
std::string missing_host_features(const Json& node);
Causes node_causes(const Json& node);

// `slice` is the EndpointSlice default/kubernetes. The array `nodes` gives names to its addresses.
Causes server_causes(const Json& slice, const Json& nodes);

// A GET returns {} if the datastore has answered a probe. Otherwise it returns `seconds`, the time since the first
// probe that did not succeed, and `error` if a probe has failed. With Raft, each other voter that has a fault is in
// `failingDisks` with its error, in `silentServers` if its heartbeats have stopped, or in `missingServers` if the list
// of servers lacks it. With etcd, the last two are about the registered servers.
// `witnessFault` is the error of a server that cannot use the witness. `snapshotFaults` has the messages of this
// server's lasting failures to take or upload snapshots, by reason. `storedBytes` and `limitBytes` are there from
// 90% of store-limit on, and `diskFull` while the store refuses new objects for that reason.
inline constexpr char kDatastorePath[] = "/v1-skerry/datastore";
// Until then the severity is Unknown, because the disk may only be slow.
inline constexpr seconds kDatastoreTimeout{10};
std::optional<Cause> datastore_cause(const Json& probe, WallTime now);
std::optional<Cause> shortage_cause(const Json& probe);
// Of the other servers, and of this one's snapshots and store-limit. server_causes() also reports the silent servers,
// until they go missing after an hour.
Causes member_causes(const Json& probe);

std::optional<Cause> upgrade_cause(const Json& plan);

struct CertificateLifetime {
  std::string name{};  // of a server's certificate, or "NAMESPACE/NAME" of a Secret
  WallTime not_before{}, not_after{};

  // It has less than 30 days left, and less than a quarter of its lifetime, so its renewal is overdue.
  bool is_expiring(WallTime now) const;
};
std::optional<Cause> certificate_cause(const CertificateLifetime& certificate, WallTime now);

}  // namespace skerry::health
