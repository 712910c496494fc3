// Whether an installation reads k3s's files in /etc/rancher/k3s.
//
// A file that k3s left behind must not change a cluster that was set up without it, and a cluster that was set up with
// it must not lose its settings later. So the first start records the decision in the data directory.
#pragma once

#include <string>

#include "lib/base/result.h"

namespace skerry::app {

inline constexpr char kK3sConfigFile[] = "/etc/rancher/k3s/config.yaml";
inline constexpr char kK3sRegistriesFile[] = "/etc/rancher/k3s/registries.yaml";

enum class K3sFiles {
  kNever,        // the data directory was set up without them
  kAsFallback,   // each is read while Skerry has none of its own
  kConfigInUse,  // config.yaml has been read before, and stays in use below Skerry's own settings
};

// kAsFallback for a data directory that is new.
K3sFiles recorded_k3s_files(const std::string& data_dir);
// The directory `agent` in `data_dir` must exist.
Status record_k3s_files(const std::string& data_dir, K3sFiles use);

// Has k3s stored a cluster or a node there? Skerry would overwrite its tokens and certificates.
bool holds_k3s_data(const std::string& data_dir);

}  // namespace skerry::app
