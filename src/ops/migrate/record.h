// The record of this host's migration from k3s: what was planned, and how far it has come.
//
// It is in /etc, because the data directory may be on a disk that is not mounted. Later versions read it, so fields may
// be added but not changed.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "kube/layout/layout.h"
#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::migrate {

inline constexpr char kRecordDirectory[] = "/etc/skerry/migration";
inline constexpr char kConfigFile[] = "/etc/skerry/config.yaml";
inline constexpr char kRegistriesFile[] = "/etc/skerry/registries.yaml";

enum class Phase {
  kPreparing,    // Images are copied. k3s runs.
  kWaiting,      // The host is prepared, and waits for the other hosts.
  kFreezing,     // The API port is closed, and the first server copies the objects.
  kSwitching,    // k3s and its pods are stopped, and volumes are moved.
  kVerifying,    // Skerry runs, and the workloads are checked.
  kMigrated,     // Skerry runs, and a rollback is possible.
  kRollingBack,  // Any of the above is undone.
  kRolledBack,
  kFinishing,  // k3s is deleted.
  kFinished,
};
const char* phase_name(Phase phase);

// The first server copies the objects and decides for the site. The other hosts follow it.
enum class Role { kFirstServer, kServer, kAgent };

// Where a host's local-path volumes are under k3s and under Skerry. Both are empty if nothing changes.
struct StorageMove {
  std::string from{}, to{};
  bool renames = false;  // Otherwise `to` is the real path of `from`.
};

struct Record {
  Phase phase = Phase::kPreparing;
  std::string message{};  // the reason for a rollback
  Role role = Role::kFirstServer;
  std::string node{};                      // empty for a server without a node
  std::string address{};                   // of the first server under k3s, on that one
  std::string first_server{};              // its node name, on another server
  std::vector<std::string> server_urls{};  // where the first server may answer; on that one, the other servers
  std::vector<std::string> peer_urls{};    // the servers that have migrated; on a server, without the first one
  std::string balancer_url{};              // the entry of server_urls that is not a server's own address, if any
  std::vector<std::string> other_nodes{};  // that the first server switches with itself
  int64_t timeout_s = 0;
  bool is_forced = false;              // The user accepts the blockers that can be accepted.
  bool is_rollback_requested = false;  // A user has asked for it.
  bool may_skip_hosts = false;         // That user accepts that some hosts do not confirm it.
  int64_t verifications = 0;           // how often one has started
  bool has_served = false;             // Skerry's API has answered.
  std::string replicated_data{};       // the result of find_replicated_data() for k3s's objects

  std::string k3s_dir{}, k3s_service{}, k3s_executable{}, k3s_kubeconfig{};
  std::string executable{};
  Json settings{};            // the content of Skerry's config.yaml
  std::string environment{};  // the content of its environment file
  StorageMove storage{};
  std::vector<std::string> containerd{};  // the PATH variable, the executable and the arguments of k3s's containerd
  std::vector<std::string> sidecars{};    // "POD_UID/CONTAINER"

  app::Layout layout() const;
  std::string api_url(const std::string& host) const;
  std::string service() const { return role == Role::kAgent ? "skerry-agent" : "skerry"; }
  std::string kubelet_dir() const { return json::str(settings, "kubelet-dir", "/var/lib/kubelet"); }
  std::string kubeconfig() const { return json::str(settings, "write-kubeconfig", "/etc/skerry/skerry.yaml"); }
  uint16_t api_port() const { return static_cast<uint16_t>(json::integer(settings, "https-listen-port", 6443)); }
};

std::string record_path(const std::string& name);
// NotFound if no migration has begun.
Result<Record> read_record();
// Everything that was written to the file systems of k3s and Skerry before is durable first.
Status write_record(const Record& record);
Status sync_file_systems(const Record& record);

}  // namespace skerry::migrate
