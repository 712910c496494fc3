// Service serves the CRI socket. It shows the node's pods, containers and images, and runs commands in containers.
#pragma once

#include <string>
#include <vector>

#include "node/common/kubelet_routes.h"
#include "node/common/options.h"
#include "node/cri/exec_tickets.h"
#include "node/kubelet/kubelet_server.h"
#include "node/plugins/grpc/lazy_server.h"

namespace skerry::cri {

class Service {
 public:
  // All references must outlive it.
  Service(runtime::Runtime& runtime, agent::KubeletApi& node, const agent::AgentOptions& options, std::string image_dir,
          const Clock& clock)
      : runtime_(runtime),
        node_(node),
        options_(options),
        image_dir_(std::move(image_dir)),
        clock_(clock),
        tickets_(clock) {}

  // The kubelet API carries the streams of commands.
  void add_routes(agent::KubeletRoutes& routes);
  Status start(os::HostWatch& host, const std::string& socket, agent::KubeletServer& kubelet);
  void stop() { server_.stop(); }

 private:
  std::vector<grpc::Route> routes();
  Json sandboxes() const;
  Json containers() const;
  Result<Json> version(const Json& request) const;
  Result<Json> list_images(const Json& request) const;
  Result<Json> image_status(const Json& request) const;
  Result<Json> image_usage(const Json& request) const;
  Result<Json> list_stats(const Json& request) const;
  Result<Json> stats(const Json& request) const;
  Result<Json> exec(const Json& request);

  runtime::Runtime& runtime_;
  agent::KubeletApi& node_;
  const agent::AgentOptions& options_;
  const std::string image_dir_;
  const Clock& clock_;
  agent::KubeletServer* kubelet_ = nullptr;  // It is set before the first ticket exists.
  ExecTickets tickets_;
  grpc::LazyServer server_;
};

}  // namespace skerry::cri
