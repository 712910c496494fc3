#include "net/ingress/relay.h"

#include "net/ingress/access_log.h"
#include "net/ingress/hop.h"
#include "net/ingress/sockets.h"

namespace skerry::ingress {
namespace {

constexpr seconds kRelayIdles{3600}, kRelayConnectsWithin{5};
constexpr int kMostPodsTried = 3;
// A pod's own TCP timeouts see only its node's proxy, so the proxy must notice a lost node. On a LAN, so many
// retransmissions take about a minute.
constexpr seconds kCheckTunnelEvery{15};
constexpr int kMissesOfLostNode = 8;
constexpr seconds kWaitForKey{3};

// Either side. The end of its input is passed on as the end of the other's output, and the other direction goes on.
class Pipe : public Wire {
 public:
  Pipe(Wires& wires, http::Transport transport, std::string client, bool of_mesh)
      : Wire(wires, std::move(transport)), client_(std::move(client)), of_mesh_(of_mesh) {
    is_exact_ = true;
    waits_for_reader_ = of_mesh;
  }

  void pair_with(Pipe& other) { other_ = &other, other.other_ = this; }

 protected:
  size_t work(std::string_view input) override {
    // Its peer has gone, and the other side would never learn of it from an end that was already passed on.
    if (broken_ && passed_end_ && other_ != nullptr) {
      close();
      return 0;
    }
    if (!other_ || !other_->established_ || other_->backed_up()) return 0;
    if (input.empty() && (!ended_ || passed_end_)) return 0;
    other_->out_ += input;
    other_->given_ += input.size();
    other_->want_turn();
    if (ended_) pass_end();
    return input.size();
  }

  void on_closed() override {
    if (Pipe* other = part()) other->let_go();
  }
  Wire& delivering_wire() override { return other_ != nullptr ? *other_ : *this; }
  MonoTime deadline() const override {
    if (!of_mesh_) return std::max(heard_, wrote_) + kRelayIdles;
    return transport_.tls() ? std::max(heard_, checked_) + kCheckTunnelEvery : MonoTime::max();
  }
  void on_late() override {
    checked_ = now();
    if (!of_mesh_ || peer_state(transport_.fd()).missed_in_a_row >= kMissesOfLostNode) close();
  }

  Pipe* part() {
    if (other_) other_->other_ = nullptr;
    return std::exchange(other_, nullptr);
  }
  void let_go() {
    const auto alive = shared_from_this();
    if (!established_) return close();
    wrote_ = now();
    close_when_written();
    want_turn();
  }

  const std::string client_;
  const bool of_mesh_;
  Pipe* other_ = nullptr;
  uint64_t given_ = 0;  // bytes

 private:
  void pass_end() {
    passed_end_ = true;
    // Outside the mesh, TLS reports any end as a close_notify, because many clients send none.
    if (!broken_ || (of_mesh_ && has_close_notify_)) other_->end_output();
    if (!broken_ && !other_->passed_end_) return;
    part()->let_go();
    let_go();
  }
  void on_drained() override {
    if (other_) other_->want_turn();
  }
  std::string_view client() const override { return client_; }
  size_t bytes_kept() const override { return 0; }

  MonoTime checked_{};
  bool passed_end_ = false;
};

class ClientPipe final : public Pipe {
 public:
  ClientPipe(Switchboard& board, http::Transport transport, BackendPtr backend, std::string header,
             const Visitor& visitor, std::string pod_token = "")
      : Pipe(board.wires, std::move(transport), visitor.name, static_cast<bool>(visitor.mesh.address)),
        board_(board),
        backend_(std::move(backend)),
        header_(std::move(header)),
        pod_token_(std::move(pod_token)),
        mesh_client_(visitor.mesh) {
    backend_->tally->begin(now());
    if (!board.setup.log) return;
    line_ = std::make_unique<AccessLine>(board.setup.log, visitor, "TCP");
    line_->add("host", visitor.server_name);
    line_->add("service", backend_->target.service);
  }
  ~ClientPipe() override { backend_->tally->end(); }

  void on_unreached(const PodPtr& pod) {
    pod->note_unreached(now());
    lost_ = pod;
    if (of_mesh_ && backend_->pods.size() == 1) tried_ = kMostPodsTried;
    want_turn();
  }
  void on_reached() {
    tried_ = kMostPodsTried;
    if (of_mesh_) set_slow_keepalive(transport_.fd());
    if (!mesh_client_.peer_key.empty()) out_ += kTunnelConnected;
    want_turn();
  }

 private:
  size_t work(std::string_view input) override;
  MonoTime deadline() const override { return other_ != nullptr || !of_mesh_ ? Pipe::deadline() : key_due_; }
  void on_closed() override {
    if (line_) line_->bytes = given_;
    line_.reset();
    Pipe::on_closed();
  }

  Switchboard& board_;
  const BackendPtr backend_;
  const std::string header_, pod_token_;
  const MeshClient mesh_client_;
  std::unique_ptr<AccessLine> line_;
  PodPtr lost_;  // the last that was not reached
  const MonoTime key_due_ = now() + kWaitForKey;
  int tried_ = 0;
};

class PodPipe final : public Pipe {
 public:
  PodPipe(Wires& wires, Hop hop, std::string client, bool of_mesh, PodPtr pod, std::string header,
          seconds connect_timeout)
      : Pipe(wires, std::move(hop.transport), std::move(client), of_mesh),
        pod_(std::move(pod)),
        connect_timeout_(connect_timeout) {
    out_ = std::move(header);
    link_ = std::move(hop.link);
    if (of_mesh) set_slow_keepalive(transport_.fd());
  }

 private:
  size_t work(std::string_view input) override {
    if (!established_) return broken_ ? on_late() : void(), 0;
    if (pod_) pod_->note_reached();
    if (std::exchange(pod_, nullptr) && other_) static_cast<ClientPipe*>(other_)->on_reached();
    return Pipe::work(input);
  }
  MonoTime deadline() const override { return established_ ? Pipe::deadline() : heard_ + connect_timeout_; }
  void on_late() override {
    if (established_) return Pipe::on_late();
    if (other_ && !link_->was_denied()) static_cast<ClientPipe*>(part())->on_unreached(pod_);
    close();
  }

  PodPtr pod_;  // until it is reached
  const seconds connect_timeout_;
};

// The client's side after an upgrade, which counts as an open connection of its backend.
class UpgradedPipe final : public Pipe {
 public:
  UpgradedPipe(Wires& wires, std::string client, BackendPtr backend)
      : Pipe(wires, http::Transport(), std::move(client), true), backend_(std::move(backend)) {
    backend_->tally->begin(now());
  }
  ~UpgradedPipe() override { backend_->tally->end(); }

 private:
  const BackendPtr backend_;
};

size_t ClientPipe::work(std::string_view input) {
  while (!other_) {
    const PodPtr pod =
        broken_ || tried_++ >= kMostPodsTried ? nullptr : backend_->choose(pod_token_, now(), lost_.get());
    Hop hop = pod ? open_hop(board_, backend_->target, pod->endpoint, mesh_client_) : Hop();
    if (!pod || hop.is_denied) return close(), 0;
    if (of_mesh_ && hop.lacks_key && now() < key_due_) {
      tried_--;
      return 0;  // Each update of the mesh gives it another turn.
    }
    if (hop.transport.fd() >= 0) {
      const bool can_fail_over = tried_ < kMostPodsTried && backend_->has_alternative_to(*pod, now());
      const auto pipe = std::make_shared<PodPipe>(wires_, std::move(hop), client_, of_mesh_, pod, header_,
                                                  can_fail_over ? kFailOverAfter : kRelayConnectsWithin);
      pair_with(*pipe);
      pipe->open(true);
    } else {
      on_unreached(pod);
    }
  }
  return Pipe::work(input);
}

}  // namespace

BackendPtr next_backend(const Switchboard& board, const Stream& stream, const IpAddress& client) {
  const TargetId target = stream.lets_in(client) ? stream.next_target().value_or(kNoTarget) : kNoTarget;
  return target == kNoTarget ? nullptr : board.backends[target];
}

std::shared_ptr<Wire> make_relay(Switchboard& board, const Stream& stream, const Visitor& visitor, const Ends& ends) {
  BackendPtr backend = next_backend(board, stream, visitor.address);
  if (!backend) return nullptr;
  return std::make_shared<ClientPipe>(board, http::Transport(), std::move(backend),
                                      stream.proxy_protocol ? write_proxy_header(stream.proxy_protocol, ends) : "",
                                      visitor);
}

std::shared_ptr<Wire> make_mesh_relay(Switchboard& board, http::Transport transport, BackendPtr backend,
                                      const Visitor& visitor, std::string pod_token) {
  return std::make_shared<ClientPipe>(board, std::move(transport), std::move(backend), "", visitor,
                                      std::move(pod_token));
}

std::array<std::shared_ptr<Wire>, 2> make_upgraded_relay(Wires& wires, const std::string& client, BackendPtr backend) {
  const auto one = std::make_shared<UpgradedPipe>(wires, client, std::move(backend));
  const auto other = std::make_shared<Pipe>(wires, http::Transport(), client, true);
  one->pair_with(*other);
  return {one, other};
}

}  // namespace skerry::ingress
