#include "node/replication/tls_links.h"

#include <netinet/tcp.h>
#include <openssl/err.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <optional>
#include <utility>

#include "lib/base/strings.h"
#include "lib/os/socket_address.h"
#include "node/replication/copy_address.h"

namespace skerry::replication {
namespace {

constexpr milliseconds kHandshakeTimeout{3000};
// The oldest gives way, so that a port scanner cannot keep the other copies out.
constexpr size_t kMostHandshakes = 16;
constexpr size_t kTlsRecordBytes = 16 << 10, kPushAtBytes = 64 << 10;
// Then the other connections and the volume's own requests get their turn.
constexpr int kMostRecordsAtOnce = 32;

std::optional<os::SocketAddress> parse_copy_address(const std::string& text, uint16_t port_offset) {
  const CopyAddress address = CopyAddress::parse(text);
  const auto ip = IpAddress::parse(address.ip);
  if (!ip || address.port < 1 || address.port > 65535 - port_offset) return std::nullopt;
  return os::SocketAddress(*ip, static_cast<uint16_t>(address.port + port_offset));
}

void set_socket_option(const os::Fd& socket, int level, int name, int value) {
  (void)::setsockopt(socket.get(), level, name, &value, sizeof value);
}

}  // namespace

Result<os::Fd> listen_on_port(uint16_t port) {
  constexpr int kType = SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC;
  os::Fd socket(::socket(AF_INET6, kType, 0));
  const os::SocketAddress any(socket ? IpAddress::from_bytes(std::string(16, '\0')) : IpAddress::v4(0), port);
  if (socket) set_socket_option(socket, IPPROTO_IPV6, IPV6_V6ONLY, 0);
  else socket.reset(::socket(AF_INET, kType, 0));
  set_socket_option(socket, SOL_SOCKET, SO_REUSEADDR, 1);
  if (::bind(socket.get(), any.get(), any.size()) != 0 || ::listen(socket.get(), kMostHandshakes) != 0)
    return errno_error("listen on TCP port " + std::to_string(port), errno);
  return socket;
}

struct TlsLinks::Link {
  enum class State { kHandshake, kOpen, kFailed, kClosed };  // Only kFailed is reported.

  os::Fd socket;
  std::unique_ptr<SSL, decltype(&SSL_free)> tls{nullptr, SSL_free};
  bool accepted = false;
  std::string id{};             // Of the peer. An accepted connection has none before the handshake.
  std::string machine{}, ip{};  // Of the peer of an accepted connection.
  MonoTime began{};
  State state = State::kHandshake;
  std::string in{}, out{};
  size_t written = 0;        // Of `out`.
  bool wants_write = false;  // The socket is full, or not connected yet.
  bool has_more_input = false;
  bool is_refused = false;  // Each message gets a rejection, so that the peer does not take this copy for dead.

  bool has_ended() const { return state >= State::kFailed; }
  // After a call of OpenSSL that did not succeed.
  void note_result(int result) {
    const int error = SSL_get_error(tls.get(), result);
    if (error == SSL_ERROR_WANT_WRITE) wants_write = true;
    else if (error != SSL_ERROR_WANT_READ) state = State::kFailed;
    ERR_clear_error();
  }
  void write_out() {
    while (state == State::kOpen && !wants_write && written < out.size()) {
      const int result = SSL_write(tls.get(), out.data() + written, static_cast<int>(out.size() - written));
      if (result > 0) {
        written += static_cast<size_t>(result);
        continue;
      }
      note_result(result);
      break;
    }
    if (written >= out.size() / 2) out.erase(0, std::exchange(written, 0));
  }
};

TlsLinks::TlsLinks(const Identity& identity, PeerMachines& machines, os::Fd listener, uint16_t port_offset,
                   const Clock& clock)
    : identity_(identity),
      machines_(machines),
      listener_(std::move(listener)),
      port_offset_(port_offset),
      clock_(clock) {}

TlsLinks::~TlsLinks() = default;

TlsLinks::Link* TlsLinks::find(LinkId link) const {
  const auto it = links_.find(link);
  return it == links_.end() || it->second->has_ended() ? nullptr : it->second.get();
}

LinkId TlsLinks::add(os::Fd socket, std::string expected_id) {
  auto link = std::make_unique<Link>();
  link->socket = std::move(socket);
  link->accepted = expected_id.empty();
  link->wants_write = !link->accepted;
  link->id = std::move(expected_id);
  link->began = clock_.mono();
  link->tls.reset(SSL_new(identity_.tls()));
  if (!link->socket || !link->tls || SSL_set_fd(link->tls.get(), link->socket.get()) != 1) {
    link->state = Link::State::kFailed;
  } else {
    set_socket_option(link->socket, IPPROTO_TCP, TCP_NODELAY, 1);
    (link->accepted ? SSL_set_accept_state : SSL_set_connect_state)(link->tls.get());
    if (!link->accepted) (void)SSL_set_tlsext_host_name(link->tls.get(), machines_.own().c_str());
  }
  links_[++last_id_] = std::move(link);
  return last_id_;
}

LinkId TlsLinks::connect(const Copy& to) {
  const auto address = parse_copy_address(to.address, port_offset_);
  os::Fd socket(address ? ::socket(address->family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0) : -1);
  if (socket && ::connect(socket.get(), address->get(), address->size()) != 0 && errno != EINPROGRESS) socket.reset();
  return add(std::move(socket), to.id);
}

void TlsLinks::accept() {
  os::SocketAddress from;
  socklen_t size = from.size();
  os::Fd socket(::accept4(listener_.get(), from.get(), &size, SOCK_NONBLOCK | SOCK_CLOEXEC));
  if (!socket) return;
  const auto is_unauthenticated = [](const auto& entry) {
    return entry.second->accepted && entry.second->state == Link::State::kHandshake;
  };
  if (static_cast<size_t>(std::ranges::count_if(links_, is_unauthenticated)) >= kMostHandshakes)
    close(std::ranges::find_if(links_, is_unauthenticated)->first);
  links_.at(add(std::move(socket), ""))->ip = from.ip().str();
}

void TlsLinks::send(LinkId id, const Message& message) {
  Link* link = find(id);
  if (link == nullptr) return;
  append_message(link->out, message);
  if (link->out.size() - link->written >= kPushAtBytes) link->write_out();
}

void TlsLinks::push() {
  for (auto& [id, link] : links_) link->write_out();
}

size_t TlsLinks::queued_bytes(LinkId id) const {
  const Link* link = find(id);
  return link == nullptr ? 0 : link->out.size() - link->written;
}

// The link stays until remove_ended(), because the message that is being handled points into it.
void TlsLinks::close(LinkId id) {
  if (const auto it = links_.find(id); it != links_.end()) it->second->state = Link::State::kClosed;
}

void TlsLinks::shake_hands(Link& link, const LinkHandler& handler) {
  const int result = SSL_do_handshake(link.tls.get());
  if (result != 1) return link.note_result(result);
  const std::string id = Identity::peer_id(link.tls.get());
  if (const char* name = SSL_get_servername(link.tls.get(), TLSEXT_NAMETYPE_host_name);
      link.accepted && name != nullptr)
    link.machine = name;
  if (id.empty() || !(link.accepted ? handler.knows(id) : id == link.id)) {
    link.state = Link::State::kFailed;
    return;
  }
  link.is_refused = link.accepted && !machines_.admits(id, link.machine, link.ip, clock_.mono());
  // A copy has one connection to this port at a time. An older one is left from before a partition or a power cut.
  for (auto& [other_id, other] : links_)
    if (link.accepted && other->accepted && other->state == Link::State::kOpen && other->id == id &&
        other->is_refused == link.is_refused)
      other->state = Link::State::kFailed;
  link.id = id;
  link.state = Link::State::kOpen;
}

void TlsLinks::receive(LinkId id, Link& link, LinkHandler& handler) {
  link.has_more_input = false;
  for (int records = 0; link.state == Link::State::kOpen; ++records) {
    link.has_more_input = records == kMostRecordsAtOnce;
    if (link.has_more_input) return;
    char record[kTlsRecordBytes];
    const int result = SSL_read(link.tls.get(), record, sizeof record);
    if (result <= 0) return link.note_result(result);
    if (records == 0 && link.accepted &&
        machines_.admits(link.id, link.machine, link.ip, clock_.mono()) == link.is_refused)
      link.state = Link::State::kFailed;  // The choice has changed.
    link.in.append(record, static_cast<size_t>(result));
    std::string_view unread = link.in;
    while (link.state == Link::State::kOpen) {
      const auto message = take_message(unread);
      if (!message) link.state = Link::State::kFailed;
      if (!message || !*message) break;
      if (!link.is_refused) handler.on_message(id, link.id, **message);
      else if (link.out.empty()) append_message(link.out, {.type = MessageType::kRejected, .attached = true});
    }
    if (link.is_refused) link.write_out();
    link.in.erase(0, link.in.size() - unread.size());
    if (SSL_has_pending(link.tls.get()) == 0 && static_cast<size_t>(result) < sizeof record) return;
  }
}

void TlsLinks::remove_ended(LinkHandler& handler) {
  const MonoTime now = clock_.mono();
  for (auto it = links_.begin(); it != links_.end();) {
    Link& link = *it->second;
    if (link.state == Link::State::kHandshake && now - link.began > kHandshakeTimeout)
      link.state = Link::State::kFailed;
    if (link.state == Link::State::kFailed) handler.on_closed(it->first);
    it = link.has_ended() ? links_.erase(it) : std::next(it);
  }
}

void TlsLinks::poll(LinkHandler& handler, std::span<pollfd> others, milliseconds timeout) {
  remove_ended(handler);
  polled_.assign(others.begin(), others.end());
  polled_.push_back({listener_.get(), POLLIN, 0});
  for (const auto& [id, link] : links_) {
    polled_.push_back({link->socket.get(), static_cast<short>(POLLIN | (link->wants_write ? POLLOUT : 0)), 0});
    if (link->has_more_input) timeout = {};
  }
  (void)::poll(polled_.data(), polled_.size(), static_cast<int>(timeout.count()));
  std::copy_n(polled_.begin(), others.size(), others.begin());

  // Links that the handler adds have higher IDs, so they come after those that were polled.
  size_t index = others.size() + 1;
  for (auto it = links_.begin(); index < polled_.size(); ++it, ++index) {
    Link& link = *it->second;
    if (link.has_ended() || (polled_[index].revents == 0 && !link.has_more_input)) continue;
    const bool was_waiting = std::exchange(link.wants_write, false) || link.state == Link::State::kHandshake;
    if (link.state == Link::State::kHandshake) shake_hands(link, handler);
    if (was_waiting) link.write_out();
    receive(it->first, link, handler);
  }
  if (polled_[others.size()].revents != 0) accept();
}

}  // namespace skerry::replication
