// Which of a cluster's servers to speak to, where the kubeconfig names several.
//
// They are asked before a command sends anything, so that a write goes to one that serves and never has to be repeated.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "kube/kubeconfig/rest_config.h"
#include "lib/http/client.h"

namespace skerry::kubectl {

// A server whose machine has acknowledged nothing for so long is left.
inline constexpr std::chrono::seconds kSilentServer{8};

std::vector<std::string> all_servers(const kubeconfig::RestConfig& config);  // the context's own first

// The first that answers and is not cut off from the majority; else the first that answers at all, which still shows
// what it has; else `fallback`. Of a single server nothing is asked.
std::string choose_server(http::Client& client, const std::vector<std::string>& servers, const std::string& fallback);

}  // namespace skerry::kubectl
