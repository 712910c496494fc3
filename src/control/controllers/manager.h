// Manager: builds all controllers over one client and one set of caches, starts and stops them.
//
// Threads: a pool of its own for reconciles, which may wait for the disk or a webhook: all but their controller goes on
// meanwhile. The executor given is for what writes nothing (caches, the nodes' heartbeats). Cache handlers run on the
// client's watch thread. With nothing to do it does nothing but look at the nodes' heartbeats every ten seconds.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "control/controllers/autoscaling/trigger_metrics.h"
#include "control/controllers/node_monitor.h"
#include "kube/api/api_service.h"
#include "kube/api/catalog.h"
#include "kube/api/metrics.h"
#include "kube/auth/pki.h"
#include "kube/auth/tokens.h"
#include "kube/client/cache_set.h"
#include "kube/client/client.h"
#include "lib/base/clock.h"
#include "lib/base/executor.h"

namespace skerry::controllers {

struct ManagerOptions {
  std::string root_ca_pem;                 // published in every namespace; empty: not
  std::string api_service_ip;              // of the Service "kubernetes"; empty: it is not looked after
  std::vector<std::string> service_cidrs;  // of the ServiceCIDR "kubernetes"; empty: it is not made
  std::vector<std::string> dns_addresses;  // of the Service "kube-dns"; empty: it is not created
  std::vector<std::string> api_addresses;  // endpoints of the Service "kubernetes"; empty: not written
  std::string api_servers;                 // as api::kServersAnnotation has them; empty: there is one
  uint16_t api_port = 6443;
  // Of all pods, for each family; each node gets a part of each, of that length. Empty: none is given.
  std::vector<std::string> cluster_cidrs = {"10.42.0.0/16"};
  std::vector<int> node_cidr_bits = {24};
  std::string network_backend = "vxlan";
  size_t most_terminated_pods = 12500;
  std::string cron_time_zone;                     // See kube/api/cron_zone.h.
  std::function<std::string()> server_time_zone;  // If it is null, the server is in UTC.
  NodeMonitorOptions nodes;
  std::string version;  // of this Skerry; empty: those of nodes are not looked at
  // Asked when a namespace goes; null: no other server keeps anything.
  std::function<api::RemoteKinds()> remote_kinds;
  api::MetricSources metrics;      // empty: there are no autoscalers
  TriggerMetrics trigger_metrics;  // may be empty
  milliseconds autoscaler_period{15'000};
  bool reloads = true;  // Reloader's annotations are followed.
  // Signs the tokens of Secrets of type kubernetes.io/service-account-token; null: they stay empty.
  const auth::TokenSigner* signer = nullptr;
  // Signs certificates that are asked for; null: nobody does.
  const auth::Pki* pki = nullptr;
  std::string spiffe_trust_domain;        // It is empty if the SPIFFE signer is disabled.
  bool token_secret_per_account = false;  // as Kubernetes did until 1.23
  bool local_path = false;                // the storage class and its provisioner
  // Only those without which the API is not whole: in Kubernetes they are a part of the API server.
  bool only_for_api = false;
};

class Manager {
 public:
  // BadRequest where the options make no sense.
  static Result<std::unique_ptr<Manager>> create(ManagerOptions options, client::Client& client, Executor& executor,
                                                 const Clock& clock, const api::Catalog& catalog);
  ~Manager();  // stop()

  // What the controllers read. Others may share it; they add their handlers before start(), and outlive stop().
  client::CacheSet& caches();

  // Also listens to the catalog, which has one listener: of several managers only one runs at a time.
  void start();
  // The API servers have other addresses. Any thread.
  void set_api_addresses(std::vector<std::string> addresses, std::string servers);
  // Waits for running reconciles. The executor and the client must still be alive.
  void stop();
  // All caches are filled and the controllers at work.
  bool ready() const;

  struct ControllerStats {
    std::string name;
    uint64_t runs = 0, errors = 0;
    size_t queued = 0;
  };
  std::vector<ControllerStats> stats() const;  // for /metrics
  std::string volume_metrics() const;          // In the Prometheus text format.

 private:
  struct State;
  explicit Manager(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace skerry::controllers
