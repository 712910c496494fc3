#include "net/proxy/door.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

#include <cstring>

#include "lib/base/backoff.h"

#include "lib/os/linger.h"
#include "lib/os/socket_address.h"

namespace skerry::proxy {

// Of one direction of a connection.
enum class Flow { kWaits, kHasMore, kEnded, kBroken };

namespace {

constexpr uint32_t kEveryEdge = EPOLLIN | EPOLLOUT | EPOLLET;
constexpr int kStepsInOneTurn = 16;
constexpr seconds kBackendAnswersWithin{3};
constexpr seconds kPoliciesKnowPodWithin{3}, kCheckPoliciesEvery{1}, kDrainsWithin{30};

bool has_received_fin(int socket) {
  pollfd event{socket, POLLRDHUP, 0};
  return poll(&event, 1, 0) > 0;
}

// Accepted ones inherit the options. A peer that has vanished must not count as a connection for hours.
os::Fd door_socket(int family) {
  os::Fd fd(socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  const auto set = [&](int level, int option, int value) { setsockopt(fd.get(), level, option, &value, sizeof value); };
  if (!fd) return fd;
  set(IPPROTO_TCP, TCP_NODELAY, 1);
  set(IPPROTO_TCP, TCP_NOTSENT_LOWAT, 32 << 10);
  set(SOL_SOCKET, SO_RCVBUF, 64 << 10);
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
  set(IPPROTO_TCP, TCP_KEEPIDLE, 60);
  set(IPPROTO_TCP, TCP_KEEPINTVL, 15);
  os::reset_on_close(fd.get());
  return fd;
}

// Takes from `from` only what `to` has taken.
Flow pass_bytes(int from, int to, char* scratch) {
  for (int step = 0; step < kStepsInOneTurn; ++step) {
    const ssize_t seen = recv(from, scratch, http::EventLoop::kScratchBytes, MSG_PEEK);
    if (seen < 0) return errno == EAGAIN ? Flow::kWaits : Flow::kBroken;
    if (seen == 0) return shutdown(to, SHUT_WR), Flow::kEnded;
    const ssize_t sent = send(to, scratch, static_cast<size_t>(seen), MSG_NOSIGNAL);
    if (sent < 0 && errno == EPIPE) return Flow::kEnded;  // It has ended its own stream, which may still be read.
    if (sent < 0) return errno == EAGAIN ? Flow::kWaits : Flow::kBroken;
    recv(from, scratch, static_cast<size_t>(sent), MSG_TRUNC);
  }
  return Flow::kHasMore;
}

}  // namespace

// Without a backend, then connecting to one (and again, while they refuse), then passing bytes.
class Door::Visit final : public http::EventSource, public std::enable_shared_from_this<Visit> {
 public:
  Visit(std::shared_ptr<Door> door, os::Fd client, const IpAddress& from, size_t turn, FairShares::Share room)
      : door_(std::move(door)),
        loop_(*door_->p_.loop),
        visits_(*door_->p_.visits),
        room_(std::move(room)),
        due_(loop_.now() + door_->hold_),
        turn_(turn),
        from_(from),
        client_(std::move(client)) {}

  void begin() {
    ++visits_.open;
    loop_.add(client_.get(), kEveryEdge, shared_from_this());
    try_backend();
  }

 private:
  void on_wake() override {
    if (connected_) on_ready(0);
    else if (client_ && !backend_) try_backend();
  }
  void on_ready(uint32_t events) override {
    if (!client_) return;
    if (!backend_ && (events & EPOLLERR) != 0) return end(true);
    if (backend_ && !connected_) look_at_backend();
    if (connected_) pass((events & EPOLLERR) != 0);
  }
  void on_deadline() override { connected_ ? check_policies() : try_again(); }
  void on_stop() override { end(true); }

  std::optional<bool> is_allowed() const {
    return door_->p_.may_reach ? door_->p_.may_reach(from_, chosen_, connected_) : true;
  }

  // The policies forget a pod that has exited. What it had sent in full is still delivered.
  bool is_draining() const {
    return (down_ != Flow::kEnded && has_received_fin(backend_.get())) ||
           (up_ != Flow::kEnded && has_received_fin(client_.get()));
  }

  void check_policies() {
    const bool allowed = is_allowed().value_or(true);
    drain_until_ = allowed ? MonoTime::max() : std::min(drain_until_, loop_.now() + kDrainsWithin);
    if (allowed || (loop_.now() < drain_until_ && is_draining()))
      return loop_.set_deadline(*this, loop_.now() + kCheckPoliciesEvery);
    if (down_ == Flow::kEnded) drop(client_, false);
    if (up_ == Flow::kEnded) drop(backend_, false);
    end(true);
  }

  void try_backend() {
    const auto& backends = door_->backends_;
    set_without_backend(backends.empty());
    const MonoTime refuse_from = std::exchange(refuse_from_, MonoTime::max());
    if (backends.empty()) return loop_.set_deadline(*this, due_);
    chosen_ = backends[turn_++ % backends.size()];
    if (const std::optional<bool> allowed = is_allowed(); !allowed.value_or(false)) {
      refuse_from_ = std::min(refuse_from, loop_.now() + kPoliciesKnowPodWithin);
      return !allowed.has_value() && loop_.now() < refuse_from_ ? try_again() : end(true);
    }
    const os::SocketAddress address(chosen_.ip, chosen_.port);
    os::Fd fd = door_socket(address.family());
    if (!fd || (connect(fd.get(), address.get(), address.size()) != 0 && errno != EINPROGRESS)) return try_again();
    backend_ = std::move(fd);
    loop_.add(backend_.get(), kEveryEdge, shared_from_this());
    loop_.set_deadline(*this, loop_.now() + kBackendAnswersWithin);
  }

  void look_at_backend() {
    tcp_info info{};
    socklen_t size = sizeof info;
    if (getsockopt(backend_.get(), IPPROTO_TCP, TCP_INFO, &info, &size) != 0 || info.tcpi_state == TCP_CLOSE)
      return try_again();
    connected_ = info.tcpi_state != TCP_SYN_SENT;
    if (connected_) loop_.set_deadline(*this, loop_.now() + kCheckPoliciesEvery);
  }

  // A pod without a readiness probe is ready before it listens.
  void try_again() {
    if (!client_) return;
    if (loop_.now() >= due_) return end(true);
    drop(backend_, false);
    door_->p_.timers.post_after(retry_.next(), [weak = weak_from_this()] {
      if (auto self = weak.lock()) self->loop_.wake(self);
    });
  }

  void pass(bool error) {
    if (down_ != Flow::kEnded) down_ = pass_bytes(backend_.get(), client_.get(), loop_.scratch());
    if (up_ != Flow::kEnded) up_ = pass_bytes(client_.get(), backend_.get(), loop_.scratch());
    if (error || up_ == Flow::kBroken || down_ == Flow::kBroken) return end(true);
    if (up_ == Flow::kEnded && down_ == Flow::kEnded) return end(false);
    if (up_ == Flow::kHasMore || down_ == Flow::kHasMore) loop_.wake(shared_from_this());
  }

  void set_without_backend(bool without) {
    if (!without) visits_.without_backend -= static_cast<int>(door_->without_backend_.erase(shared_from_this()));
    else if (door_->without_backend_.insert(shared_from_this()).second && ++visits_.without_backend == 1)
      door_->p_.call();
  }

  // `reset`: so that nobody takes half an answer for a whole one.
  void end(bool reset) {
    set_without_backend(false);
    visits_.last_end = loop_.now();
    --visits_.open;
    room_.reset();
    drop(backend_, reset);
    drop(client_, reset);
  }

  void drop(os::Fd& fd, bool reset) {
    if (!fd) return;
    if (!reset) os::reset_on_close(fd.get(), false);
    loop_.remove(fd.get());
    fd.reset();
  }

  const std::shared_ptr<Door> door_;
  http::EventLoop& loop_;
  Visits& visits_;
  std::optional<FairShares::Share> room_;
  const MonoTime due_;
  MonoTime refuse_from_ = MonoTime::max();  // while the policies do not know the backend
  MonoTime drain_until_ = MonoTime::max();  // once they deny the open connection
  size_t turn_;
  Backoff retry_{milliseconds(10), milliseconds(500)};
  const IpAddress from_;
  Backend chosen_;
  os::Fd client_, backend_;
  bool connected_ = false;
  Flow up_ = Flow::kWaits, down_ = Flow::kWaits;
};

Result<std::shared_ptr<Door>> Door::open(const IpAddress& ip, Parts parts) {
  const os::SocketAddress address(ip, 0);
  os::Fd fd = door_socket(address.family());
  if (!fd || bind(fd.get(), address.get(), address.size()) != 0 || listen(fd.get(), 1024) != 0)
    return errno_error("listen on " + ip.str(), errno);
  const uint16_t port = os::SocketAddress::of_socket(fd.get()).port();
  return std::shared_ptr<Door>(new Door(std::move(parts), std::move(fd), port));
}

void Door::set(std::vector<Backend> backends, bool has_affinity, milliseconds hold) {
  p_.loop->post([this, self = shared_from_this(), backends = std::move(backends), has_affinity, hold] {
    backends_ = backends;
    has_affinity_ = has_affinity;
    hold_ = hold;
    if (!std::exchange(accepts_, true)) p_.loop->add(socket_.get(), EPOLLIN | EPOLLET, self);
    for (const auto& visit : without_backend_) p_.loop->wake(visit);
  });
}

// A little later: the data planes lead here until their next commit.
void Door::close() {
  p_.timers.post_after(seconds(1), [self = shared_from_this()] { self->p_.loop->post([self] { self->on_stop(); }); });
}

void Door::on_stop() {
  if (!socket_) return;
  p_.loop->remove(socket_.get());
  socket_.reset();
}

void Door::on_ready(uint32_t) {
  if (!socket_) return;
  for (int step = 0; step < kStepsInOneTurn; ++step) {
    // Where there is no room, or no descriptor, clients wait in the kernel's backlog.
    auto room = p_.room();
    os::SocketAddress peer;
    socklen_t size = peer.size();
    os::Fd client(room ? accept4(socket_.get(), peer.get(), &size, SOCK_NONBLOCK | SOCK_CLOEXEC) : -1);
    if (!client)
      return p_.loop->set_deadline(*this, room && errno == EAGAIN ? MonoTime::max() : p_.loop->now() + seconds(1));
    const size_t turn = has_affinity_ ? std::hash<IpAddress>()(peer.ip()) : turn_++;
    std::make_shared<Visit>(shared_from_this(), std::move(client), peer.ip(), turn, std::move(*room))->begin();
  }
  p_.loop->wake(shared_from_this());
}

}  // namespace skerry::proxy
