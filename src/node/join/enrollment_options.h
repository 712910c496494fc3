// The settings with which an agent finds its server, joins it and renews its certificates.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "kube/auth/token_source.h"

namespace skerry::app {

struct EnrollmentOptions {
  std::string server;                         // the server's URL
  std::vector<std::string> fallback_servers;  // URLs to try if it is unreachable
  bool lan_discovery = false;                 // whether to search the LAN for it as well
  auth::TokenSource token;
  std::string tpm_device;  // protects the node's key; empty for none
  // Called at each use, because a replacement node takes over the name of the node that it replaces.
  std::function<std::string()> node_name;
};

}  // namespace skerry::app
