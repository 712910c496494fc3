// AnalysisController: measures the metrics of AnalysisRuns when they are due, until each run has its verdict.
#pragma once

#include <set>

#include "delivery/rollouts/objects.h"
#include "delivery/rollouts/providers.h"
#include "kube/client/controller.h"
#include "kube/client/events.h"

namespace skerry::rollouts {

class AnalysisController final : client::Reconciler {
 public:
  AnalysisController(client::AddOnContext& context, client::EventRecorder& events);
  void start() { queue_.start(); }
  void stop();

 private:
  Result<client::Outcome> reconcile(const client::Key& key) override;
  Result<client::Outcome> carry_on(const api::Object& object, Json run);
  // Invalid where the run cannot be made sense of.
  Result<client::Outcome> measure(const api::Object& run, const Json& spec, Json& status);
  Result<Arguments> arguments_of(const std::string& ns, const Json& spec, std::vector<std::string>& secrets);
  std::string now() const { return format_rfc3339(context_.clock.now()); }

  client::AddOnContext& context_;
  client::EventRecorder& events_;
  Providers providers_;
  Stamps stamps_;
  Guarded<std::multiset<std::string>> busy_;  // the namespace of each run that is being measured
  client::Controller queue_;
};

}  // namespace skerry::rollouts
