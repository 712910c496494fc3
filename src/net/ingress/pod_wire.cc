#include "net/ingress/pod_wire.h"

#include "lib/base/url.h"
#include "net/ingress/sockets.h"

namespace skerry::ingress {
namespace {

// Less than the five seconds after which many servers close: a request must not meet that.
constexpr seconds kPooledFor{3};
// Clients and routes may have less patience than there is for connecting. So long a wait counts against the pod anyway.
constexpr milliseconds kTellingWait{500};

std::string own_host_of(const Target& target, const Endpoint& endpoint) {
  const std::string host = url_host(target.external_host.empty() ? endpoint.address.str() : target.external_host);
  return endpoint.port == (target.tls ? 443 : 80) ? host : host + ":" + std::to_string(endpoint.port);
}

}  // namespace

PodWire* PodWire::connect(Wires& wires, const Backend& backend, PodPtr pod, bool http2) {
  if (backend.target.tls && !backend.tls) return nullptr;
  http::Transport transport(dial(pod->endpoint, false).release());
  if (transport.fd() < 0) return nullptr;
  if (backend.tls && !transport.use_tls(backend.tls, false, backend.target.trust.name)) return nullptr;
  const auto wire = (http2 ? make_http2_pod_wire : make_http1_pod_wire)(wires, std::move(transport));
  if (backend.target.own_host_header) wire->host_ = own_host_of(backend.target, pod->endpoint);
  wire->pod_ = std::move(pod);
  wire->tls_ = backend.tls;
  wire->open(true);
  return wire.get();
}

void PodWire::carry(std::shared_ptr<Call> call) {
  if (reused_) pod_->idle.pop_back();
  call_ = std::move(call);
  wrote_ = now();
  ask(call_->question);
  want_turn();
}

void PodWire::abandon() {
  abandoned_ = true;
  call_ = nullptr;
  want_turn();
}

size_t PodWire::work(std::string_view input) {
  if (established_ && !std::exchange(reached_, true)) pod_->note_reached();
  if (abandoned_ && !established_ && now() - heard_ >= kTellingWait) pod_->note_unreached(now());
  if (abandoned_) close();
  else if (const auto call = call_; established_) return listen(input, call.get());
  else if (broken_) fail(Failure::kUnreached);
  return 0;
}

MonoTime PodWire::deadline() const {
  if (!call_) return heard_ + kPooledFor;
  if (call_->is_full()) return MonoTime::max();  // the client's turn
  return std::max(heard_, wrote_) + (established_ ? call_->patience.silence : call_->patience.connect);
}

void PodWire::complete(const http::Headers& trailers, bool reusable) {
  const auto call = std::move(call_);
  if (call) call->on_end(trailers);
  if (!call || !reusable || ended_ || broken_) return close();
  reused_ = true;
  pod_->idle.push_back(this);
}

void PodWire::fail(Failure failure) {
  const auto call = std::move(call_);
  close();
  if (call) call->on_failure(failure, reused_);
}

void PodWire::on_drained() {
  if (call_) call_->on_room();
}

void PodWire::on_closed() {
  std::erase(pod_->idle, this);
  if (call_) fail(Failure::kFinal);
}

}  // namespace skerry::ingress
