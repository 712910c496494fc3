// PodResources serves kubelet's API of that name, from which GPU exporters learn which container has which device.
//
// The socket appears with the other directories for plugins (node/plugins/plugins.h).
#pragma once

#include <functional>
#include <vector>

#include "node/devices/devices.h"
#include "node/plugins/grpc/lazy_server.h"

namespace skerry::agent {

class PodResources {
 public:
  // Construct it before `plugins` starts, and stop it after that has stopped.
  PodResources(os::HostWatch& host, Plugins& plugins, const Devices& devices, std::function<std::vector<Json>()> pods);
  void stop() { server_.stop(); }

 private:
  Status listen(os::HostWatch& host, const std::string& directory);
  Json list() const;
  Result<Json> get(const Json& request) const;

  const Devices& devices_;
  const std::function<std::vector<Json>()> pods_;
  grpc::LazyServer server_;
};

}  // namespace skerry::agent
