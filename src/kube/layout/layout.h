// Layout: where things are, from the settings of a command. Absolute paths.
#pragma once

#include <sys/types.h>

#include <string>

#include "lib/base/result.h"

namespace skerry::app {

struct Layout {
  std::string data_dir;  // durable
  std::string run_dir;   // gone with a reboot
  std::string instance;

  std::string server_dir() const { return data_dir + "/server"; }
  std::string agent_dir() const { return data_dir + "/agent"; }
  std::string network_dir() const { return agent_dir() + "/network"; }
  std::string token_file() const { return server_dir() + "/token"; }
  std::string node_password_file() const {
    return agent_dir() + "/node-password";
  }  // by which the cluster knows this machine
  std::string pin_dir() const { return run_dir + "/bpf"; }
  std::string policy_pin_dir() const { return run_dir + "/policy-bpf"; }
  std::string dns_file() const { return run_dir + "/dns"; }          // held by the process that answers
  std::string ready_file() const { return run_dir + "/ready"; }      // the process' number, while it is ready
  std::string trouble_file() const { return run_dir + "/trouble"; }  // why the server does not serve, while it does not
  std::string api_socket() const { return run_dir + "/api.sock"; }   // see local_api.h
  std::string cri_socket() const { return run_dir + "/cri.sock"; }
  std::string conventional_names_marker() const { return agent_dir() + "/conventional-names"; }
  std::string upgrade_dir() const { return data_dir + "/upgrade"; }
  std::string public_socket() const { return run_dir + ".sock"; }  // the same, for those who are not root
  std::string lock_file() const;
  // What the runtime calls its instance: cgroups need a name also where links do not.
  std::string runtime_instance() const { return instance.empty() ? "default" : instance; }
};

// Makes the folders that belong to it (mode 0700). BadRequest on a bad instance name.
Status create_directories(const Layout& l);
std::string absolute_folder(const std::string& path);  // no "..", no "/" at the end
// Where a server writes the administrator's kubeconfig unless it is told: each instance has its own.
std::string default_kubeconfig(const std::string& instance);
// At most four of [a-z0-9].
bool valid_instance(const std::string& name);

// The process that has the data directory, 0 if none.
pid_t running_process(const Layout& layout);

// Holds data_dir's lock for this process; Conflict if another has it. The lock goes with the process.
Status lock_data_dir(const Layout& layout);
// Moves the lock, which this process holds, to lock/lock. Commit 7a9bd3d9 and earlier then cannot start, instead of
// taking encrypted files for damaged ones.
Status lock_out_earlier_releases(const Layout& layout);

}  // namespace skerry::app
