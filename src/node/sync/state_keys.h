// The key spaces of NodeState, grouped by the module that writes them. Each is a whole key or, where its comment starts
// with "+", a prefix. The strings are part of the file format and of node backups, so they must never change.
#pragma once

#include <array>

namespace skerry::agent::state_keys {

// node/sync
inline constexpr const char* kCluster = "cluster";      // the cluster's identity and the highest revision seen
inline constexpr const char* kPodStatuses = "status/";  // + pod UID: an unsent status
inline constexpr const char* kTokens = "token/";        // + Tokens::key() or PodCertificates::key(): a credential
inline constexpr const char* kEvents = "event/";        // + name: an unsent event

// node/pods
inline constexpr const char* kStaticPods = "static/";   // + namespace/name: a static pod and its file
inline constexpr const char* kCronRuns = "cron-run/";   // + namespace/name/time: an offline CronJob run
inline constexpr const char* kCronSent = "cron-sent/";  // + namespace/name: the last run that the server sent

// node/devices
inline constexpr const char* kDevices = "device/";               // + resource/[pod UID]: a resource or an allocation
inline constexpr const char* kDeviceClaims = "device-claim/";    // + claim UID: a prepared ResourceClaim
inline constexpr const char* kDeviceDrivers = "device-driver/";  // + name: a driver that may own ResourceSlices

// node/volumes. A path is absolute, so it supplies the slash.
inline constexpr const char* kVolumeUses = "volume-use/";               // + pod UID/volume: a volume in use
inline constexpr const char* kVolumesMade = "volume-made";              // + path: a local volume that was set up
inline constexpr const char* kVolumesSince = "volume-notes-since";      // when kVolumesMade began to be recorded
inline constexpr const char* kReplicatedVolumes = "volume-replicated";  // + path: {id, namespace, claim, bytes}
inline constexpr const char* kAttachments = "attachment/";              // + volume: its CSI publish context
inline constexpr const char* kFormattedDevices = "volume-device/";      // + volume: the claim that has data on it
inline constexpr const char* kIscsiLogins = "iscsi-login/";             // + target/portal/interface: a session

// net/policy, which cannot include this file.
inline constexpr const char* kNetworkPolicy = "policy-";  // + "state", or + "pod/" and a pod UID

// node/networking
inline constexpr const char* kMeshKey = "mesh-key";  // the node's certificate and key in the mesh

// ops/local_api. The first key space contains the others.
inline constexpr const char* kLocal = "on-site/";
inline constexpr const char* kLocalChanges = "on-site/changes";             // changes that are not merged yet
inline constexpr const char* kLocalOfflineSince = "on-site/silent-since";   // when the uplink went down
inline constexpr const char* kLocalOldAddresses = "on-site/old-addresses";  // forwarded pod addresses
inline constexpr const char* kLocalPods = "on-site/pod/";                   // + UID: a pod created on the node
inline constexpr const char* kLocalWorkloads = "on-site/workload/";         // + UID: a changed workload
inline constexpr const char* kLocalHeldPods = "on-site/held/";              // + UID: a pod kept from running

// NodeState asserts that each key it writes starts with one of these. None may be a prefix of another.
inline constexpr std::array kAll{
    kCluster,     kPodStatuses,  kTokens,        kEvents,     kStaticPods,  kCronRuns,        kCronSent,
    kDevices,     kDeviceClaims, kDeviceDrivers, kVolumeUses, kVolumesMade, kVolumesSince,    kReplicatedVolumes,
    kAttachments, kIscsiLogins,  kNetworkPolicy, kLocal,      kMeshKey,     kFormattedDevices};

}  // namespace skerry::agent::state_keys
