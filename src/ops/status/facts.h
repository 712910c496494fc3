// Facts: everything that `skerry status` has observed, before any of it is judged.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "lib/base/clock.h"
#include "lib/base/disk_info.h"
#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::status {

enum class Role { kUnknown, kServer, kAgent, kHub, kWitness };
enum class Process {
  kNoAccess,  // this user may not read the data directory
  kNotInstalled,
  kStopped,
  kStarting,
  kRunning,
};

// The initial value of each observation, so that one that was never made cannot pass as healthy.
inline Error not_checked() { return {Reason::kUnknown, "not checked"}; }

// How to address this instance from a shell.
struct Commands {
  std::string status = "skerry status";
  std::string flags{};          // appended to other subcommands; empty, or starts with a space
  std::string upgrade_flags{};  // what `skerry upgrade` needs in addition
  std::string kubectl = "skerry kubectl", local_kubectl = "skerry kubectl --local";
  std::string start{}, restart{}, log{};  // empty without a service
};

struct Certificate {
  std::string name;
  Result<WallTime> expires;
  seconds warn_before;  // automatic renewal should have happened by then
  bool is_ca = false;   // A CA is not renewed automatically.
};

struct FailedUpgrade {
  std::string version, message;
  WallTime time;
};

struct Facts {
  WallTime now{}, build_time{};
  std::string name{}, version{}, data_dir{};
  Role role = Role::kUnknown;
  bool has_node = false;
  Commands commands{};
  std::vector<std::string> other_services{};
  std::vector<std::string> secrets{};  // values to hide wherever a message repeats them

  Process process = Process::kNoAccess;
  int pid = 0;
  std::string exit_error{};  // why the last run failed, if it did
  Status responds = not_checked();
  std::vector<std::string> config_errors{};
  Result<DiskInfo> disk = not_checked();
  uint64_t memory_bytes = 0, available_memory_bytes = 0;
  std::vector<Certificate> certificates{};
  std::optional<FailedUpgrade> failed_upgrade{};

  // From this machine's node. Lists of objects are arrays, here and below.
  std::string data_path_fault{};
  Result<Json> local_pods = not_checked();
  Result<Json> node_uplink = not_checked();  // a string: empty if connected, or else since when it is not

  // On an agent.
  std::string server_url{};
  bool joined = false;
  Status server_probe = not_checked();

  // From this machine's server. NotFound means that the cluster has no such object or resource.
  std::vector<std::string> stale_addresses;  // settings with an address that the machine lacks
  std::string server_start_error{};
  std::string enrollment{};  // what it waits for, while it enrolls
  Status api_ready = not_checked();
  bool is_member = false;
  Result<Json> members = not_checked();
  Result<Json> api_endpoints = not_checked();  // the EndpointSlice default/kubernetes
  Result<Json> nodes = not_checked();          // on an agent, only its own
  Result<Json> pods = not_checked(), upgrade_plans = not_checked();
  Result<Json> deployments = not_checked(), services = not_checked();
  Result<Json> sources = not_checked(), applications = not_checked();
  Result<Json> jobs = not_checked(), cron_jobs = not_checked(), kube_system = not_checked();
  Result<Json> claims = not_checked(), backup_schedules = not_checked(), restore_states = not_checked();
  Result<Json> datastore = not_checked();  // the answer of health::kDatastorePath
  Result<Json> fleets = not_checked(), sites = not_checked();

  // On a site. The stored status outlives the controller that wrote it, so only `live_site` shows the link.
  std::string hub_url{};
  Result<Json> site_status = not_checked();
  Result<Json> live_site = not_checked();  // from the leader: `running`, and if so the keys of the stored status
};

}  // namespace skerry::status
