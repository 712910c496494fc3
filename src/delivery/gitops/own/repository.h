// `skerry server --gitops`: the Source and the Application kube-system/gitops and their Secrets, written at each start.
#pragma once

#include <string>

#include "delivery/gitops/part.h"

namespace skerry::gitops {

struct RepositorySettings {
  std::string url{}, ref{}, path{}, interval{};
  std::string token_file{}, ssh_key_file{}, known_hosts_file{}, ca_file{}, signers_file{}, age_key_file{};
  bool only_source = false;  // a hub's repository is for its sites

  // The field of a Source for that URL: "git", "oci" or "archive".
  std::string origin() const;
};

Guest follow_repository(RepositorySettings settings);

}  // namespace skerry::gitops
