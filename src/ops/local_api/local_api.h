// LocalApi: what this node answers to commands on its own machine, over a socket, with or without its server.
//
// It is the API as far as the node has it: its pods with the status they have now, their workloads and ConfigMaps,
// Services, EndpointSlices, Nodes; log, exec, attach and portforward of its own containers. Secrets are not in it. Each
// answer carries a Warning that says whose copy it is and how old, which kubectl shows. Writes (local_writes.cc) become
// changes of the Site (src/ops/local_api). Root may do all; others show a certificate, and have the rights last heard
// of.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "control/apiserver/render.h"
#include "control/apiserver/route.h"
#include "kube/api/request.h"
#include "kube/api/resource.h"
#include "lib/base/clock.h"
#include "lib/http/unix_server.h"
#include "node/agent/agent.h"
#include "node/kubelet/kubelet_server.h"
#include "ops/local_api/site.h"

namespace skerry::app {

// How the node stands with its server.
struct Uplink {
  bool reachable = true;
  std::optional<std::chrono::nanoseconds>
      silence;                 // since its last answer; none: it has not answered since this process began
  bool among_servers = false;  // this machine is one of several servers, which knows no such time
  std::optional<std::chrono::nanoseconds> earlier_silence{};  // that began before this process did
};

// Answers with silence_text() while the server cannot be reached, and with nothing otherwise.
inline constexpr std::string_view kUplinkPath = "/uplink";
// Answers with the fault of the pod network, and with nothing if it works.
inline constexpr std::string_view kPodNetworkPath = "/pod-network";

// Pure: since when the server is silent.
std::string silence_text(const Uplink& uplink);
// Pure: what kubectl shows beside an answer.
std::string copy_warning(const std::string& node, const Uplink& uplink);
// Pure: a get or list over the copies the node has of one resource.
Result<api::Response> read_copies(const api::Resource& row, const apiserver::Route& route, const api::Options& options,
                                  const std::vector<api::ObjectPtr>& copies);

// Pure: the subresource of a Deployment or StatefulSet.
Json scale_of_workload(const Json& workload);

class LocalApi {
 public:
  // References outlive it. `uplink` may be called by any thread. Without a site it is for root, and for reading.
  LocalApi(const std::string& socket, std::string node, agent::Agent& agent, agent::KubeletServer& kubelet,
           onsite::Site* site, const Clock& clock, std::function<Uplink()> uplink);

  Status start(const std::string& public_socket);
  void stop();

 private:
  struct Person {
    bool root = false;
    api::UserInfo user;       // of his certificate; no name: he has shown none
    std::string certificate;  // PEM
  };
  Result<Person> authenticate(const http::Request& request) const;
  Status authorize(const Person& person, const apiserver::Route& route, const api::Options& options) const;
  Uplink uplink() const;
  std::vector<api::ObjectPtr> copies(const api::Gvr& gvr) const;
  Status serve_watch(const api::Resource& row, const apiserver::Route& route, const api::Options& options,
                     apiserver::EventRenderer& renderer, http::ResponseWriter& writer);
  // local_writes.cc. Null: it has answered.
  Result<api::ObjectPtr> write(const http::Request& request, http::ResponseWriter& writer, const Person& person,
                               const apiserver::Route& route, api::Options options, const api::Resource& row);
  Status serve(const http::Request& request, http::ResponseWriter& writer);
  Status serve_stream(const http::Request& request, http::ResponseWriter& writer, const apiserver::Route& route);

  const std::string node_;
  agent::Agent& agent_;
  agent::KubeletServer& kubelet_;
  onsite::Site* const site_;
  const Clock& clock_;
  const std::function<Uplink()> uplink_;
  std::atomic<bool> stopped_{false};
  Mutex write_turn_;
  http::UnixServer server_;
};

}  // namespace skerry::app
