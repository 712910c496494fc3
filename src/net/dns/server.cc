#include "net/dns/server.h"

#include <netinet/in.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cstring>
#include <map>
#include <thread>
#include <utility>

#include "lib/base/fair_shares.h"
#include "lib/base/guarded.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/fd.h"
#include "lib/os/files.h"
#include "lib/os/socket_address.h"
#include "lib/resolver/resolver.h"
#include "net/dns/forwarder.h"
#include "net/dns/local_names.h"

namespace skerry::dns {
namespace {

constexpr size_t kMaxConnections = 128, kMaxMessage = 65535, kUdpLimit = 1232;
constexpr std::chrono::seconds kIdleTimeout{10}, kLongestLeave{3}, kResolvConfAge{1};

std::vector<resolver::Address> usable_servers(std::vector<resolver::Address> servers,
                                              const std::vector<std::string>& not_these) {
  std::erase_if(servers, [&](const auto& server) { return std::ranges::count(not_these, server.ip.str()) != 0; });
  if (servers.size() > resolver::ResolvConf::kMaxServers) servers.resize(resolver::ResolvConf::kMaxServers);
  return servers;
}

}  // namespace

struct Server::Loop {
  struct Connection {  // a TCP client
    os::Fd fd;
    os::SocketAddress peer;
    std::string in, out;
    MonoTime last;
    uint64_t id = 0;
    FairShares::Share share;
  };
  struct Asker {  // where an answer goes
    os::SocketAddress address;
    int udp = -1;             // by this socket, or
    uint64_t connection = 0;  // by this TCP connection
  };

  const Zone& zone;
  const Clock& clock;
  Random& random;
  Guarded<std::shared_ptr<const api::DnsSettings>> settings;  // never null
  Guarded<std::string> inherited;                             // a cache, until somebody asks
  std::vector<Upstream> machines_upstreams;
  std::vector<std::string> search_domains;
  std::function<std::string()> resolv_conf;
  std::vector<std::string> not_these;
  MonoTime resolv_conf_seen{};
  os::Fd epoll{epoll_create1(EPOLL_CLOEXEC)}, wake{eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
  std::vector<os::Fd> udp, tcp;
  FairShares connection_shares{kMaxConnections, 8};  // by address: each pod has one of a family
  std::map<int, Connection> connections;             // by fd
  Forwarder forwarder{epoll.get(), clock, random};
  uint64_t next_connection = 1;
  uint16_t port = 0;
  std::atomic<bool> stopping{false}, leaving{false};
  std::atomic<uint64_t> answered{0}, forwarded{0}, failed{0};
  std::thread thread;  // none yet: questions wait

  Loop(const Zone& z, const Clock& c, Random& r) : zone(z), clock(c), random(r) {}
  ~Loop() { end(stopping); }

  void end(std::atomic<bool>& how) {
    how = true;
    uint64_t one = 1;
    [[maybe_unused]] ssize_t n = ::write(wake.get(), &one, sizeof one);
    if (thread.joinable()) thread.join();
  }

  void watch(int fd, uint32_t events, int op = EPOLL_CTL_ADD) const {
    epoll_event e{};
    e.events = events;
    e.data.fd = fd;
    epoll_ctl(epoll.get(), op, fd, &e);
  }

  Status listen(const std::string& text, const ServerOptions& options) {
    auto address = TRY(api::NameServer::parse(text));
    for (int attempt = 0;; ++attempt) {
      const os::SocketAddress a(address.ip, address.port != 0 ? address.port : port);
      os::Fd u = TRY(options.open_socket(a, true));
      const auto bound = os::SocketAddress::of_socket(u.get());
      Result<os::Fd> listener = options.open_socket(bound, false);
      if (!listener && attempt < 16 && a.port() == 0) continue;
      os::Fd t = TRY(std::move(listener));
      if (port == 0) port = bound.port();
      watch(u.get(), EPOLLIN);
      watch(t.get(), EPOLLIN);
      udp.push_back(std::move(u));
      tcp.push_back(std::move(t));
      return {};
    }
  }

  void run() {
    epoll_event events[64];
    std::optional<MonoTime> leave_by;
    while (!stopping) {
      if (leaving && !leave_by) {
        leave_by = clock.mono() + kLongestLeave;
        take_no_more();
      }
      if (leave_by && (forwarder.idle() || clock.mono() >= *leave_by)) break;
      int n = epoll_wait(epoll.get(), events, 64, !forwarder.idle() ? 100 : !connections.empty() ? 500 : -1);
      for (int i = 0; i < n; ++i) handle(events[i].data.fd, events[i].events);
      expire();
    }
  }

  // A UDP socket that is connected gets nothing from others any more: a successor on the same port does. What has come
  // before is still read, and can be answered.
  void take_no_more() {
    for (auto& u : udp) {
      const os::SocketAddress own(os::SocketAddress::of_socket(u.get()).ip(), 1);
      if (::connect(u.get(), own.get(), own.size()) != 0) LOG_DEBUG("dns", "leaving: " << std::strerror(errno));
      while (read_udp(u.get())) {
      }
    }
    tcp.clear();
  }

  void handle(int fd, uint32_t events) {
    if (fd == wake.get()) {
      uint64_t count;
      [[maybe_unused]] ssize_t n = ::read(fd, &count, sizeof count);
      return;
    }
    for (auto& u : udp)
      if (u.get() == fd) return void(read_udp(fd));
    for (auto& t : tcp)
      if (t.get() == fd) return accept_tcp(fd);
    if (connections.contains(fd)) return handle_connection(fd, events);
    forwarder.handle(fd);
  }

  // True: there may be more.
  bool read_udp(int fd) {
    char buf[4096];
    for (int i = 0; i < 64; ++i) {  // then let others have their turn
      os::SocketAddress from;
      socklen_t size = from.size();
      ssize_t n = recvfrom(fd, buf, sizeof buf, 0, from.get(), &size);
      if (n < 0) return false;
      take(std::string_view(buf, static_cast<size_t>(n)), {from, fd, 0});
    }
    return true;
  }

  void take(std::string_view packet, const Asker& asker) {
    auto parsed = parse_query(packet);
    if (!parsed) return;
    const Query& q = parsed->query;
    if (parsed->error != kNoError) return reply(q, {.rcode = parsed->error, .authoritative = false}, asker);
    const std::shared_ptr<const api::DnsSettings> now = *settings.lock();
    look_at_resolv_conf();
    const SearchExpansion expansion = classify_expansion(q.question.name, search_domains, *now, zone);
    if (expansion == SearchExpansion::kOfClusterName && !q.question.name.ends_with("." + zone.domain()))
      return reply(q, {.rcode = kNxDomain, .authoritative = false}, asker);
    std::optional<Answer> local = answer_locally(q.question, *now, zone);
    if (local && local->goes_on_with.empty()) return reply(q, std::move(*local), asker);

    forwarder.cache().take_over(std::exchange(*inherited.lock(), std::string()));
    Query rest = q;
    std::vector<Record> aliases;
    if (local) {
      rest.question.name = local->goes_on_with;
      aliases = std::move(local->answers);
    }
    const std::optional<NodeFallback> node = node_fallback(rest.question, search_domains, zone);
    Forwarder::Upstreams upstreams = upstreams_for(rest.question.name, *now);
    upstreams.deny_on_failure = (!local && expansion == SearchExpansion::kOfLocalName) ||
                                (node && (node->is_private || upstreams.servers.empty()));
    const auto done = [this, q, asker, aliases, node](Answer a) {
      if (node && a.rcode == kNxDomain) a = node->answer;
      a.answers.insert(a.answers.begin(), aliases.begin(), aliases.end());
      a.authentic &= aliases.empty();
      if (a.rcode == kServFail) ++failed;
      reply(q, std::move(a), asker);
    };
    if (forwarder.ask(rest, std::move(upstreams), asker.address.ip(), done)) ++forwarded;
  }

  Forwarder::Upstreams upstreams_for(const std::string& name, const api::DnsSettings& now) {
    const std::vector<api::NameServer>& told = servers_for(name, now);
    Forwarder::Upstreams upstreams;
    if (told.empty()) upstreams.servers = machines_upstreams;
    for (const api::NameServer& server : told) {
      upstreams.servers.push_back({{server.ip}, server.port});
      upstreams.scope += server.ip.str() + " " + std::to_string(server.port);
    }
    std::erase_if(upstreams.servers, [&](const Upstream& server) {  // it would ask itself
      return (server.port == 53 || server.port == port) && std::ranges::count(not_these, server.address.ip.str()) != 0;
    });
    return upstreams;
  }

  void reply(const Query& q, Answer a, const Asker& to) {
    ++answered;
    // Most clients take the first address.
    const auto first = std::ranges::find(a.answers, q.question.type, &Record::type);
    if (const auto count = a.answers.end() - first; count > 1 && (q.question.type == kA || q.question.type == kAaaa))
      std::rotate(first, first + static_cast<ptrdiff_t>(random.below(static_cast<uint64_t>(count))), a.answers.end());
    const size_t limit =
        to.connection != 0 ? kMaxMessage : std::clamp<size_t>(q.edns_payload.value_or(0), 512, kUdpLimit);
    const std::string packet = write_answer(q, a, limit);
    if (to.connection == 0) {
      sendto(to.udp, packet.data(), packet.size(), 0, to.address.get(), to.address.size());
      return;
    }
    for (auto& [cfd, c] : connections)
      if (c.id == to.connection) {
        c.out += with_length(packet);
        flush(cfd, c);
        return;
      }
  }

  // Another network has other resolvers. Looked at when somebody asks, at most once a second.
  void look_at_resolv_conf() {
    const MonoTime now = clock.mono();
    if (!resolv_conf || (resolv_conf_seen != MonoTime{} && now - resolv_conf_seen < kResolvConfAge)) return;
    resolv_conf_seen = now;
    resolver::ResolvConf conf = resolver::ResolvConf::parse(resolv_conf());
    search_domains = std::move(conf.searches);
    machines_upstreams.clear();
    for (auto& server : usable_servers(std::move(conf.servers), not_these)) machines_upstreams.push_back({server});
  }

  void accept_tcp(int listener) {
    for (;;) {
      os::SocketAddress peer;
      socklen_t size = peer.size();
      int fd = accept4(listener, peer.get(), &size, SOCK_NONBLOCK | SOCK_CLOEXEC);
      if (fd < 0) return;
      os::Fd owned(fd);
      auto share = connection_shares.take(peer.ip().str(), 1);
      if (!share) continue;
      connections.insert_or_assign(fd, Connection{.fd = std::move(owned),
                                                  .peer = peer,
                                                  .in = {},
                                                  .out = {},
                                                  .last = clock.mono(),
                                                  .id = next_connection++,
                                                  .share = std::move(*share)});
      watch(fd, EPOLLIN);
    }
  }

  void handle_connection(int fd, uint32_t events) {
    Connection& c = connections.at(fd);
    if (events & EPOLLOUT) flush(fd, c);
    if (!(events & (EPOLLIN | EPOLLHUP | EPOLLERR))) return;
    char buf[4096];
    ssize_t n = recv(fd, buf, sizeof buf, 0);
    if (n == 0 || (n < 0 && errno != EAGAIN)) {
      connections.erase(fd);
      return;
    }
    if (n > 0) c.in.append(buf, static_cast<size_t>(n));
    c.last = clock.mono();
    const uint64_t id = c.id;
    while (c.in.size() >= 2) {
      size_t want = static_cast<size_t>(static_cast<unsigned char>(c.in[0]) << 8 | static_cast<unsigned char>(c.in[1]));
      if (c.in.size() < want + 2) break;
      std::string packet = c.in.substr(2, want);
      c.in.erase(0, want + 2);
      take(packet, {c.peer, -1, id});
      if (!connections.contains(fd)) return;  // closed while answering
    }
    if (c.in.size() > 2 * kMaxMessage) connections.erase(fd);
  }

  // Keeps the connection; one that cannot take its answers is closed when it idles out.
  void flush(int fd, Connection& c) {
    ssize_t n = ::send(fd, c.out.data(), c.out.size(), MSG_NOSIGNAL);
    if (n > 0) c.out.erase(0, static_cast<size_t>(n));
    if (c.out.size() > 4 * kMaxMessage) c.out.clear(), shutdown(fd, SHUT_RDWR);
    watch(fd, EPOLLIN | (c.out.empty() ? 0u : EPOLLOUT), EPOLL_CTL_MOD);
  }

  void expire() {
    MonoTime now = clock.mono();
    forwarder.expire();
    std::erase_if(connections, [&](auto& entry) { return entry.second.last + kIdleTimeout < now; });
  }
};

Server::Server(std::unique_ptr<Loop> loop) : loop_(std::move(loop)) {}
Server::~Server() = default;
void Server::answer() {
  if (!loop_->thread.joinable()) loop_->thread = std::thread([l = loop_.get()] { l->run(); });
}
void Server::set_settings(std::shared_ptr<const api::DnsSettings> settings) {
  *loop_->settings.lock() = settings ? std::move(settings) : std::make_shared<const api::DnsSettings>();
}
std::string Server::leave() {
  loop_->end(loop_->leaving);
  return loop_->forwarder.cache().hand_over();
}
void Server::inherit(std::string cache) { *loop_->inherited.lock() = std::move(cache); }
uint16_t Server::port() const { return loop_->port; }
Server::Stats Server::stats() const { return {loop_->answered, loop_->forwarded, loop_->failed}; }

std::vector<std::string> read_upstreams(const std::string& path, const std::vector<std::string>& not_these) {
  std::vector<std::string> out;
  for (auto& server : usable_servers(resolver::ResolvConf::parse(os::read_file(path).value_or("")).servers, not_these))
    out.push_back(server.str());
  return out;
}

Result<std::unique_ptr<Server>> Server::start(const ServerOptions& options, const Zone& zone, const Clock& clock,
                                              Random& random) {
  auto loop = std::make_unique<Loop>(zone, clock, random);
  loop->resolv_conf = options.resolv_conf;
  loop->not_these = options.not_these;
  loop->watch(loop->wake.get(), EPOLLIN);
  for (auto& text : options.listen) TRY(loop->listen(text, options));
  for (auto& text : options.upstreams) {
    const api::NameServer server = TRY(api::NameServer::parse(text));
    loop->machines_upstreams.push_back({{server.ip}, server.port});
  }
  std::unique_ptr<Server> server(new Server(std::move(loop)));
  server->set_settings(options.settings);
  if (!options.hold) server->answer();
  return server;
}

}  // namespace skerry::dns
