#include "ingress/call.h"

#include "ingress/pod_wire.h"

namespace skerry::ingress {
namespace {

constexpr int kMostAttempts = 5;
constexpr size_t kMostRepeatedBytes = 128 << 10;  // more than can wait for a connection
constexpr seconds kAvoidFailedPod{10};
constexpr int kClientLeft = 499;

bool is_idempotent(std::string_view method) {
  return method == "GET" || method == "HEAD" || method == "OPTIONS" || method == "PUT" || method == "DELETE";
}

}  // namespace

Call::Call(Wires& wires, BackendPtr backend, Question question, Patience patience, std::string client,
           Receiver* receiver)
    : question(std::move(question)),
      patience(patience),
      client(std::move(client)),
      wires_(wires),
      backend_(std::move(backend)),
      receiver_(receiver),
      is_copy_(!receiver),
      begun_(wires.loop.now()) {
  if (is_copy_) backend_->copies_under_way++;
}

Call::~Call() {
  if (is_copy_) backend_->copies_under_way--;
}

void Call::start(std::string_view pod_token) { attempt(pod_token, true); }

void Call::attempt(std::string_view pod_token, bool may_reuse) {
  attempts_++;
  pod_ = backend_->choose(pod_token, wires_.loop.now());
  if (!pod_) return give_up(503);
  wire_ = may_reuse && !pod_->idle.empty() ? pod_->idle.back() : PodWire::connect(wires_, *backend_, pod_);
  if (!wire_) return on_failure(Failure::kUnreached, false);
  wire_->carry(shared_from_this());
  if (!body_.empty()) wire_->send(body_);
  if (finished_) wire_->finish();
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

size_t Call::backlog() const { return wire_ ? wire_->backlog() : 0; }

void Call::resume() {
  if (wire_) wire_->want_turn();
}

void Call::cancel() {
  receiver_ = nullptr;
  if (!wire_) return;
  if (!answered_ && !is_copy_) count(kClientLeft);
  std::exchange(wire_, nullptr)->abandon();
}

void Call::on_head(Answer& answer) {
  count(answer.status);
  forget_body();
  if (receiver_) receiver_->on_head(answer);
}

void Call::on_data(std::string_view data) {
  if (receiver_ && !data.empty()) receiver_->on_data(data);
}

void Call::on_end(const http::Headers& trailers) {
  wire_ = nullptr;
  if (receiver_) receiver_->on_end(trailers);
}

void Call::on_room() {
  if (receiver_) receiver_->on_room();
}

void Call::on_failure(Failure failure, bool reused) {
  const bool waits_for_client = !finished_ && !question.websocket && backlog() == 0;
  wire_ = nullptr;
  if (answered_) return receiver_ ? receiver_->on_broken() : void();
  if (failure == Failure::kSilent) return give_up(waits_for_client ? 408 : 504);
  if (failure == Failure::kUnreached) pod_->avoided_until = wires_.loop.now() + kAvoidFailedPod;
  const bool safe = failure == Failure::kDropped ? is_idempotent(question.method) : failure != Failure::kFinal;
  if (!safe || !repeatable_ || attempts_ >= kMostAttempts) return give_up(502);
  // That an old connection has ended says nothing against its pod, which a cookie may have asked for.
  attempt(reused ? std::string(pod_->token) : "", false);
}

void Call::give_up(int status) {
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
