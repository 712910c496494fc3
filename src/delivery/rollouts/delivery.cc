#include "delivery/rollouts/delivery.h"

#include "delivery/rollouts/analysis_controller.h"
#include "delivery/rollouts/rollout_controller.h"

namespace skerry::rollouts {
namespace {

class Delivery final : public client::AddOn {
 public:
  explicit Delivery(client::AddOnContext& context)
      : events_(context.client, context.executor, "rollouts-controller"),
        rollouts_(context, events_),
        analysis_(context, events_) {}

  void start() override {
    rollouts_.start();
    analysis_.start();
  }
  void stop() override {
    analysis_.stop();
    rollouts_.stop();
    events_.stop();
  }

 private:
  client::EventRecorder events_;
  RolloutController rollouts_;
  AnalysisController analysis_;
};

}  // namespace

std::vector<api::Gvr> delivery_kinds() {
  return {kRollouts, kAnalysisRuns, kAnalysisTemplates, kClusterAnalysisTemplates};
}

std::unique_ptr<client::AddOn> make_delivery(client::AddOnContext& context) {
  return std::make_unique<Delivery>(context);
}

}  // namespace skerry::rollouts
