#include "net/ingress/reception.h"

#include <sys/socket.h>

#include <algorithm>

#include "kube/api/mesh.h"
#include "net/ingress/alarms.h"
#include "net/ingress/client_wire.h"
#include "net/ingress/entry.h"
#include "net/ingress/hello.h"
#include "net/ingress/mesh_ports.h"
#include "net/ingress/relay.h"

namespace skerry::ingress {
namespace {

constexpr std::chrono::microseconds kLeastTimeForHandshakes{500};

bool is_plain_http(const Door& door) {
  const Listener* any = most_specific(door.listeners, "");
  return !door.tls && (!any || any->kind == Listener::Kind::kHttp);
}

}  // namespace

// What it reads stays in the socket, for TLS or a pod to read again; so it hears of edges only.
class Arrival final : public BareWire, public http::HandshakeQueue::Entry {
 public:
  Arrival(Reception& reception, http::Transport transport, Visitor visitor, const Ends& ends, bool has_header)
      : BareWire(reception.board_.wires, std::move(transport)),
        reception_(reception),
        board_(reception.board_),
        visitor_(std::move(visitor)),
        ends_(ends),
        has_header_(has_header),
        due_(now() + kFirstHeadWithin) {}

  void shake_hands() {
    const auto alive = shared_from_this();
    const auto io = reception_.tls_.step(transport_, *terms_, now());
    if (io == http::Transport::Io::kWantRead || io == http::Transport::Io::kWantWrite) return wait();
    if (io != http::Transport::Io::kDone || terms_->then == TlsTerms::Then::kAcme) return close();
    reception_.leave_queue(*this);
    if (terms_->clients)
      visitor_.credentials = std::make_shared<Credentials>(
          Credentials{*terms_->clients, terms_->authorities, certificate_fields(*terms_)});
    if (stream_) relay(*stream_);
    else hand_over(*make_http1_client_wire(board_, {}, std::move(visitor_)), "");
  }

 private:
  void turn() override {
    if (broken_) return close();
    if (terms_) return wait_in_line();
    if (has_header_) {
      const ProxyHeader header = parse_proxy_header(peek(kMostProxyHeaderBytes));
      if (header.state != ProxyHeader::State::kWhole)
        return header.state == ProxyHeader::State::kBad ? close() : more();
      if (::recv(transport_.fd(), wires_.loop.scratch(), header.size, 0) < 0) return close();
      has_header_ = false;
      if (header.ends) {
        ends_ = *header.ends;
        visitor_.address = ends_.from.address;
        visitor_.name = visitor_.address.str();
        visitor_.port = ends_.to.port;
      }
    }
    table_ = board_.setup.table;
    const Door* door = table_->door({visitor_.door}, visitor_.local);
    if (!door || door->tls != visitor_.door_tls) return close();
    if (is_plain_http(*door)) return hand_over(*make_http1_client_wire(board_, {}, std::move(visitor_)), "");
    if (!door->tls) return relay_to(most_specific(most_specific(door->listeners, "")->streams, ""));
    const ClientHello hello = parse_client_hello(peek(kMostHelloBytes));
    if (hello.state == ClientHello::State::kPartial) return more();
    const auto name = plain_host(hello.server_name);
    if (hello.state == ClientHello::State::kBad || !name || name->size() > 255) return close();
    visitor_.server_name = *name;
    answer(*door, hello);
  }

  void answer(const Door& door, const ClientHello& hello) {
    const Setup& setup = board_.setup;
    const std::string& name = visitor_.server_name;
    TlsTerms terms{name};
    const auto show = [&](const std::string& key) {
      if (const auto it = setup.certificates.find(key); it != setup.certificates.end())
        terms.certificates.push_back(it->second);
    };
    const auto proof = std::ranges::count(hello.protocols, "acme-tls/1") ? setup.proofs.find(name) : setup.proofs.end();
    if (proof != setup.proofs.end()) {
      terms.certificates = {proof->second};
      terms.then = TlsTerms::Then::kAcme;
    } else if (const Listener* listener = listener_for(*table_, door, name)) {
      stream_ = most_specific(listener->streams, name);
      if (listener->kind == Listener::Kind::kPassthrough) return relay_to(stream_);
      for (const std::string& key : listener->certificates) show(key);
      if (listener->kind == Listener::Kind::kStream) terms.then = TlsTerms::Then::kStream;
      if (terms.certificates.empty() || (listener->kind == Listener::Kind::kStream) != (stream_ != nullptr))
        return close();
      terms.clients = listener->clients;
    } else if (!door.ingresses) {
      return close();
    } else if (const Host* host = table_->host(name)) {
      if (host->passthrough) return relay(*host->passthrough);
      show(host->certificate.value_or(""));
      if (const auto wider = table_->hosts.find(wildcard_over(name));
          terms.certificates.empty() && wider != table_->hosts.end())
        show(wider->second.certificate.value_or(""));
      terms.clients = host->clients;
    }
    if (terms.clients) terms.authorities = setup.trusted.at(terms.clients->authorities);
    terms_ = std::move(terms);
    wait_in_line();
  }

  void relay_to(const Stream* stream) { stream ? relay(*stream) : close(); }
  void relay(const Stream& stream) {
    const auto heir = make_relay(board_, stream, visitor_, ends_);
    heir ? hand_over(*heir, "") : close();
  }

  std::string_view peek(size_t most) {
    const ssize_t size = ::recv(transport_.fd(), wires_.loop.scratch(), most, MSG_PEEK);
    return {wires_.loop.scratch(), static_cast<size_t>(std::max<ssize_t>(size, 0))};
  }

  void wait_in_line() {
    if (ended_ && !transport_.tls()) return close();
    reception_.queue_.push(*this, http::party_at(visitor_.name).grouped());
    reception_.wake();
    wait();
  }
  void more() { ended_ ? close() : wait(); }
  void wait() { wait_for(EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET); }

  void on_closed() override { reception_.leave_queue(*this); }
  MonoTime deadline() const override { return due_; }
  std::string_view client() const override { return visitor_.name; }

  Reception& reception_;
  Switchboard& board_;
  Visitor visitor_;
  Ends ends_;
  bool has_header_;
  const MonoTime due_;
  std::shared_ptr<const Table> table_;
  const Stream* stream_ = nullptr;  // in that; for after the handshake
  std::optional<TlsTerms> terms_;
};

void Reception::take(http::Transport transport, const Ends& ends) {
  const Door* door = board_.setup.table->door({ends.to.port}, ends.to.address);
  if (!door || (door->of_mesh && !board_.mesh)) return;
  if (door->of_mesh)
    return (ends.to.port == api::mesh::kCapturePort ? take_captured : take_tunnel)(board_, std::move(transport), ends);
  Visitor visitor{.address = ends.from.address,
                  .name = ends.from.address.str(),
                  .tls = door->tls,
                  .port = door->public_port ? door->public_port : ends.to.port,
                  .local = ends.to.address,
                  .door = ends.to.port,
                  .door_tls = door->tls};
  // It is never guessed at: if a balancer could leave it out, its clients could write their own.
  const bool has_header = is_among(board_.setup.settings.proxy_protocol_from, visitor.address);
  if (!has_header && is_plain_http(*door))
    return make_http1_client_wire(board_, std::move(transport), std::move(visitor))->open(false);
  const Ends dialled{ends.from, {ends.to.address, visitor.port}};
  std::make_shared<Arrival>(*this, std::move(transport), std::move(visitor), dialled, has_header)->open(false);
}

void Reception::wake() { board_.wires.loop.wake(shared_from_this()); }

void Reception::leave_queue(Arrival& arrival) {
  queue_.remove(arrival);
  if (has_alarm_ && !queue_.empty()) wake();  // its group may have waited for that
}

void Reception::wake_when_window_opens() {
  if (has_alarm_ || queue_.next_opening() == MonoTime::max()) return;
  if (!board_.alarms) board_.alarms = Alarms::open(board_.wires);
  if (!board_.alarms) return wake();
  has_alarm_ = true;
  board_.alarms->set(queue_.next_opening(), [this] {
    has_alarm_ = false;
    wake();
  });
}

// At the end of a round of the loop: for as long again as that has taken.
void Reception::on_wake() {
  http::EventLoop& loop = board_.wires.loop;
  const MonoTime begun = std::chrono::steady_clock::now();
  const MonoTime until = begun + std::max<MonoTime::duration>(kLeastTimeForHandshakes, begun - loop.now());
  for (MonoTime now = begun; !queue_.empty() && !stopped_; now = std::chrono::steady_clock::now()) {
    if (now >= until) return wake();
    auto* next = static_cast<Arrival*>(queue_.pop(now));
    if (!next) return wake_when_window_opens();
    next->shake_hands();
    board_.wires.take_turns();
  }
}

}  // namespace skerry::ingress
