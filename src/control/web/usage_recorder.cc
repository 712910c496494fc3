#include "control/web/usage_recorder.h"

#include "kube/api/metrics.h"
#include "lib/json/quantity.h"

namespace skerry::web {
namespace {

void add_usage(Use& sum, const Json& holder) {
  sum.cores += static_cast<float>(json::Quantity::from_json(json::find(holder, {"usage", "cpu"})).as_double());
  sum.bytes += static_cast<float>(json::Quantity::from_json(json::find(holder, {"usage", "memory"})).as_double());
}

// What does not answer leaves a gap.
std::map<Consumer, Use> measure_all(client::Client& client) {
  std::map<Consumer, Use> measured;
  for (const char* resource : {"nodes", "pods"}) {
    const auto list = client.list({api::kMetricsGroup, api::kMetricsVersion, resource});
    if (!list) continue;
    for (const auto& item : list->items) {
      const Json metrics = item->json();
      Use& use = measured[{item->meta().ns, item->meta().name}];
      add_usage(use, metrics);
      for (const Json& container : json::list_of(metrics, "containers")) add_usage(use, container);
    }
  }
  return measured;
}

}  // namespace

UsageRecorder::UsageRecorder(std::unique_ptr<client::Client> client, const Clock& clock, bool always)
    : client_(std::move(client)), always_(always), executor_(1, clock, "usage") {
  if (always) look({}, {});
}

seconds UsageRecorder::now() const {
  return std::chrono::duration_cast<seconds>(executor_.clock().mono().time_since_epoch());
}

std::string UsageRecorder::look(const Consumer& who, seconds span) {
  auto state = state_.lock();
  state->last_look = now();
  if (!std::exchange(state->recording, true)) executor_.post([this] { record(); });
  return state->history.text(who, state->last_look, span);
}

void UsageRecorder::record() {
  const auto measured = measure_all(*client_);
  auto state = state_.lock();
  if (!always_ && now() - state->last_look > UsageHistory::kDay) {
    *state = {};
    return;
  }
  state->history.add(now(), measured);
  executor_.post_after(UsageHistory::kPeriod, [this] { record(); });
}

}  // namespace skerry::web
