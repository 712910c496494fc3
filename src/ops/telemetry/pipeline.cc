#include "ops/telemetry/pipeline.h"

#include "lib/base/exposition.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"

namespace skerry::telemetry {
namespace {

constexpr seconds kCheckpointInterval{10};
constexpr std::chrono::hours kLossIsReportedFor{1};
constexpr uint64_t kBytesToSendEarly = 256 << 10;

}  // namespace

Pipeline::Pipeline(Settings settings, const UplinkLimits& limits, const Clock& clock)
    : settings_(std::move(settings)),
      clock_(clock),
      queue_(settings_.directory, settings_.queue_bytes),
      timer_(1, clock, "telemetry") {
  const auto make_sender = [&](const Endpoint& endpoint, std::vector<Signal> signals) -> std::unique_ptr<Sender> {
    if (endpoint.url.empty()) return nullptr;
    auto backend =
        endpoint.url == kThroughHub ? make_hub_backend(settings_.find_server) : std::make_unique<HttpBackend>(endpoint);
    return std::make_unique<Sender>(queue_, std::move(signals), std::move(backend), settings_.send_interval, limits,
                                    clock);
  };
  otlp_ =
      make_sender(settings_.otlp, {Signal::kAlerts, Signal::kEvents, Signal::kLogs, Signal::kTraces, Signal::kMetrics});
  remote_write_ = make_sender(settings_.remote_write, {Signal::kSamples});
  timer_.post([this] { maintain(); });
}

Pipeline::~Pipeline() {
  timer_.stop();
  otlp_.reset();
  remote_write_.reset();
  (void)queue_.checkpoint();
}

void Pipeline::maintain() {
  const Status stored = queue_.checkpoint();
  auto faults = faults_.lock();
  // The error names a temporary file, which differs each time.
  if (stored || faults->checkpoint.empty())
    faults->checkpoint = stored ? "" : "the queue cannot be written: " + stored.error().message;
  note_loss(*faults);
  timer_.post_after(kCheckpointInterval, [this] { maintain(); });
}

Status Pipeline::push(Signal signal, const Message& message) {
  if (message.items == 0) return {};
  Status pushed = queue_.push(signal, message);
  if (pushed || !pushed.error().is(Reason::kRequestEntityTooLarge))
    faults_.lock()->push = pushed ? "" : "the queue cannot be written: " + pushed.error().message;
  TRY(std::move(pushed));
  Sender* sender = signal == Signal::kSamples ? remote_write_.get() : otlp_.get();
  if (sender != nullptr && (signal == Signal::kAlerts || queue_.waiting_bytes(signal) > kBytesToSendEarly))
    sender->wake();
  return {};
}

void Pipeline::push_or_drop(Signal signal, const Message& message) {
  if (const Status pushed = push(signal, message); !pushed)
    queue_.count_dropped(signal, message.items, "the queue did not take them: " + pushed.error().message);
}

void Pipeline::note_loss(Faults& faults) {
  std::string loss = queue_.take_drop_cause();
  for (Sender* sender : {otlp_.get(), remote_write_.get()})
    if (std::string refusal = sender != nullptr ? sender->take_refusal() : ""; !refusal.empty())
      loss = std::move(refusal);
  if (clock_.mono() - faults.lost_at > kLossIsReportedFor) faults.loss.clear();
  if (loss.empty()) return;
  faults.lost_at = clock_.mono();
  if (!faults.loss.empty()) return;
  LOG_WARN("telemetry", loss);
  faults.loss = std::move(loss);
}

std::string Pipeline::fault() {
  auto faults = faults_.lock();
  note_loss(*faults);
  std::vector<std::string> all{faults->loss, faults->push.empty() ? faults->checkpoint : faults->push};
  for (Sender* sender : {otlp_.get(), remote_write_.get()})
    if (sender != nullptr) all.push_back(sender->failure());
  std::erase(all, "");
  return join(all, "; ");
}

std::string Pipeline::metrics() {
  Exposition out;
  for (const Signal signal : kSignals) {
    const Counts counts = queue_.counts(signal);
    const Exposition::Labels labels{{"signal", name_of(signal)}};
    out.add("skerry_telemetry_queued_total", labels, counts.queued);
    out.add("skerry_telemetry_sent_total", labels, counts.sent);
    out.add("skerry_telemetry_refused_total", labels, counts.refused);
    out.add("skerry_telemetry_dropped_total", labels, counts.dropped);
    out.add("skerry_telemetry_waiting_bytes", labels, queue_.waiting_bytes(signal));
  }
  return out.text();
}

}  // namespace skerry::telemetry
