#include "net/ingress/call.h"

#include <algorithm>

#include "net/ingress/pod_wire.h"

namespace skerry::ingress {
namespace {

constexpr int kMostAttempts = 5, kMostRetries = 100;
constexpr size_t kMostRepeatedBytes = 128 << 10;  // more than can wait for a connection
constexpr int kClientLeft = 499;

bool is_idempotent(std::string_view method) {
  return method == "GET" || method == "HEAD" || method == "OPTIONS" || method == "PUT" || method == "DELETE";
}

// Who allows a request so long allows it to be silent that long.
Patience long_enough(Patience patience) {
  patience.silence =
      std::max(patience.silence, std::chrono::ceil<seconds>(std::max(patience.request, patience.attempt)));
  return patience;
}

}  // namespace

Call::Call(Switchboard& board, BackendPtr backend, Question question, Patience patience, const Retry* retry,
           const Visitor& visitor, Receiver* receiver)
    : question(std::move(question)),
      patience(long_enough(patience)),
      client(visitor.name),
      mesh_client(visitor.mesh),
      board_(board),
      wires_(board.wires),
      backend_(std::move(backend)),
      retry_(retry),
      receiver_(receiver),
      is_copy_(!receiver),
      begun_(wires_.loop.now()) {
  backend_->tally->begin(begun_);
  if (is_copy_) backend_->copies_under_way++;
}

Call::~Call() {
  clear_alarm();
  backend_->tally->end();
  if (is_copy_) backend_->copies_under_way--;
}

void Call::start(std::string_view pod_token) { attempt(pod_token, true); }

void Call::attempt(std::string_view pod_token, bool may_reuse) {
  attempts_++;
  pod_ = backend_->choose(pod_token, wires_.loop.now(), pod_ && pod_->doubted ? pod_.get() : nullptr);
  if (!pod_) return give_up(503);
  MonoTime due = request_due();
  if (patience.attempt.count() > 0) due = std::min(due, wires_.loop.now() + patience.attempt);
  if (due != MonoTime::max() && !set_alarm(due)) return;
  // Most servers that speak h2c take an upgrade over HTTP/1.1.
  const bool http2 = question.upgrade.empty() && (backend_->target.http2 || mesh_client.speaks_http2 ||
                                                  (pod_->endpoint.h2c && !backend_->target.tls));
  wire_ = may_reuse ? idle_wire(http2) : nullptr;
  if (!wire_) {
    Hop hop = open_hop(board_, backend_->target, pod_->endpoint, mesh_client);
    if (hop.is_denied) return on_failure(Failure::kDenied, false);
    wire_ = PodWire::connect(wires_, std::move(hop), *backend_, pod_, http2);
  }
  if (!wire_) return on_failure(Failure::kUnreached, false);
  wire_->carry(shared_from_this());
  if (!body_.empty()) wire_->send(body_);
  if (finished_) wire_->finish();
}

PodWire* Call::idle_wire(bool http2) const {
  const bool in_tunnel = needs_tunnel(board_, backend_->target, pod_->endpoint, mesh_client);
  const auto fits = [&](const PodWire* wire) { return wire->can_carry(mesh_client, http2, in_tunnel); };
  const auto found = std::find_if(pod_->idle.rbegin(), pod_->idle.rend(), fits);
  return found == pod_->idle.rend() ? nullptr : *found;
}

void Call::send(std::string_view data) {
  if (!wire_ || data.empty()) return;
  if (body_.size() + data.size() > kMostRepeatedBytes) forget_body();
  if (repeatable_) body_ += data;
  wire_->send(data);
  wire_->want_turn();
}

void Call::finish() {
  if (std::exchange(finished_, true) || !wire_) return;
  wire_->finish();
  wire_->want_turn();
}

size_t Call::backlog() const { return wire_ ? wire_->backlog() : backing_off_ ? kBacklogBytes : 0; }

void Call::resume() {
  if (wire_) wire_->want_turn();
}

void Call::cancel() {
  receiver_ = nullptr;
  clear_alarm();
  if ((wire_ || std::exchange(backing_off_, false)) && !answered_ && !is_copy_) count(kClientLeft);
  drop_wire();
}

bool Call::hand_over(Wire& relay) {
  PodWire* const wire = std::exchange(wire_, nullptr);
  if (wire != nullptr) wire->become(relay);
  return wire != nullptr;
}

void Call::drop_wire() {
  if (wire_) std::exchange(wire_, nullptr)->abandon();
}

void Call::on_head(Answer& answer) {
  if (may_retry() && std::ranges::count(retry_->codes, answer.status) > 0) return retry();
  count(answer.status);
  forget_body();
  if (answer.status == 101) clear_alarm();
  if (receiver_) receiver_->on_head(answer);
}

void Call::on_data(std::string_view data) {
  if (receiver_ && !data.empty()) receiver_->on_data(data);
}

void Call::on_end(const http::Headers& trailers) {
  wire_ = nullptr;
  clear_alarm();
  if (receiver_) receiver_->on_end(trailers);
}

void Call::on_room() {
  if (receiver_) receiver_->on_room();
}

void Call::on_failure(Failure failure, bool reused) {
  const bool waits_for_client = !finished_ && question.upgrade.empty() && backlog() == 0;
  wire_ = nullptr;
  clear_alarm();
  if (answered_) return receiver_ ? receiver_->on_broken() : void();
  if (failure == Failure::kDenied) return give_up(403);
  if (failure == Failure::kSilent && waits_for_client) return give_up(408);
  if (failure == Failure::kUnreached) pod_->note_unreached(wires_.loop.now());
  if (failure != Failure::kUnheard && failure != Failure::kFinal && may_retry()) return retry();
  if (failure == Failure::kSilent) return give_up(504);
  if (!may_repeat(failure)) return give_up(502);
  // That an old connection has ended says nothing against its pod, which a cookie may have asked for.
  attempt(reused ? std::string(pod_->token) : "", false);
}

bool Call::may_repeat(Failure failure) const {
  if (retry_ && failure != Failure::kUnheard) return false;
  const bool safe = failure == Failure::kDropped ? is_idempotent(question.method) : failure != Failure::kFinal;
  return safe && repeatable_ && attempts_ - retries_ < kMostAttempts;
}

bool Call::can_fail_over(Failure failure) const {
  return !answered_ && (may_retry() || may_repeat(failure)) && backend_->has_alternative_to(*pod_, wires_.loop.now());
}

bool Call::may_retry() const { return retry_ && repeatable_ && retries_ < std::min(retry_->attempts, kMostRetries); }

void Call::retry() {
  retries_++;
  drop_wire();
  backing_off_ = set_alarm(std::min(request_due(), wires_.loop.now() + retry_->backoff));
}

MonoTime Call::request_due() const {
  return patience.request.count() > 0 ? begun_ + patience.request : MonoTime::max();
}

bool Call::set_alarm(MonoTime due) {
  clear_alarm();
  if (!board_.alarms) board_.alarms = Alarms::open(wires_);
  if (board_.alarms) alarm_ = board_.alarms->set(due, [this] { on_alarm(); });
  else give_up(503);
  return alarm_.has_value();
}

void Call::clear_alarm() {
  if (alarm_) board_.alarms->cancel(*std::exchange(alarm_, std::nullopt));
}

void Call::on_alarm() {
  const auto self = shared_from_this();  // a copy has no other owner than its wire
  const bool has_backed_off = std::exchange(backing_off_, false), has_time = wires_.loop.now() < request_due();
  alarm_.reset();
  drop_wire();
  if (answered_) return receiver_ ? receiver_->on_broken() : void();
  if (!has_time || !(has_backed_off || may_retry())) return give_up(504);
  if (!has_backed_off) return retry();
  attempt("", true);
  on_room();
}

void Call::give_up(int status) {
  clear_alarm();
  count(status);
  pod_ = nullptr;
  if (receiver_) reply(*receiver_, status);
}

void Call::count(int status) {
  answered_ = true;
  backend_->tally->add(status, begun_, wires_.loop.now());
}

void Call::forget_body() {
  repeatable_ = false;
  std::string().swap(body_);
}

}  // namespace skerry::ingress
