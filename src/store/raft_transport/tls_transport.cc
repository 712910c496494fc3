#include "store/raft_transport/tls_transport.h"

#include <poll.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <list>
#include <utility>

#include "lib/base/bind_error.h"
#include "lib/base/log.h"
#include "lib/base/machine_choice.h"
#include "lib/base/thread.h"
#include "lib/os/socket_address.h"
#include "store/raft_transport/connection.h"

namespace skerry::peers {
namespace {

using raft::Channel;
using raft::MemberId;
using Stage = Connection::Stage;

constexpr size_t kMaxWaitingBytes = 8 << 20;  // for one peer and channel
constexpr size_t kCostOfMessage = 128;        // beside its bytes
constexpr size_t kMaxDirectBytes = 8 << 10;   // of a message that its sender writes to the socket
constexpr size_t kMaxUnknown = 32;            // connections that have not shown yet whose they are
constexpr size_t kMaxPeers = 64;
constexpr size_t kReadRound = 128 << 10;  // then others have their turn
constexpr milliseconds kGreeting{1000}, kRedial{50}, kRedialRefused{1000};
constexpr milliseconds kToConnect{1000}, kToShakeHands{10'000}, kForgotten{30'000};

// What this member sends to one peer on one channel.
struct Lane {
  // Under the lock.
  std::vector<Bytes> waiting;
  size_t waiting_bytes = 0;
  // The thread's, except that send() may write to the connection while the thread polls.
  Connection connection;
  MonoTime due{};  // closed: when it may be dialled again; on its way: when that is given up
  bool used = false;
  size_t attempts = 0;    // since the peer was last reached; selects the address to dial
  std::string dialled;    // the peer's address
  std::string announced;  // this member's address, as sent in the hello
};

struct Route {
  MemberId id = 0;
  // Under the lock.
  std::string named;  // by set_peers(); empty: a stranger
  std::string suggested;
  MonoTime heard = MonoTime::min();
  // The thread's.
  std::string told;  // where it was last reached or says it is; the log learns of a move only later
  unsigned failures = 0;
  std::string complaint;  // the last that was logged
  MachineChoice machines;
  Lane lanes[raft::kChannels];

  void prefer(const std::string& address) {
    told = address;
    for (Lane& lane : lanes) lane.attempts = 0;
  }
};

struct Caller {
  Connection connection;
  IpAddress from;
  FrameReader reader;
  size_t bound = kMaxHelloBytes;
  std::optional<Channel> channel;  // once he has said hello
  std::string machine, address;    // from the hello
  bool refused = false;
  MonoTime due{};
};

class Peers final : public TlsTransport {
 public:
  Peers(os::Fd listener, os::Fd wake, Options options, PeerName self, TlsContexts tls, const Clock& clock)
      : listener_(std::move(listener)),
        wake_(std::move(wake)),
        self_(self),
        tls_(std::move(tls)),
        silence_(options.silence),
        machine_(std::move(options.machine)),
        clock_(clock),
        address_(std::move(options.address)),
        thread_("peers", [this] { run(); }) {}
  ~Peers() override {
    std::lock_guard lock(mutex_);
    stopping_ = true;
    wake();
  }

  bool send(MemberId to, Channel channel, Bytes message) override {
    std::lock_guard lock(mutex_);
    Route* route = find(to);
    Lane* lane = route ? &route->lanes[static_cast<size_t>(channel)] : nullptr;
    const size_t cost = message->size() + kCostOfMessage;
    if (!lane || message->size() > raft::kMaxMessageBytes ||
        (!lane->waiting.empty() && lane->waiting_bytes + cost > kMaxWaitingBytes)) {
      ++report_.dropped;
      return false;
    }
    if (polls_ && lane->waiting.empty() && message->size() <= kMaxDirectBytes &&
        lane->connection.stage() == Stage::kOpen && lane->connection.flushed()) {
      write_directly(lane->connection, std::move(message));
      return true;
    }
    lane->waiting.push_back(std::move(message));
    lane->waiting_bytes += cost;
    wake();
    return true;
  }

  void on_receive(Channel channel, Receiver receiver) override {
    std::lock_guard lock(receiving_);
    receivers_[static_cast<size_t>(channel)] = std::move(receiver);
  }

  void set_peers(std::vector<raft::Peer> peers) override {
    std::lock_guard lock(mutex_);
    for (Route& route : routes_) route.named.clear();
    for (raft::Peer& peer : peers)
      if (peer.id != self_.id && parse_endpoint(peer.address)) find_or_add(peer.id).named = std::move(peer.address);
    wake();
  }

  void set_recorded_addresses(const std::vector<raft::Peer>& members) override {
    std::lock_guard lock(mutex_);
    recorded_ = members;
    if (const std::string& own = recorded_address(self_.id); own != address_ && parse_endpoint(own))
      to_clone_.named = own;
    wake();
  }

  void set_last_index(uint64_t index) override { last_index_ = index; }

  void set_address(std::string address) override {
    std::lock_guard lock(mutex_);
    address_ = std::move(address);
  }

  void suggest(MemberId id, std::string address) override {
    std::lock_guard lock(mutex_);
    if (id == self_.id && address != address_) to_clone_.suggested = address;
    if (Route* route = find(id)) route->suggested = std::move(address);
  }

  void refuse(MemberId id) override {
    std::lock_guard lock(mutex_);
    if (removed_.size() == kMaxPeers) removed_.erase(removed_.begin());
    removed_.push_back(id);
    if (Route* route = find(id)) route->heard = MonoTime::min();
  }

  MonoTime last_heard(MemberId id) const override {
    std::lock_guard lock(mutex_);
    const auto route = std::ranges::find(routes_, id, &Route::id);
    return route == routes_.end() ? MonoTime::min() : route->heard;
  }

  void retire() override {
    std::lock_guard lock(mutex_);
    report_.is_duplicate = true;
    wake();
  }

  bool is_outranked() const override {
    std::lock_guard lock(mutex_);
    return report_.is_duplicate || clock_.mono() < outranked_until_;
  }

  std::vector<raft::Peer> take_duplicates() override {
    std::lock_guard lock(mutex_);
    return std::exchange(duplicates_, {});
  }

  Report report() const override {
    const MonoTime lately = clock_.mono() - silence_;
    std::lock_guard lock(mutex_);
    Report out = report_;
    for (const Route& route : routes_) {
      if (route.heard < lately) continue;
      out.heard.push_back(route.id);
      if (route.named.empty()) out.strangers.push_back(route.id);
    }
    return out;
  }

 private:
  // These with the lock held.
  Route* find(MemberId id) {
    for (Route& route : routes_)
      if (route.id == id) return &route;
    return nullptr;
  }
  Route& find_or_add(MemberId id) {
    if (Route* route = find(id)) return *route;
    routes_.emplace_back().id = id;
    return routes_.back();
  }
  const std::string& recorded_address(MemberId id) const {
    static const std::string kNone;
    const auto member = std::ranges::find(recorded_, id, &raft::Peer::id);
    return member == recorded_.end() ? kNone : member->address;
  }
  int64_t seniority() const { return static_cast<int64_t>(2 * last_index_) + (address_ == recorded_address(self_.id)); }
  // Otherwise the other members choose between the two.
  bool looks_for_clone() const {
    return !routes_.empty() && !(to_clone_.named.empty() && to_clone_.suggested.empty()) &&
           std::ranges::none_of(routes_, [this](const Route& route) { return route.heard > now_ - silence_; });
  }
  void note_duplicate(raft::Peer machine) {
    if (duplicates_.size() < kMaxPeers) duplicates_.push_back(std::move(machine));
  }
  void wake() {
    const uint64_t one = 1;
    if (std::exchange(sleeps_, false)) (void)!::write(wake_.get(), &one, sizeof one);
  }
  // Waking the thread takes longer than the write. The thread deals with a socket that is full or broken.
  void write_directly(Connection& connection, Bytes message) {
    connection.push_frame(std::move(message));
    report_.bytes_sent += connection.flush(buffer_).value_or(0);
    if (!connection.flushed()) wake();
  }

  void run();
  bool begin_round();
  void wait();
  void tend(Route& route, size_t channel, bool greets);
  Status dial(Route& route, Lane& lane);
  Status hear_back(Route& route, size_t channel);
  const char* take_refusal(MemberId from, const std::string& address, Refusal why);
  void give_up(Route& route, Lane& lane, const Error& why);
  void accept_callers();
  bool listen_to(Caller& caller);
  bool take_frame(Caller& caller, std::string_view frame);
  bool admit_machine(Caller& caller);
  void meet_clone(Caller& caller, const Hello& hello);
  void turn_away(Caller& caller, Refusal why);

  const os::Fd listener_, wake_;
  const PeerName self_;
  const TlsContexts tls_;
  const milliseconds silence_;
  const std::string machine_;
  const Clock& clock_;
  std::atomic<uint64_t> last_index_{0};

  Mutex receiving_;  // held while one is called
  Receiver receivers_[raft::kChannels];

  mutable Mutex mutex_;
  std::list<Route> routes_;  // only the thread takes any away
  std::vector<MemberId> removed_;
  std::string address_;
  std::vector<raft::Peer> recorded_;
  Route to_clone_;  // The other addresses at which this member has been seen.
  Report report_;
  MonoTime outranked_until_ = MonoTime::min(), wins_tie_until_ = MonoTime::min();
  std::vector<raft::Peer> duplicates_;
  bool sleeps_ = false, stopping_ = false;
  bool polls_ = false;  // The thread uses neither connections nor buffer_ before it has taken the lock again.

  // The thread's.
  std::vector<Route*> known_;
  std::list<Caller> callers_;
  std::vector<pollfd> polled_;
  std::string buffer_ = std::string(16 << 10, '\0');
  MonoTime now_{}, next_greeting_{}, accept_again_{};

  Thread thread_;  // last: it uses all above
};

void Peers::run() {
  to_clone_.id = self_.id;
  while (begin_round()) {
    const bool greets = now_ >= next_greeting_;
    if (greets) next_greeting_ = now_ + kGreeting;
    for (Route* route : known_)
      for (size_t channel = 0; channel < raft::kChannels; ++channel) tend(*route, channel, greets);
    wait();
  }
  // Last words, as the answer to a leader who hands over.
  for (Route* route : known_)
    for (size_t channel = 0; channel < raft::kChannels; ++channel)
      if (route->lanes[channel].connection.stage() == Stage::kOpen) tend(*route, channel, false);
}

// False: it stops.
bool Peers::begin_round() {
  now_ = clock_.mono();
  std::lock_guard lock(mutex_);
  routes_.remove_if([this](const Route& route) { return route.named.empty() && route.heard < now_ - kForgotten; });
  known_.clear();
  for (Route& route : routes_) known_.push_back(&route);
  if (looks_for_clone()) known_.push_back(&to_clone_);
  else to_clone_.lanes[0].connection.close();
  sleeps_ = true;  // who sends from now on may come too late for this round
  return !stopping_;
}

// Until a socket is ready, somebody sends or something is due; then it does what the sockets allow.
void Peers::wait() {
  MonoTime due = next_greeting_;
  polled_.assign({{wake_.get(), POLLIN, 0}, {now_ >= accept_again_ ? listener_.get() : -1, POLLIN, 0}});
  const auto watch = [&](const Connection& connection) {
    polled_.push_back({connection.fd(), connection.events(), 0});
    if (connection.has_buffered()) due = now_;
  };
  for (Route* route : known_)
    for (Lane& lane : route->lanes) {
      if (lane.connection.stage() != Stage::kOpen && lane.due > now_) due = std::min(due, lane.due);
      if (lane.connection.stage() != Stage::kClosed) watch(lane.connection);
    }
  for (Caller& caller : callers_) watch(caller.connection);
  {
    std::lock_guard lock(mutex_);
    polls_ = true;
  }
  (void)::poll(polled_.data(), polled_.size(), static_cast<int>(std::chrono::ceil<milliseconds>(due - now_).count()));
  now_ = clock_.mono();
  {
    std::lock_guard lock(mutex_);
    sleeps_ = polls_ = false;
  }
  uint64_t count = 0;
  if (polled_[0].revents != 0) (void)!::read(wake_.get(), &count, sizeof count);
  size_t at = 2;
  const auto ready = [&](const Connection& connection) {
    return polled_[at++].revents != 0 || connection.has_buffered();
  };
  for (Route* route : known_)
    for (size_t channel = 0; channel < raft::kChannels; ++channel) {
      Lane& lane = route->lanes[channel];
      if (lane.connection.stage() == Stage::kClosed || !ready(lane.connection)) continue;
      if (auto heard = hear_back(*route, channel); !heard) give_up(*route, lane, heard.error());
    }
  for (Caller& caller : callers_)
    if (ready(caller.connection) && !listen_to(caller)) caller.due = {};
  callers_.remove_if([this](const Caller& caller) { return caller.due <= now_; });
  if (polled_[1].revents != 0) accept_callers();
}

// Dials, gives up, writes.
void Peers::tend(Route& route, size_t channel, bool greets) {
  Lane& lane = route.lanes[channel];
  Connection& connection = lane.connection;
  std::vector<Bytes> next;
  bool wanted = false;
  {
    std::lock_guard lock(mutex_);
    if (connection.stage() == Stage::kOpen && lane.announced != address_) connection.close();
    if (report_.is_duplicate) return connection.close();
    // Also between followers, so that an election begins without a handshake.
    if (route.named.empty() && &route != &to_clone_) greets = greets && connection.stage() == Stage::kOpen;
    else if (channel == 0) greets = greets || !lane.used;  // A clone has to be refused before its first election.
    else greets = greets && lane.used;
    wanted = greets || !lane.waiting.empty();
    if (connection.stage() == Stage::kOpen && connection.flushed()) {
      next.swap(lane.waiting);
      lane.waiting_bytes = 0;
    }
  }
  if (connection.stage() != Stage::kOpen) {
    if (now_ < lane.due) return;
    if (connection.stage() != Stage::kClosed) return give_up(route, lane, Error(Reason::kTimeout, "no answer"));
    if (!wanted) return;
    lane.used = true;
    if (auto begun = dial(route, lane); !begun) give_up(route, lane, begun.error());
    return;
  }
  for (Bytes& message : next) connection.push_frame(std::move(message));
  if (greets && connection.flushed()) connection.push_frame(nullptr);
  if (connection.flushed()) return;
  const auto written = connection.flush(buffer_);
  if (!written) return give_up(route, lane, written.error());
  std::lock_guard lock(mutex_);
  report_.bytes_sent += *written;
  if (connection.flushed() && !lane.waiting.empty()) wake();
}

Status Peers::dial(Route& route, Lane& lane) {
  std::vector<std::string> addresses;
  {
    std::lock_guard lock(mutex_);
    for (const std::string& address : {route.told, route.named, route.suggested})
      if (!address.empty() && std::ranges::count(addresses, address) == 0) addresses.push_back(address);
  }
  lane.dialled = addresses.empty() ? "" : addresses[lane.attempts++ % addresses.size()];
  const auto endpoint = parse_endpoint(lane.dialled);
  if (!endpoint) return Error(Reason::kServiceUnavailable, "it has not announced an address");
  // Now and then for longer, as there are lines whose way there and back takes more.
  lane.due = now_ + (route.failures % 8 >= 6 ? silence_ : kToConnect);
  return lane.connection.dial(*endpoint, tls_, silence_);
}

// All that comes back on a connection of this member's: the handshake, a refusal, the end.
Status Peers::hear_back(Route& route, size_t channel) {
  Lane& lane = route.lanes[channel];
  Connection& connection = lane.connection;
  if (connection.stage() == Stage::kOpen) {
    const std::string_view said = TRY(connection.read(buffer_));
    if (said.empty()) return {};
    return Error(Reason::kForbidden, take_refusal(route.id, lane.dialled, static_cast<Refusal>(said[0])));
  }
  if (connection.stage() == Stage::kConnecting) lane.due = now_ + kToShakeHands;
  TRY(connection.shake_hands());
  if (connection.stage() != Stage::kOpen) return {};
  if (connection.other().id != route.id) return Error(Reason::kForbidden, "another member is at its address");
  std::lock_guard lock(mutex_);
  if (connection.other().cluster != self_.cluster) {
    if (&route != &to_clone_) report_.reset = route.id;
    return Error(Reason::kForbidden, "it was reset and continues without this member");
  }
  if (&route != &to_clone_) route.prefer(lane.dialled);
  lane.announced = address_;
  lane.due = now_;
  connection.push_frame(make_bytes(encode_hello({static_cast<Channel>(channel), address_, machine_, seniority()})));
  wake();
  if (!std::exchange(route.complaint, "").empty()) LOG_INFO("peers", "member " << id_text(route.id) << " is reached");
  return {};
}

// Returns the cause for the log.
const char* Peers::take_refusal(MemberId from, const std::string& address, Refusal why) {
  std::lock_guard lock(mutex_);
  if (why == Refusal::kRemoved) {
    report_.removed_by = from;
    return "it says that this member was removed";
  }
  if (why == Refusal::kYields) {
    note_duplicate({from, address});
    return "it is a duplicate of this member, and stops";
  }
  if (why != Refusal::kOutranked && why != Refusal::kDuplicate) return "it does not support this protocol version";
  if (from == self_.id && now_ < wins_tie_until_) return "it is a duplicate of this member, and stops";
  outranked_until_ = now_ + silence_;
  if (why == Refusal::kDuplicate) report_.is_duplicate = true;
  return "it has just heard from another machine with this member's identity";
}

// What waits is dropped with the connection: by the time of the next one it is stale, and is sent again if it matters.
void Peers::give_up(Route& route, Lane& lane, const Error& why) {
  const bool was_open = lane.connection.stage() == Stage::kOpen && lane.connection.other().id == route.id;
  lane.connection.close();
  lane.due = now_ + (why.is(Reason::kForbidden) ? kRedialRefused : kRedial);
  if (!was_open) ++route.failures;
  std::lock_guard lock(mutex_);
  report_.dropped += lane.waiting.size();
  lane.waiting.clear();
  lane.waiting_bytes = 0;
  if (&lane != &route.lanes[0]) lane.used = false;
  if (&route == &to_clone_) return;
  if (route.named.empty() || (!route.complaint.empty() && !why.is(Reason::kForbidden))) return;
  if (std::exchange(route.complaint, why.message) != why.message)
    LOG_WARN("peers", "member " << id_text(route.id) << " at " << route.named << ": " << why.message);
}

void Peers::accept_callers() {
  for (size_t round = 0; round < kMaxUnknown / 4; ++round) {
    os::SocketAddress from;
    socklen_t size = from.size();
    const int fd = ::accept4(listener_.get(), from.get(), &size, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd < 0) {
      if (errno != EAGAIN && errno != ECONNABORTED) accept_again_ = now_ + kRedial;  // no descriptors
      return;
    }
    Caller& caller = callers_.emplace_back();
    caller.from = from.ip();
    caller.due = now_ + kToShakeHands;
    if (!caller.connection.accept(fd, tls_)) callers_.pop_back();
    // Of too many, the oldest of the address that has most goes: who floods the port pushes out only himself.
    size_t unknown = 0, most = 0;
    auto goes = callers_.end();
    for (auto it = callers_.begin(); it != callers_.end(); ++it) {
      if (it->channel) continue;
      ++unknown;
      size_t same = 0;
      for (const Caller& other : callers_) same += !other.channel && other.from == it->from;
      if (same > most) most = same, goes = it;
    }
    if (unknown > kMaxUnknown) callers_.erase(goes);
  }
}

// False: that is the end of it.
bool Peers::listen_to(Caller& caller) {
  Connection& connection = caller.connection;
  if (connection.stage() != Stage::kOpen) {
    const bool fine = connection.shake_hands().has_value();
    if (fine && connection.stage() != Stage::kOpen) return true;
    if (!fine || connection.other().cluster != self_.cluster) {
      std::lock_guard lock(mutex_);
      ++report_.refused;
      return false;
    }
  }
  const MemberId id = connection.other().id;
  bool removed = false;
  {
    std::lock_guard lock(mutex_);
    removed = std::ranges::count(removed_, id) > 0;
  }
  if (removed && !caller.refused) turn_away(caller, Refusal::kRemoved);
  if (!connection.flush(buffer_)) return false;
  size_t all = 0;
  const std::function<bool(std::string_view)> take = [&](std::string_view frame) { return take_frame(caller, frame); };
  while (all < kReadRound) {
    const auto bytes = connection.read(buffer_);
    if (!bytes) return false;
    if (bytes->empty()) break;
    all += bytes->size();
    if (caller.channel && !caller.refused) (void)admit_machine(caller);
    // Who is refused is read on: closing over unread bytes would destroy the refusal on its way.
    if (!caller.refused && !caller.reader.take(*bytes, caller.bound, take)) return caller.refused;
  }
  if (all == 0 || caller.refused || !caller.channel) return true;
  caller.due = now_ + kForgotten;
  std::lock_guard lock(mutex_);
  report_.bytes_received += all;
  find_or_add(id).heard = now_;
  return true;
}

bool Peers::take_frame(Caller& caller, std::string_view frame) {
  const MemberId id = caller.connection.other().id;
  if (caller.channel) {
    std::lock_guard lock(receiving_);
    const Receiver& receiver = receivers_[static_cast<size_t>(*caller.channel)];
    if (receiver && !frame.empty()) receiver(id, frame);
    return true;
  }
  auto hello = parse_hello(frame);
  if (!hello) return turn_away(caller, Refusal::kNotUnderstood), false;
  if (id == self_.id) return meet_clone(caller, *hello), false;
  caller.machine = hello->machine;
  caller.address = hello->address;
  if (!admit_machine(caller)) return false;
  for (Caller& other : callers_)
    if (other.channel == hello->channel && other.connection.other().id == id) other.due = {};  // he has given it up
  caller.channel = hello->channel;
  caller.bound = raft::kMaxMessageBytes;
  std::lock_guard lock(mutex_);
  Route& route = find_or_add(id);
  route.heard = now_;
  if (route.told != hello->address) {
    route.prefer(hello->address);
    route.failures = 0;
  }
  return true;
}

bool Peers::admit_machine(Caller& caller) {
  using Verdict = MachineChoice::Verdict;
  const MemberId id = caller.connection.other().id;
  std::unique_lock lock(mutex_);
  if (!find(id) && routes_.size() >= kMaxPeers) return false;
  Route& route = find_or_add(id);
  const Verdict verdict = route.machines.hear(caller.machine, caller.address, recorded_address(id), now_, silence_);
  if (verdict == Verdict::kChosen) return true;
  if (verdict == Verdict::kNewDuplicate) note_duplicate({id, caller.address});
  lock.unlock();
  turn_away(caller, verdict == Verdict::kOutranked ? Refusal::kOutranked : Refusal::kDuplicate);
  return false;
}

void Peers::meet_clone(Caller& caller, const Hello& hello) {
  std::unique_lock lock(mutex_);
  if (hello.machine == machine_ || recorded_.empty() || report_.is_duplicate) return;
  const bool yields = hello.seniority > seniority();
  if (yields) report_.is_duplicate = true;
  else note_duplicate({self_.id, hello.address});
  // If the two hellos cross, each machine may tell the other to stop.
  if (!yields && machine_ > hello.machine) wins_tie_until_ = now_ + silence_;
  lock.unlock();
  turn_away(caller, yields ? Refusal::kYields : Refusal::kDuplicate);
}

void Peers::turn_away(Caller& caller, Refusal why) {
  caller.refused = true;
  caller.due = now_ + kToShakeHands;
  caller.connection.push(make_bytes(std::string(1, static_cast<char>(why))));
  std::lock_guard lock(mutex_);
  ++report_.refused;
}

}  // namespace

Result<os::Fd> listen_for_peers(const std::string& address, uint16_t port) {
  const auto ip = IpAddress::parse(address);
  if (!ip) return Error(Reason::kBadRequest, address + " is not a valid address");
  const os::SocketAddress at(*ip, port);
  os::Fd fd(::socket(at.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  const int on = 1, off = 0;
  if (fd) (void)::setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (fd && !ip->is_v4()) (void)::setsockopt(fd.get(), IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
  if (!fd || ::bind(fd.get(), at.get(), at.size()) != 0 || ::listen(fd.get(), 128) != 0) {
    const int error = errno;
    return bind_error("peer-port: listening on " + endpoint_text({*ip, port}), error, address);
  }
  return fd;
}

Result<std::unique_ptr<TlsTransport>> TlsTransport::start(os::Fd listener, Options options, const Clock& clock) {
  const auto self = parse_peer_name(TRY(auth::parse_certificate(options.credentials.own.cert_pem)).common_name);
  if (!self) return Error(Reason::kBadRequest, "the certificate is not a peer certificate");
  TlsContexts tls = TRY(make_tls_contexts(options.credentials));
  std::signal(SIGPIPE, SIG_IGN);  // OpenSSL writes without MSG_NOSIGNAL, on the thread of any sender.
  os::Fd wake(::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC));
  if (!wake) return errno_error("eventfd", errno);
  return std::unique_ptr<TlsTransport>(
      new Peers(std::move(listener), std::move(wake), std::move(options), *self, std::move(tls), clock));
}

}  // namespace skerry::peers
