// LocalApi: what this node answers to commands on its own machine, over a socket, with or without its server.
//
// It is the API as far as the node has it, for reading: its pods with the status they have now, Services,
// EndpointSlices, Nodes, and the ConfigMaps its pods use; log, exec, attach and portforward of its own containers.
// Secrets are not in it. Each answer carries a Warning that says whose copy it is and how old, which kubectl shows.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/agent.h"
#include "agent/kubelet_server.h"
#include "api/request.h"
#include "api/resource.h"
#include "apiserver/route.h"
#include "base/clock.h"
#include "http/unix_server.h"

namespace skerry::app {

// How the node stands with its server.
struct Uplink {
  bool reachable = true;
  std::optional<std::chrono::nanoseconds>
      silence;                 // since its last answer; none: it has not answered since this process began
  bool among_servers = false;  // this machine is one of several servers, which knows no such time
};

// Answers with silence_text() while the server cannot be reached, and with nothing otherwise.
inline constexpr std::string_view kUplinkPath = "/uplink";

// Pure: since when the server is silent.
std::string silence_text(const Uplink& uplink);
// Pure: what kubectl shows beside an answer.
std::string copy_warning(const std::string& node, const Uplink& uplink);
// Pure: a get or list over the copies the node has of one resource.
Result<api::Response> read_copies(const api::Resource& row, const apiserver::Route& route, const api::Options& options,
                                  const std::vector<api::ObjectPtr>& copies);

class LocalApi {
 public:
  // References outlive it. `uplink` may be called by any thread.
  LocalApi(const std::string& socket, std::string node, agent::Agent& agent, agent::KubeletServer& kubelet,
           const Clock& clock, std::function<Uplink()> uplink);

  Status start() { return server_.start(); }
  void stop() { server_.stop(); }

 private:
  Status serve(const http::Request& request, http::ResponseWriter& writer);
  Status serve_stream(const http::Request& request, http::ResponseWriter& writer, const apiserver::Route& route);

  const std::string node_;
  agent::Agent& agent_;
  agent::KubeletServer& kubelet_;
  const Clock& clock_;
  const std::function<Uplink()> uplink_;
  http::UnixServer server_;
};

}  // namespace skerry::app
