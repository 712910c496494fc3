#include "network.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

using namespace skerry::sim;

extern "C" {
int __real_socket(int, int, int);
int __real_socketpair(int, int, int, int*);
int __real_bind(int, const sockaddr*, socklen_t);
int __real_listen(int, int);
int __real_accept4(int, sockaddr*, socklen_t*, int);
int __real_connect(int, const sockaddr*, socklen_t);
int __real_shutdown(int, int);
int __real_close(int);
int __real_fcntl(int, int, ...);
int __real_fcntl64(int, int, ...);
ssize_t __real_read(int, void*, size_t);
ssize_t __real_send(int, const void*, size_t, int);
ssize_t __real_sendmsg(int, const msghdr*, int);
ssize_t __real_recv(int, void*, size_t, int);
int __real_poll(pollfd*, nfds_t, int);
int __real_getsockopt(int, int, int, void*, socklen_t*);
int __real_setsockopt(int, int, int, const void*, socklen_t);
int __real_getsockname(int, sockaddr*, socklen_t*);
int __real_getpeername(int, sockaddr*, socklen_t*);
int __real_eventfd(unsigned, int);
int __real_timerfd_create(int, int);
int __real_timerfd_settime(int, int, const itimerspec*, itimerspec*);
int __real_epoll_create1(int);
int __real_epoll_ctl(int, int, int, epoll_event*);
int __real_epoll_wait(int, epoll_event*, int, int);
}

namespace {

constexpr size_t kWindow = 256 << 10;  // on the way and not read yet
constexpr Time kFirstRepeat = 200 * kMillisecond, kLastRepeat = kMinute;
constexpr Time kPatience = 15 * kMinute, kPatienceToConnect = 2 * kMinute;
constexpr size_t kHeaders = 52, kSegment = 1448;
constexpr Time kDelayedAck = 40 * kMillisecond;  // an answer within that time is the acknowledgement, too
constexpr Time kKeepAlive = kMinute, kPatienceWithKeepAlive = 80 * kSecond;

// ---- what happens at a time --------------------------------------------------------------------------

std::multimap<Time, std::function<void()>> events;  // of the same time: in the order they were made

// Must not wait.
void at(Time due, std::function<void()> event) {
  static Process* const network = [] {
    Process& process = make_process("network");
    start(process, [] {
      for (;;) {
        while (!events.empty() && events.begin()->first <= now()) events.extract(events.begin()).mapped()();
        (void)wait_on(&events, events.empty() ? kForever : events.begin()->first);
      }
    });
    return &process;
  }();
  (void)network;
  if (events.empty() || due < events.begin()->first) wake(&events);
  events.emplace(due, std::move(event));
}

// ---- descriptors ---------------------------------------------------------------------------------------

struct Epoll;
struct Thing {
  virtual ~Thing() = default;
  virtual uint32_t ready() const = 0;  // as poll() says it
  virtual void close(bool says_goodbye) { (void)says_goodbye; }

  void changed() const;                                      // it may have become ready
  const Process* owner = nullptr;                            // of its descriptor
  std::vector<const void*> watchers;                         // who waits in poll(): addresses to wake
  std::vector<std::pair<std::weak_ptr<Epoll>, int>> epolls;  // and by which descriptor they know it
};

// Beyond those of real files: a crowd has more than one process may open.
constexpr int kFirstDescriptor = 16384;
std::vector<std::shared_ptr<Thing>> things;  // by descriptor, from that on
std::set<size_t> unused;                     // places there; the lowest is next, as in Linux

int new_descriptor(std::shared_ptr<Thing> thing) {
  const size_t place = unused.empty() ? things.size() : unused.extract(unused.begin()).value();
  thing->owner = current();
  if (place == things.size()) things.emplace_back();
  things[place] = std::move(thing);
  return kFirstDescriptor + static_cast<int>(place);
}
size_t place_of(int fd) { return static_cast<size_t>(fd - kFirstDescriptor); }
void close_descriptor(size_t place, bool says_goodbye) {
  unused.insert(place);
  std::exchange(things[place], nullptr)->close(says_goodbye);
}

template <class T = Thing>
std::shared_ptr<T> find(int fd) {
  if (fd < kFirstDescriptor || place_of(fd) >= things.size()) return nullptr;
  return std::dynamic_pointer_cast<T>(things[place_of(fd)]);
}

int error(int code) {
  errno = code;
  return -1;
}

struct Counter final : Thing {  // eventfd
  uint64_t count = 0;
  uint32_t ready() const override { return POLLOUT | (count > 0 ? POLLIN : 0); }
};

struct Timer final : Thing {  // timerfd: once, after a time, and never read
  Time due = kForever;
  uint32_t ready() const override { return now() >= due ? POLLIN : 0; }
};

struct Epoll final : Thing {
  struct Interest {
    std::weak_ptr<Thing> thing;
    epoll_event event;
  };
  std::map<int, Interest> interests;
  std::set<int> stirred;  // those that may be ready: a server has a thousand others
  uint32_t ready() const override { return 0; }

  int collect(epoll_event* out, int most) {
    int n = 0;
    for (auto fd = stirred.begin(); fd != stirred.end() && n < most;) {
      const auto& [weak, wanted] = interests[*fd];
      const auto thing = weak.lock();  // null: closed, or of no interest any more
      const uint32_t is = thing ? thing->ready() & (wanted.events | EPOLLERR | EPOLLHUP) : 0;
      if (is != 0) out[n++] = {is, wanted.data};
      if (is != 0 && (wanted.events & EPOLLONESHOT) != 0) interests[*fd].thing.reset();  // until it is modified
      fd = is != 0 ? std::next(fd) : stirred.erase(fd);
    }
    return n;
  }
  void stir(int fd) {
    stirred.insert(fd);
    wake(this);
  }
};

void Thing::changed() const {
  for (const void* waiting : watchers) wake(waiting);
  for (auto& [weak, fd] : epolls)
    if (const auto epoll = weak.lock()) epoll->stir(fd);
}

// ---- connections ---------------------------------------------------------------------------------------

std::map<in_addr_t, Wire*> wires;
uint16_t last_port = 40000;
uint64_t carried = 0;

sockaddr_in address_of(const Wire& wire, uint16_t port) {
  sockaddr_in a{};
  a.sin_family = AF_INET;
  a.sin_port = htons(port);
  inet_pton(AF_INET, wire.address.c_str(), &a.sin_addr);
  return a;
}

struct Packet {
  std::string bytes;  // none: a question whether anybody is there
  bool ends = false;  // nothing more comes
  Time sent = 0, due = 0, patience = kPatience;
};

struct Socket final : Thing, std::enable_shared_from_this<Socket> {
  enum class State { kNew, kListens, kConnects, kOpen, kBroken };

  explicit Socket(Wire* w) : wire(w) {}

  Wire* const wire;  // null: one of a pair within a process
  State state = State::kNew;
  sockaddr_in local{}, remote{};
  int why = 0;                                  // it is broken; until somebody has asked
  bool gone = false;                            // closed, or lost with the machine's power
  std::deque<std::shared_ptr<Socket>> arrived;  // kListens

  std::shared_ptr<Socket> peer;
  std::string in;
  size_t taken = 0;  // of it
  bool in_ended = false, out_ended = false;
  std::deque<Packet> out;
  size_t out_bytes = 0;
  bool travels = false;  // the first of them will arrive()
  Time pause = kFirstRepeat, patience = kPatience, heard = 0;
  std::optional<Time> owes_ack;  // since when

  size_t waiting() const { return in.size() - taken; }
  size_t room() const {
    const size_t full = out_bytes + peer->waiting();
    return full < kWindow ? kWindow - full : 0;
  }
  uint32_t ready() const override;
  void close(bool says_goodbye) override;

  void connect(Time begun);
  void send(Packet packet);
  void set_off(Time due);
  void arrive();
  void keep_alive();
  void break_off(int code);
};

std::map<std::pair<const Wire*, uint16_t>, Socket*> listeners;

uint32_t Socket::ready() const {
  switch (state) {
    case State::kNew:
      return POLLOUT | POLLHUP;
    case State::kListens:
      return arrived.empty() ? 0 : POLLIN;
    case State::kConnects:
      return 0;
    case State::kBroken:
      return POLLIN | POLLOUT | POLLERR | POLLHUP;
    case State::kOpen:
      break;
  }
  return (waiting() > 0 || in_ended ? POLLIN : 0) | (room() > 0 ? POLLOUT : 0) | (in_ended && out_ended ? POLLHUP : 0);
}

void Socket::break_off(int code) {
  if (state == State::kBroken) return;
  state = State::kBroken;
  why = code;
  out.clear();
  changed();
}

void Socket::close(bool says_goodbye) {
  gone = true;
  if (state == State::kListens) {
    listeners.erase({wire, ntohs(local.sin_port)});
    for (auto& s : arrived) {
      s->gone = true;
      if (says_goodbye) s->peer->break_off(ECONNRESET);
    }
    arrived.clear();
  }
  if (!says_goodbye) out.clear();
  else if (state == State::kOpen && !out_ended) send({.bytes = {}, .ends = true});
}

// What SYN and its answer do.
void Socket::connect(Time begun) {
  if (gone) return;
  const bool stays_here = remote.sin_addr.s_addr == htonl(INADDR_LOOPBACK);
  const auto there = wires.find((stays_here ? local : remote).sin_addr.s_addr);
  if (there == wires.end() || is_dropped(*wire, *there->second) || wire->deaf_to.contains(there->second)) {
    if (now() - begun > kPatienceToConnect) return break_off(ETIMEDOUT);
    pause = std::max(kSecond, 2 * pause);
    return at(now() + pause, [self = shared_from_this(), begun] { self->connect(begun); });
  }
  Wire& far = *there->second;
  const auto listener = listeners.find({&far, ntohs(remote.sin_port)});
  if (listener == listeners.end()) return break_off(ECONNREFUSED);
  auto other = std::make_shared<Socket>(&far);
  other->state = State::kOpen;
  other->local = remote;
  other->remote = local;
  other->peer = shared_from_this();
  peer = other;
  pause = kFirstRepeat;
  heard = other->heard = now();
  listener->second->arrived.push_back(std::move(other));
  listener->second->changed();
  at(on_the_way(*wire, far), [self = shared_from_this()] {
    if (self->state != State::kConnects) return;
    self->state = State::kOpen;
    if (self->gone) self->send({.bytes = {}, .ends = true});
    self->changed();
  });
}

void Socket::send(Packet packet) {
  carried += packet.bytes.size();
  if (packet.ends) out_ended = true;
  if (wire == nullptr) {
    peer->in += packet.bytes;
    peer->in_ended |= packet.ends;
    return peer->changed();
  }
  const size_t segments = packet.bytes.size() / kSegment + 1;
  const bool acknowledges = owes_ack && now() - *owes_ack <= kDelayedAck;
  owes_ack.reset();
  for (Wire* end : {wire, peer->wire})
    end->bytes += packet.bytes.size() + (2 * segments - (acknowledges ? 1 : 0)) * kHeaders;
  packet.sent = now();
  packet.due = on_the_way(*wire, *peer->wire);
  if (!out.empty()) packet.due = std::max(packet.due, out.back().due);
  out_bytes += packet.bytes.size();
  out.push_back(std::move(packet));
  if (!travels) set_off(out.front().due);
}

void Socket::set_off(Time due) {
  travels = true;
  at(due, [self = shared_from_this()] { self->arrive(); });
}

void Socket::arrive() {
  travels = false;
  if (out.empty() || state == State::kBroken) return;
  const std::shared_ptr<Socket> to = peer;
  if (is_dropped(*wire, *to->wire)) {
    const Time end = out.front().sent + out.front().patience;
    if (now() >= end) return break_off(ETIMEDOUT);
    pause = std::min(2 * pause, kLastRepeat);
    return set_off(std::min(now() + pause, end));
  }
  pause = kFirstRepeat;
  heard = to->heard = now();
  const bool was_full = room() == 0;
  while (!out.empty() && out.front().due <= now()) {
    const Packet packet = std::move(out.front());
    out.pop_front();
    out_bytes -= packet.bytes.size();
    if (to->gone || to->state == State::kBroken) {
      if (!packet.ends) return break_off(ECONNRESET);
      continue;
    }
    if (!packet.bytes.empty() && (one_in(wire->cut_one_in) || one_in(to->wire->cut_one_in))) {
      to->break_off(ECONNRESET);
      return break_off(ECONNRESET);
    }
    to->owes_ack = now();
    to->in += packet.bytes;
    to->in_ended |= packet.ends;
  }
  to->changed();
  if (was_full) changed();
  if (!out.empty()) set_off(out.front().due);
}

void Socket::keep_alive() {
  if (gone || state == State::kBroken) return;
  if (state == State::kOpen && out.empty() && !out_ended && now() - heard >= kKeepAlive)
    send({.bytes = {}, .patience = std::min(patience, kPatienceWithKeepAlive)});
  at(now() + kKeepAlive, [self = shared_from_this()] { self->keep_alive(); });
}

ssize_t receive(Socket& s, void* to, size_t size, int flags) {
  if (const size_t n = std::min(size, s.waiting()); n > 0) {
    const bool was_full = s.peer->room() == 0;
    std::memcpy(to, s.in.data() + s.taken, n);
    if ((flags & MSG_PEEK) != 0) return static_cast<ssize_t>(n);
    s.taken += n;
    if (s.taken == s.in.size()) s.in.clear(), s.taken = 0;
    if (was_full) s.peer->changed();
    return static_cast<ssize_t>(n);
  }
  if (s.why != 0) return error(std::exchange(s.why, 0));
  if (s.in_ended || s.state == Socket::State::kBroken || size == 0) return 0;
  return error(s.state == Socket::State::kOpen ? EAGAIN : ENOTCONN);
}

ssize_t send_by(Socket& s, const void* data, size_t size) {
  if (s.why != 0) return error(std::exchange(s.why, 0));
  if (s.state == Socket::State::kBroken || s.out_ended || (s.wire == nullptr && s.peer->gone)) return error(EPIPE);
  if (s.state != Socket::State::kOpen) return error(s.state == Socket::State::kConnects ? EAGAIN : ENOTCONN);
  const size_t n = std::min(size, s.room());
  if (n == 0) return size == 0 ? 0 : error(EAGAIN);
  s.send({.bytes = std::string(static_cast<const char*>(data), n), .patience = s.patience});
  return static_cast<ssize_t>(n);
}

void give(const sockaddr_in& address, sockaddr* to, socklen_t* size) {
  if (to == nullptr) return;
  std::memcpy(to, &address, std::min<size_t>(*size, sizeof address));
  *size = sizeof address;
}

Time limit_of(int timeout_ms) { return timeout_ms < 0 ? kForever : now() + timeout_ms * kMillisecond; }

}  // namespace

namespace skerry::sim {

Wire::Wire(std::string a) : address(std::move(a)) {
  if (!wires.emplace(address_of(*this, 0).sin_addr.s_addr, this).second) fail(address + " is another machine's");
}

bool is_dropped(const Wire& from, const Wire& to) {
  return from.silent || to.silent || !to.on || to.deaf_to.contains(&from);
}

uint64_t bytes_carried() { return carried; }

Time on_the_way(const Wire& a, const Wire& b) {
  const Wire& slower = a.most > b.most ? a : b;
  return now() + between(slower.least, slower.most);
}

void cut_connections(const Wire& wire) {
  for (auto& thing : std::vector(things))
    if (auto s = std::dynamic_pointer_cast<Socket>(thing); s && s->wire == &wire && s->state == Socket::State::kOpen) {
      s->peer->break_off(ECONNRESET);
      s->break_off(ECONNRESET);
    }
}

void close_sockets(const Process& process, bool says_goodbye) {
  for (size_t place = 0; place < things.size(); ++place)
    if (things[place] && things[place]->owner == &process) close_descriptor(place, says_goodbye);
}

bool write_to_socket(int fd, const void* data, size_t size, ssize_t& written) {
  const auto thing = find(fd);
  if (!thing) return false;
  if (auto* counter = dynamic_cast<Counter*>(thing.get())) {
    uint64_t more = 0;
    std::memcpy(&more, data, sizeof more);
    counter->count += more;
    counter->changed();
    written = sizeof more;
  } else {
    written = send_by(dynamic_cast<Socket&>(*thing), data, size);
  }
  return true;
}

}  // namespace skerry::sim

extern "C" {

int __wrap_socket(int family, int type, int protocol) {
  if (current() == nullptr) return __real_socket(family, type, protocol);
  if (family != AF_INET || current()->wire == nullptr) return error(EAFNOSUPPORT);
  return new_descriptor(std::make_shared<Socket>(current()->wire));
}

int __wrap_socketpair(int family, int type, int protocol, int* out) {
  if (current() == nullptr) return __real_socketpair(family, type, protocol, out);
  const auto a = std::make_shared<Socket>(nullptr), b = std::make_shared<Socket>(nullptr);
  a->peer = b;
  b->peer = a;
  a->state = b->state = Socket::State::kOpen;
  out[0] = new_descriptor(a);
  out[1] = new_descriptor(b);
  return 0;
}

int __wrap_bind(int fd, const sockaddr* address, socklen_t size) {
  const auto s = find<Socket>(fd);
  if (!s) return __real_bind(fd, address, size);
  const uint16_t port = ntohs(reinterpret_cast<const sockaddr_in*>(address)->sin_port);
  if (listeners.contains({s->wire, port})) return error(EADDRINUSE);
  s->local = address_of(*s->wire, port != 0 ? port : ++last_port);
  return 0;
}

int __wrap_listen(int fd, int backlog) {
  const auto s = find<Socket>(fd);
  if (!s) return __real_listen(fd, backlog);
  s->state = Socket::State::kListens;
  listeners[{s->wire, ntohs(s->local.sin_port)}] = s.get();
  return 0;
}

int __wrap_accept4(int fd, sockaddr* address, socklen_t* size, int flags) {
  const auto s = find<Socket>(fd);
  if (!s) return __real_accept4(fd, address, size, flags);
  if (s->arrived.empty()) return error(EAGAIN);
  const std::shared_ptr<Socket> next = std::move(s->arrived.front());
  s->arrived.pop_front();
  give(next->remote, address, size);
  return new_descriptor(next);
}

int __wrap_connect(int fd, const sockaddr* address, socklen_t size) {
  const auto s = find<Socket>(fd);
  if (!s) return __real_connect(fd, address, size);
  s->state = Socket::State::kConnects;
  s->local = address_of(*s->wire, ++last_port);
  std::memcpy(&s->remote, address, std::min<size_t>(size, sizeof s->remote));
  at(on_the_way(*s->wire, *s->wire), [s, begun = now()] { s->connect(begun); });
  return error(EINPROGRESS);
}

int __wrap_shutdown(int fd, int how) {
  const auto s = find<Socket>(fd);
  if (!s) return __real_shutdown(fd, how);
  if (s->state != Socket::State::kOpen) return error(ENOTCONN);
  if (how != SHUT_RD && !s->out_ended) s->send({.bytes = {}, .ends = true});
  s->changed();
  return 0;
}

int __wrap_close(int fd) {
  if (!find(fd)) return __real_close(fd);
  close_descriptor(place_of(fd), true);
  return 0;
}

// None of them ever blocks, and nothing is executed.
int __wrap_fcntl(int fd, int command, void* argument) { return find(fd) ? 0 : __real_fcntl(fd, command, argument); }
int __wrap_fcntl64(int fd, int command, void* argument) { return find(fd) ? 0 : __real_fcntl64(fd, command, argument); }

ssize_t __wrap_read(int fd, void* to, size_t size) {
  const auto thing = find(fd);
  if (!thing) return __real_read(fd, to, size);
  auto* counter = dynamic_cast<Counter*>(thing.get());
  if (counter == nullptr) return receive(dynamic_cast<Socket&>(*thing), to, size, 0);
  if (counter->count == 0) return error(EAGAIN);
  const uint64_t count = std::exchange(counter->count, 0);
  std::memcpy(to, &count, sizeof count);
  return sizeof count;
}

ssize_t __wrap_recv(int fd, void* to, size_t size, int flags) {
  const auto s = find<Socket>(fd);
  return s ? receive(*s, to, size, flags) : __real_recv(fd, to, size, flags);
}

ssize_t __wrap_send(int fd, const void* data, size_t size, int flags) {
  const auto s = find<Socket>(fd);
  return s ? send_by(*s, data, size) : __real_send(fd, data, size, flags);
}

ssize_t __wrap_sendmsg(int fd, const msghdr* message, int flags) {
  const auto s = find<Socket>(fd);
  if (!s) return __real_sendmsg(fd, message, flags);
  std::string bytes;
  for (const iovec& part : std::span(message->msg_iov, message->msg_iovlen))
    bytes.append(static_cast<const char*>(part.iov_base), part.iov_len);
  return send_by(*s, bytes.data(), bytes.size());
}

int __wrap_getsockopt(int fd, int level, int name, void* value, socklen_t* size) {
  const auto s = find<Socket>(fd);
  if (!s) return __real_getsockopt(fd, level, name, value, size);
  std::memset(value, 0, *size);
  if (level == SOL_SOCKET && name == SO_ERROR) *static_cast<int*>(value) = std::exchange(s->why, 0);
  return 0;
}

int __wrap_setsockopt(int fd, int level, int name, const void* value, socklen_t size) {
  const auto s = find<Socket>(fd);
  if (!s) return __real_setsockopt(fd, level, name, value, size);
  if (level == IPPROTO_TCP && name == TCP_USER_TIMEOUT)
    s->patience = *static_cast<const unsigned*>(value) * kMillisecond;
  if (level == SOL_SOCKET && name == SO_KEEPALIVE) at(now() + kKeepAlive, [s] { s->keep_alive(); });
  return 0;
}

int __wrap_getsockname(int fd, sockaddr* address, socklen_t* size) {
  const auto s = find<Socket>(fd);
  return s ? give(s->local, address, size), 0 : __real_getsockname(fd, address, size);
}
int __wrap_getpeername(int fd, sockaddr* address, socklen_t* size) {
  const auto s = find<Socket>(fd);
  return s ? give(s->remote, address, size), 0 : __real_getpeername(fd, address, size);
}

int __wrap_poll(pollfd* fds, nfds_t count, int timeout_ms) {
  if (current() == nullptr) return __real_poll(fds, count, timeout_ms);
  const Time limit = limit_of(timeout_ms);
  std::vector<std::shared_ptr<Thing>> asked;
  for (nfds_t i = 0; i < count; ++i) {
    asked.push_back(find(fds[i].fd));
    if (fds[i].fd >= 0 && !asked.back()) fail("poll() of a descriptor that is not simulated");
  }
  for (;;) {
    int ready = 0;
    for (nfds_t i = 0; i < count; ++i) {
      const uint32_t wanted = static_cast<uint16_t>(fds[i].events) | uint32_t{POLLERR | POLLHUP};
      fds[i].revents = static_cast<short>(asked[i] ? asked[i]->ready() & wanted : 0);
      ready += fds[i].revents != 0;
    }
    if (ready > 0 || now() >= limit) return ready;
    for (auto& thing : asked)
      if (thing) thing->watchers.push_back(&asked);
    (void)wait_on(&asked, limit);
    for (auto& thing : asked)
      if (thing) std::erase(thing->watchers, &asked);
  }
}

int __wrap_eventfd(unsigned count, int flags) {
  if (current() == nullptr) return __real_eventfd(count, flags);
  auto counter = std::make_shared<Counter>();
  counter->count = count;
  return new_descriptor(std::move(counter));
}

int __wrap_timerfd_create(int clock, int flags) {
  return current() == nullptr ? __real_timerfd_create(clock, flags) : new_descriptor(std::make_shared<Timer>());
}

int __wrap_timerfd_settime(int fd, int flags, const itimerspec* when, itimerspec* before) {
  const auto timer = find<Timer>(fd);
  if (!timer) return __real_timerfd_settime(fd, flags, when, before);
  const Time after = when->it_value.tv_sec * kSecond + when->it_value.tv_nsec;
  timer->due = after == 0 ? kForever : now() + after;
  if (after != 0) at(timer->due, [timer] { timer->changed(); });
  return 0;
}

int __wrap_epoll_create1(int flags) {
  return current() == nullptr ? __real_epoll_create1(flags) : new_descriptor(std::make_shared<Epoll>());
}

int __wrap_epoll_ctl(int epoll, int operation, int fd, epoll_event* event) {
  const auto e = find<Epoll>(epoll);
  if (!e) return __real_epoll_ctl(epoll, operation, fd, event);
  const auto thing = find(fd);
  if (!thing) fail("epoll of a descriptor that is not simulated");
  std::erase_if(thing->epolls, [&](auto& known) { return known.first.lock() == e; });
  if (operation == EPOLL_CTL_DEL) {
    e->interests.erase(fd);
    return 0;
  }
  thing->epolls.emplace_back(e, fd);
  e->interests[fd] = {thing, *event};
  e->stir(fd);
  return 0;
}

int __wrap_epoll_wait(int epoll, epoll_event* events, int most, int timeout_ms) {
  const auto e = find<Epoll>(epoll);
  if (!e) return __real_epoll_wait(epoll, events, most, timeout_ms);
  const Time limit = limit_of(timeout_ms);
  for (;;) {
    if (const int n = e->collect(events, most); n > 0 || now() >= limit) return n;
    (void)wait_on(e.get(), limit);
  }
}
}
