#include "net/ingress/mesh_ports.h"

#include <algorithm>
#include <utility>

#include "lib/os/linger.h"
#include "net/ingress/client_wire.h"
#include "net/ingress/relay.h"
#include "net/ingress/sockets.h"

namespace skerry::ingress {
namespace {

// A new pod can connect before this node has heard of it. The client gives up after five seconds.
constexpr seconds kWaitForIdentity{3};

BackendPtr backend_for_address(const Endpoint& endpoint) {
  auto backend = std::make_shared<Backend>(Backend{.tally = std::make_shared<Tally>()});
  backend->set_endpoints({endpoint});
  return backend;
}

Visitor mesh_visitor(const MeshClient& client, const Endpoint& dialled) {
  return {.address = client.address,
          .name = client.address.str(),
          .port = dialled.port,
          .local = dialled.address,
          .mesh = client};
}

// The server's side of a tunnel, until its request is decided.
class TunnelArrival final : public Wire {
 public:
  TunnelArrival(Switchboard& board, http::Transport transport, const IpAddress& node)
      : Wire(board.wires, std::move(transport)), board_(board), node_(node.str()), due_(now() + kWaitForIdentity) {}

 private:
  size_t work(std::string_view input) override {
    const size_t end = input.find('\n');
    const bool is_partial = end == std::string_view::npos;
    if (!ended_ && is_partial && input.size() < kMaxTunnelRequestBytes) return 0;
    auto flow = ended_ || end >= kMaxTunnelRequestBytes ? std::nullopt : parse_tunnel_request(input.substr(0, end));
    if (!flow || !board_.mesh) {
      close();
      return 0;
    }
    flow->peer_key = mesh_key_of(transport_);
    const policy::MeshState& state = board_.mesh->state;
    const Endpoint server{flow->to, flow->port};
    if (state.peer_of(flow->from) != nullptr && state.local_pods.contains(flow->to) && state.allows(*flow)) {
      const Visitor visitor = mesh_visitor({flow->from, flow->identity, flow->peer_key}, server);
      hand_over(*make_mesh_relay(board_, {}, backend_for_address(server), visitor), input.substr(end + 1));
    } else if (state.lacks_an_end_of(*flow) && !is_late_) {
      return 0;  // Each update of the mesh gives it another turn.
    } else {
      if (state.local_pods.contains(flow->to)) out_ += kTunnelDenied;
      wrote_ = now();
      leave();
    }
    return input.size();
  }

  void on_late() override {
    if (std::exchange(is_late_, true)) close();
  }
  MonoTime deadline() const override { return is_late_ ? due_ + kWaitForIdentity : due_; }
  void on_closed() override {}
  std::string_view client() const override { return node_; }
  size_t bytes_kept() const override { return 0; }

  Switchboard& board_;
  const std::string node_;
  const MonoTime due_;
  bool is_late_ = false;
};

}  // namespace

void take_captured(Switchboard& board, http::Transport transport, const Ends& ends) {
  const policy::MeshState& state = board.mesh->state;
  const auto pod = state.local_pods.find(ends.from.address);
  const std::optional<Endpoint> dialled = original_destination(transport.fd(), ends.from.address.is_v4());
  if (!dialled || pod == state.local_pods.end() || pod->second.identity.empty())
    return os::reset_on_close(transport.fd());
  Visitor visitor = mesh_visitor({ends.from.address, pod->second.identity}, *dialled);
  const MeshFrontend* frontend = board.setup.table->mesh_frontend(dialled->address, dialled->port);
  if (frontend != nullptr && board.setup.table->mesh_site(*frontend, visitor.mesh.identity) != nullptr)
    return make_http1_client_wire(board, std::move(transport), std::move(visitor))->open(false);
  if (frontend == nullptr && state.peer_of(dialled->address) == nullptr) return os::reset_on_close(transport.fd());
  const BackendPtr backend = frontend != nullptr ? board.backends[frontend->target] : backend_for_address(*dialled);
  std::string pod_token = frontend != nullptr && frontend->has_affinity ? backend->token_for(visitor.name) : "";
  make_mesh_relay(board, std::move(transport), backend, visitor, std::move(pod_token))->open(false);
}

void take_tunnel(Switchboard& board, http::Transport transport, const Ends& ends) {
  // Only nodes get a handshake, and only over the pod network.
  const policy::MeshState& state = board.mesh->state;
  const auto is_dialled = [&](const IpRange& own) { return policy::bridge_address_in(own) == ends.to.address; };
  if (std::ranges::none_of(state.own_ranges, is_dialled) || state.local_pods.contains(ends.from.address)) return;
  if (state.peer_of(ends.from.address) != nullptr && state.is_remote_pod(ends.from.address)) return;
  if (!transport.use_tls(board.mesh->server_tls, true)) return;
  std::make_shared<TunnelArrival>(board, std::move(transport), ends.from.address)->open(false);
}

}  // namespace skerry::ingress
