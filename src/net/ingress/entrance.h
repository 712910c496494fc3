// Entrance: keeps a node's proxy process in step with its mirror. There is one only while it has something to serve,
// and it goes on serving when the entrance stops.
// Threads: one reconcile at a time on the executor.
#pragma once

#include <functional>
#include <memory>
#include <set>

#include "kube/client/event_sink.h"
#include "kube/client/node_sources.h"
#include "lib/base/executor.h"
#include "lib/http/headers.h"
#include "lib/http/tls.h"
#include "net/ingress/proxy_process.h"
#include "net/ingress/rules.h"
#include "net/loadbalancer/fitness.h"
#include "net/policy/mesh_feed.h"

namespace skerry::ingress {

class Entrance {
 public:
  // Another API that the proxy serves.
  struct Guest {
    // Once. It keeps the Secrets that it names in the mirror, and calls `changed` when it would add something else.
    std::function<void(const std::function<void()>& changed)> follow;
    // Its rules, as the mirror has them now. It looks objects up through `find`, which returns null for a missing one.
    std::function<Json(const std::function<api::ObjectPtr(const client::Reference&)>& find)> rules;
    GuestTranslator translate;
  };
  // The node's certificate in the mesh.
  struct MeshKey {
    std::function<Result<http::ServerTls>()> get{};
    // Gets whether a proxy accepts tunnels with it, after each update of the mesh. It must not block.
    std::function<void(bool is_serving)> publish{};
  };
  struct Parts {
    std::string node;
    client::NodeSources& mirror;                               // not started yet; calls it until it is stopped
    std::function<Result<http::ServerTls>()> own_certificate;  // for hosts that have none
    client::EventSink& events;
    Executor& executor;
    Guest guest;
    ProxyOptions process;
    // Gets the TCP ports on which Ingresses are served, for the host's firewall. Gateways are reached through Services.
    std::function<void(const std::set<uint16_t>&)> serves_on = nullptr;
    // Gets whether all, some or none of those ports work, for the election of the floating address.
    std::function<void(balancer::Fitness)> report_fitness = [](balancer::Fitness) {};
    policy::MeshFeed* mesh = nullptr;  // outlives it
    MeshKey mesh_key{};
  };
  static std::unique_ptr<Entrance> make(Parts parts);
  virtual ~Entrance() = default;

  // Once the sources have what was on disk.
  virtual void start() = 0;
  virtual void stop() = 0;

  // Any thread.
  virtual Json requests(const http::Query& query) = 0;  // api::kRequestsPath
  virtual Json challenges() const = 0;                  // issuer::kChallengesPath
};

}  // namespace skerry::ingress
