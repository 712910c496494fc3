// Nothing waits here: a datagram that a socket does not take at once is dropped.
#include <algorithm>
#include <cerrno>
#include <cstring>

#include "net/ingress/ports.h"
#include "net/ingress/relay.h"
#include "net/ingress/sockets.h"

namespace skerry::ingress {
namespace {

constexpr int kDatagramsAtOnce = 32;
constexpr seconds kFlowIdles{60}, kFlowAvoidsPod{10};

// Where a datagram came from and to. An answer sent with it comes from the address that was asked.
struct Envelope {
  os::SocketAddress from;
  alignas(cmsghdr) char to[CMSG_SPACE(sizeof(in6_pktinfo))] = {};

  msghdr around(iovec& data) {
    msghdr message{};
    message.msg_name = from.get(), message.msg_namelen = from.size();
    message.msg_iov = &data, message.msg_iovlen = 1;
    message.msg_control = to;
    message.msg_controllen = from.family() == AF_INET ? CMSG_SPACE(sizeof(in_pktinfo)) : sizeof to;
    return message;
  }

  // Also forgets the interface: the way back is the routes' to choose.
  IpAddress take_local() {
    char* const info = to + CMSG_LEN(0);
    const bool v4 = from.family() == AF_INET;
    std::memset(info + (v4 ? offsetof(in_pktinfo, ipi_ifindex) : offsetof(in6_pktinfo, ipi6_ifindex)), 0, sizeof(int));
    return IpAddress::from_bytes(v4 ? std::string_view(info + offsetof(in_pktinfo, ipi_addr), 4)
                                    : std::string_view(info, 16))
        .unmapped();
  }
};

class Flow;
using Flows = std::map<std::pair<Endpoint, IpAddress>, Flow*>;

// Its socket is connected to the pod.
class Flow final : public BareWire {
 public:
  Flow(Wires& wires, os::Fd fd, Flows& flows, Flows::key_type key, int port, const Envelope& envelope,
       BackendPtr backend, PodPtr pod)
      : BareWire(wires, http::Transport(fd.release())),
        flows_(flows),
        entry_(flows.emplace(std::move(key), this).first),
        port_(port),
        envelope_(envelope),
        backend_(std::move(backend)),
        pod_(std::move(pod)) {}

  void send(std::string_view datagram) {
    wrote_ = now();
    if (::send(transport_.fd(), datagram.data(), datagram.size(), 0) < 0 && errno == ECONNREFUSED) give_up();
  }

  bool is_still_of(const Switchboard& board, const Stream& stream) const {
    const auto leads_here = [&](const Stream::Share& share) {
      return share.weight > 0 && share.target.value_or(kNoTarget) != kNoTarget &&
             board.backends[*share.target] == backend_;
    };
    return std::ranges::any_of(stream.shares, leads_here) && std::ranges::count(backend_->pods, pod_) > 0;
  }

  void end() {
    const auto alive = shared_from_this();
    close();
  }

 private:
  void turn() override {
    for (int i = 0; i < kDatagramsAtOnce; i++) {
      const ssize_t size = ::recv(transport_.fd(), wires_.loop.scratch(), http::EventLoop::kScratchBytes, 0);
      if (size < 0 && errno != EAGAIN && errno != EMSGSIZE) return give_up();
      if (size < 0) break;
      heard_ = now();
      iovec data{wires_.loop.scratch(), static_cast<size_t>(size)};
      const msghdr message = envelope_.around(data);
      ::sendmsg(port_, &message, 0);
    }
    wait_for(EPOLLIN);
  }

  void give_up() {
    pod_->avoided_until = now() + kFlowAvoidsPod;
    end();
  }
  void on_closed() override { flows_.erase(entry_); }
  MonoTime deadline() const override { return std::max(heard_, wrote_) + kFlowIdles; }
  // Senders can be made up. So all flows are one party: a flood of them ends the oldest, and nobody's connections.
  std::string_view client() const override { return "UDP"; }

  Flows& flows_;
  const Flows::iterator entry_;
  const int port_;
  Envelope envelope_;
  const BackendPtr backend_;
  const PodPtr pod_;
};

class UdpPort final : public http::EventSource {
 public:
  UdpPort(Switchboard& board, uint16_t number, os::Fd fd) : board_(board), number_(number), fd_(std::move(fd)) {}

 private:
  void on_ready(uint32_t) override {
    for (int i = 0; i < kDatagramsAtOnce; i++) {
      Envelope envelope;
      iovec data{board_.wires.loop.scratch(), http::EventLoop::kScratchBytes};
      msghdr message = envelope.around(data);
      const ssize_t size = ::recvmsg(fd_.get(), &message, 0);
      if (size < 0) return;
      if (Flow* flow = flow_of(envelope)) flow->send({static_cast<char*>(data.iov_base), static_cast<size_t>(size)});
      board_.wires.take_turns();
    }
  }

  Flow* flow_of(Envelope& envelope) {
    const Flows::key_type key{endpoint_at(envelope.from), envelope.take_local()};
    const Door* door = board_.setup.table->door({number_, true}, key.second);
    const Listener* listener = door ? most_specific(door->listeners, "") : nullptr;
    const Stream* stream = listener ? most_specific(listener->streams, "") : nullptr;
    if (const auto it = flows_.find(key); it != flows_.end()) {
      if (stream && it->second->is_still_of(board_, *stream)) return it->second;
      it->second->end();
    }
    const BackendPtr backend = stream ? next_backend(board_, *stream, key.first.address) : nullptr;
    const PodPtr pod = backend ? backend->choose("", board_.wires.loop.now()) : nullptr;
    os::Fd fd = pod ? dial(pod->endpoint, true) : os::Fd();
    if (!fd) return nullptr;
    const auto flow =
        std::make_shared<Flow>(board_.wires, std::move(fd), flows_, key, fd_.get(), envelope, backend, pod);
    flow->open(false);
    return flow.get();
  }

  void on_wake() override {}
  void on_stop() override {
    while (!flows_.empty()) flows_.begin()->second->end();
    const os::Fd fd = std::move(fd_);
    if (fd) board_.wires.loop.remove(fd.get());
  }

  Switchboard& board_;
  const uint16_t number_;
  os::Fd fd_;
  Flows flows_;
};

}  // namespace

std::shared_ptr<http::EventSource> make_udp_port(Switchboard& board, uint16_t number, os::Fd fd) {
  return std::make_shared<UdpPort>(board, number, std::move(fd));
}

}  // namespace skerry::ingress
