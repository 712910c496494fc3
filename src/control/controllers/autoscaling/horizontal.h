// HorizontalAutoscaler: keeps the scale of what HorizontalPodAutoscalers name (`proposal.h` and `pace.h` decide).
#pragma once

#include <atomic>
#include <map>
#include <memory>

#include "control/controllers/autoscaling/metric_reader.h"
#include "control/controllers/autoscaling/pace.h"
#include "lib/base/fair_shares.h"
#include "lib/base/guarded.h"

namespace skerry::controllers {

class HorizontalAutoscaler final : public Part {
 public:
  HorizontalAutoscaler(Context& context, api::MetricSources sources, TriggerMetrics triggers, milliseconds period);
  void stop() override;
  Result<Outcome> reconcile(const Key& key) override;

 private:
  // Of one autoscaler, between its rounds.
  struct Memory {
    std::string uid;
    ScalingPace pace;
    MonoTime looked{}, written{};
    std::atomic<bool> called{false};  // a connection has begun to wait since its last round
  };
  struct Round;
  struct Decision {
    int64_t replicas;
    std::string why;
  };

  std::shared_ptr<Memory> memory_of(const api::Object& autoscaler);
  Status scale(Round& round);
  Status rescale(Round& round, const api::Gvr& gvr, Json scale, const Decision& decision);
  // These three: none where the metrics do not tell; the round says why.
  std::optional<Decision> decide(Round& round, const Json& scale);
  std::optional<int64_t> wanted_replicas(Round& round, const Json& scale);
  std::optional<int64_t> highest_proposal(Round& round, const api::LabelSelector& selector,
                                          const ScaledWorkload& workload);
  Result<Proposal> propose(Round& round, const ScalingMetric& metric, const api::LabelSelector& selector,
                           const ScaledWorkload& workload);
  // All autoscalers that have any of these pods, this one among them.
  std::vector<std::string> claimants(const Round& round, const api::LabelSelector& selector,
                                     const std::vector<api::ObjectPtr>& pods);
  Status write(Round& round, Json autoscaler);
  void listen_for_connections();
  void on_waiting_connection(const api::Object& event);

  const milliseconds period_;
  const MetricReader reader_;
  client::Cache& autoscalers_;
  client::EventRecorder events_;
  FairShares rounds_;  // by namespace: its pods decide how long a round takes
  Guarded<std::map<Key, std::shared_ptr<Memory>>> memories_;
  Guarded<std::map<Key, api::LabelSelector>> selectors_;
  Guarded<std::unique_ptr<client::Cache>> waiting_;  // nodes' events; null until an autoscaler counts connections
};

}  // namespace skerry::controllers
