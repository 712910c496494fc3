#include "ops/telemetry/sender.h"

#include <algorithm>
#include <utility>

#include "lib/base/log.h"

namespace skerry::telemetry {
namespace {

constexpr size_t kBatchBytes = 256 << 10;
constexpr int kFailuresToReport = 3, kAlertRequestsInTurn = 16;
constexpr uint64_t kRequestOverheadBytes = 1000, kHandshakeBytes = 7000;
constexpr seconds kConnectionLifetime{60};

}  // namespace

Sender::Sender(Queue& queue, std::vector<Signal> signals, std::unique_ptr<Backend> backend, milliseconds interval,
               UplinkLimits limits, const Clock& clock)
    : queue_(queue),
      signals_(std::move(signals)),
      backend_(std::move(backend)),
      interval_(interval),
      limits_(std::move(limits)),
      clock_(clock),
      thread_("telemetry-send", [this] { run(); }) {}

Sender::~Sender() {
  {
    const MutexLock lock(mutex_);
    is_stopping_ = true;
  }
  changed_.notify_all();
  backend_->stop();
}

void Sender::wake() {
  const MutexLock lock(mutex_);
  is_woken_ = true;
  changed_.notify_all();
}

bool Sender::is_stopping() {
  const MutexLock lock(mutex_);
  return is_stopping_;
}

void Sender::run() {
  const bool has_alerts = std::ranges::count(signals_, Signal::kAlerts) > 0;
  while (!is_stopping()) {
    bool has_sent = false;
    for (const Signal signal : signals_) {
      for (int i = 0; has_alerts && i < kAlertRequestsInTurn && send(Signal::kAlerts); ++i) has_sent = true;
      if (signal != Signal::kAlerts && send(signal)) has_sent = true;
    }
    if (has_sent) continue;
    MutexLock lock(mutex_);
    changed_.wait_for(lock.native(), interval_, [this] { return std::exchange(is_woken_, false) || is_stopping_; });
  }
}

bool Sender::may_send(Signal signal) {
  if (clock_.mono() - forgiven_at_ > std::chrono::hours(1)) {
    forgiven_at_ = clock_.mono();
    alert_bytes_ -= std::min(alert_bytes_, limits_.alert_bytes_per_day / 24);
  }
  return limits_.may_send() || (signal == Signal::kAlerts && alert_bytes_ < limits_.alert_bytes_per_day);
}

void Sender::count(Signal signal, const Verdict& verdict) {
  if (verdict.sent_bytes == 0) return;
  const bool has_connected = clock_.mono() - std::exchange(last_response_, clock_.mono()) > kConnectionLifetime;
  const uint64_t bytes = verdict.sent_bytes + kRequestOverheadBytes + (has_connected ? kHandshakeBytes : 0);
  if (signal == Signal::kAlerts && !limits_.may_send()) alert_bytes_ += bytes;
  limits_.count(bytes);
}

bool Sender::send(Signal signal) {
  Attempts& attempts = attempts_[signal];
  if (is_stopping() || clock_.mono() < attempts.due || !may_send(signal)) return false;
  const Batch batch = queue_.peek(signal, attempts.single_records > 0 ? 0 : kBatchBytes);
  if (batch.records == 0) return false;
  const Verdict verdict = backend_->send(signal, batch.frames);
  count(signal, verdict);
  if (attempts.single_records > 0) --attempts.single_records;
  if (verdict.outcome != Verdict::kAccepted)
    attempts.single_records =
        std::max(attempts.single_records, verdict.outcome == Verdict::kRefused ? batch.records : 1);
  if (verdict.outcome == Verdict::kRetry) return note_failure(signal, verdict), false;
  attempts.backoff.reset();
  if (verdict.outcome == Verdict::kRefused && batch.records > 1) return true;
  const uint64_t refused = verdict.outcome == Verdict::kRefused ? batch.items : verdict.rejected;
  queue_.pop(batch, refused);
  const MutexLock lock(mutex_);
  failures_[signal].clear();
  if (refused > 0) refusal_ = name_of(signal) + " were refused: " + verdict.message;
  return true;
}

void Sender::note_failure(Signal signal, const Verdict& verdict) {
  Attempts& attempts = attempts_[signal];
  attempts.due = clock_.mono() + std::max<milliseconds>(attempts.backoff.next(), verdict.retry_after);
  if (attempts.backoff.failures() < kFailuresToReport) return;
  const MutexLock lock(mutex_);
  // Messages differ in details, and each change of the report is a write to the Node.
  if (std::exchange(attempts.status, verdict.status) == verdict.status && !failures_[signal].empty()) return;
  failures_[signal] = name_of(signal) + " are waiting in the queue: " + verdict.message;
  LOG_WARN("telemetry", failures_[signal]);
}

std::string Sender::failure() {
  const MutexLock lock(mutex_);
  for (const Signal signal : signals_)
    if (!failures_[signal].empty()) return failures_[signal];
  return "";
}

std::string Sender::take_refusal() {
  const MutexLock lock(mutex_);
  return std::exchange(refusal_, "");
}

}  // namespace skerry::telemetry
