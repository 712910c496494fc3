#include "net/ingress/pod_wire.h"

#include <algorithm>

#include "lib/base/url.h"
#include "lib/os/linger.h"
#include "net/ingress/sockets.h"

namespace skerry::ingress {
namespace {

// Less than the five seconds after which many servers close: a request must not meet that.
constexpr seconds kPooledFor{3};
// Clients and routes may have less patience than there is for connecting. So long a wait counts against the pod anyway.
constexpr milliseconds kTellingWait{500};
// Unanswered retransmissions or probes in a row. Retransmissions back off from the round-trip time, so on a LAN these
// take 1.4 and 6 seconds. After the first number the pod is avoided, and a call that can goes to another pod. After the
// second, any call is given up.
constexpr int kMissesToSuspect = 3, kMissesToGiveUp = 5;

std::string own_host_of(const Target& target, const Endpoint& endpoint) {
  const std::string host = url_host(target.external_host.empty() ? endpoint.address.str() : target.external_host);
  return endpoint.port == (target.tls ? 443 : 80) ? host : host + ":" + std::to_string(endpoint.port);
}

}  // namespace

PodWire* PodWire::connect(Wires& wires, Hop hop, const Backend& backend, PodPtr pod, bool http2) {
  if (backend.target.tls && !backend.tls) return nullptr;
  http::Transport transport = std::move(hop.transport);
  if (transport.fd() < 0) return nullptr;
  if (backend.tls && !transport.use_tls(backend.tls, false, backend.target.trust.name)) return nullptr;
  const auto wire = (http2 ? make_http2_pod_wire : make_http1_pod_wire)(wires, std::move(transport));
  if (backend.target.own_host_header) wire->host_ = own_host_of(backend.target, pod->endpoint);
  wire->pod_ = std::move(pod);
  wire->tls_ = backend.tls;
  wire->link_ = std::move(hop.link);
  wire->set_probing(false);
  wire->http2_ = http2;
  wire->open(true);
  return wire.get();
}

void PodWire::carry(std::shared_ptr<Call> call) {
  if (reused_) pod_->idle.erase(std::next(std::find(pod_->idle.rbegin(), pod_->idle.rend(), this)).base());
  call_ = std::move(call);
  wrote_ = checked_ = now();
  ask(call_->question);
  want_turn();
}

void PodWire::abandon() {
  if (call_ && call_->mesh_client.address && !call_->question.upgrade.empty()) os::reset_on_close(transport_.fd());
  abandoned_ = true;
  call_ = nullptr;
  want_turn();
}

void PodWire::become(Wire& relay) {
  const auto alive = shared_from_this();
  call_ = nullptr;
  set_slow_keepalive(transport_.fd());
  hand_over(relay);
}

size_t PodWire::work(std::string_view input) {
  if (established_ && !std::exchange(reached_, true)) pod_->note_reached();
  if (abandoned_ && !established_ && now() - heard_ >= kTellingWait) pod_->note_unreached(now());
  if (abandoned_) close();
  else if (const auto call = call_; established_) return listen(input, call.get());
  else if (broken_) fail(link_->was_denied() ? Failure::kDenied : Failure::kUnreached);
  return 0;
}

MonoTime PodWire::timeout() const {
  if (!call_) return heard_ + kPooledFor;
  if (call_->is_full()) return MonoTime::max();  // the client's turn
  return std::max(heard_, wrote_) + (established_ ? call_->patience.silence : call_->patience.connect);
}

// An idle WebSocket or stream costs neither checks nor probes.
MonoTime PodWire::deadline() const {
  const bool needs_check = call_ && (!call_->answered() || probing_ || wrote_ >= acknowledged_);
  return needs_check ? std::min(timeout(), checked_ + kFailOverAfter) : timeout();
}

void PodWire::on_late() {
  if (timeout() <= now()) fail(established_ ? Failure::kSilent : Failure::kUnreached);
  else check_pod();
}

// A pod of the mesh cannot notice a lost node by itself, so a tunnel is always probed.
void PodWire::set_probing(bool is_fast) {
  if (std::exchange(probing_, is_fast) != is_fast) set_fast_keepalive(transport_.fd(), is_fast);
  if (!is_fast && link_->has_tunnel()) set_slow_keepalive(transport_.fd());
}

void PodWire::check_pod() {
  checked_ = now();
  const PeerState peer = peer_state(transport_.fd());
  if (!peer.connected) {
    if (call_->can_fail_over(Failure::kUnreached)) fail(Failure::kUnreached);
    return;
  }
  if (peer.unacknowledged == 0) acknowledged_ = now();
  const bool should_probe = !call_->answered();
  if (probing_ != should_probe) set_probing(should_probe);
  if (peer.missed_in_a_row < kMissesToSuspect) return;
  pod_->note_unreached(now());
  const Failure failure = established_ ? Failure::kDropped : Failure::kUnreached;
  if (peer.missed_in_a_row >= kMissesToGiveUp || call_->can_fail_over(failure)) fail(failure);
}

void PodWire::complete(const http::Headers& trailers, bool reusable) {
  const auto call = std::move(call_);
  if (call) call->on_end(trailers);
  if (!call || !reusable || ended_ || broken_) return close();
  if (probing_) set_probing(false);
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
