// DeviceGrant: what plugins and drivers give a container, and how it gets into the container's configuration.
#pragma once

#include <string>
#include <vector>

#include "lib/json/json.h"
#include "node/runtime/runtime.h"

namespace skerry::agent {

// Who asks. What was prepared for one sandbox is prepared again for the next: the machine may have booted in between.
struct DeviceAsk {
  const Json& pod;
  const Json& container;
  std::string uid, sandbox;
  uint32_t attempt = 0;
};

struct DeviceGrant {
  bool ready = true;                     // false: the pod is woken when there is news
  std::string reason, problem;           // for an event; empty while nothing has failed
  std::vector<Json> allocations;         // device plugins' answers (protocol.h)
  std::vector<std::string> cdi_devices;  // "vendor.com/class=name"

  void wait(const char* why, const std::string& what) {
    ready = false;
    if (!problem.empty()) return;
    reason = why;
    problem = what;
  }
};

// Reads the specifications of the Container Device Interface in `cdi_dirs`, if a device of that kind is named.
Status apply_device_grant(const DeviceGrant& grant, const std::vector<std::string>& cdi_dirs,
                          runtime::ContainerConfig& config);

}  // namespace skerry::agent
