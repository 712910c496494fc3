// A Connection to a port of a pod, through the API server's port-forward over a WebSocket.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "kube/kubeconfig/rest_config.h"
#include "ops/disk_import/sender.h"

namespace skerry::disk_import {

// The connection ends when `interrupted` is set, or when a write makes no progress for five minutes. If nothing
// listens on the port, the first read fails with ServiceUnavailable.
Result<std::unique_ptr<Connection>> forward_port(const kubeconfig::RestConfig& config, const std::string& pod_path,
                                                 uint16_t port, const Clock& clock,
                                                 const std::atomic<bool>& interrupted);

}  // namespace skerry::disk_import
