// Prober: one attempt of a probe, or one run of a hook's exec or httpGet. It blocks until the timeout at most.
#pragma once

#include <chrono>
#include <stop_token>
#include <string>

#include "lib/base/result.h"
#include "lib/json/json.h"
#include "node/runtime/runtime.h"

namespace skerry::agent {

struct ProbeTarget {
  std::string container_id;
  std::string pod_ip;        // of the host with hostNetwork
  const Json& container;     // for named ports, and variables in a probe's command
  std::stop_token cancel{};  // ends an attempt over the network; a command ends with its container
};

struct ProbeResult {
  enum class Kind {
    kSuccess,
    kWarning,  // counts as a success
    kFailure,
    kError,    // the probe could not be made, or its response could not be read: reported, but not counted
    kUnknown,  // the container has exited or is frozen: neither reported nor counted
  };
  Kind kind = Kind::kSuccess;
  std::string output{};  // for the event
};

// The fields of `container` that a ProbeTarget needs.
Json probe_context(const Json& container);

// `handler` holds exec, httpGet, tcpSocket or grpc.
ProbeResult probe_once(runtime::Runtime& runtime, const Json& handler, const ProbeTarget& target,
                       std::chrono::milliseconds timeout);
ProbeResult run_command(runtime::Runtime& runtime, const std::vector<std::string>& command, const ProbeTarget& target,
                        std::chrono::milliseconds timeout);

// A named or numeric port of the container. Invalid if there is none.
Result<uint16_t> resolve_port(const Json& port, const Json& container);

}  // namespace skerry::agent
