#include "net/dns/forwarder.h"

#include <sys/epoll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "lib/os/socket_address.h"

namespace skerry::dns {
namespace {

constexpr std::chrono::milliseconds kUpstreamTimeout{2000}, kStaleAfter{500}, kProbeInterval{2500};
constexpr int kMostPerSecond = 1000;
constexpr size_t kMostSilent = 256;

std::string cache_key(const Query& q, const std::string& scope) {
  return std::to_string(q.question.type) + (q.dnssec_ok ? "d" : "") + (q.checking_disabled ? "c" : "") + "/" + scope +
         "/" + q.question.name;
}

void watch_upstream(int epoll, int operation, int fd, uint32_t events) {
  epoll_event e{};
  e.events = events;
  e.data.fd = fd;
  epoll_ctl(epoll, operation, fd, &e);
}

}  // namespace

bool Forwarder::within_rate(const IpAddress& client, MonoTime now) {
  if (now - asked_since_ >= std::chrono::seconds(1)) {
    asked_.clear();
    asked_since_ = now;
  }
  return ++asked_[client] <= kMostPerSecond;
}

// What can be answered without the upstreams.
std::optional<AnswerCache::Found> Forwarder::known(const std::string& key, bool deny_on_failure, MonoTime now) {
  std::optional<AnswerCache::Found> kept = cache_.get(key, now);
  if (kept || !deny_on_failure) return kept;
  return AnswerCache::Found{.answer = {.rcode = kNxDomain, .authoritative = false}, .stale = true};
}

bool Forwarder::ask(const Query& query, Upstreams upstreams, const IpAddress& client, Done done) {
  const MonoTime now = clock_.mono();
  const std::string key = cache_key(query, upstreams.scope);
  std::optional<AnswerCache::Found> kept = known(key, upstreams.deny_on_failure, now);
  std::optional<FairShares::Share> share;
  if ((!kept || kept->stale) && !upstreams.servers.empty() && within_rate(client, now))
    share = shares_.take(client.str(), 1);
  if (!share) {
    done(kept ? std::move(kept->answer)
              : Answer{.rcode = upstreams.servers.empty() ? kRefused : kServFail, .authoritative = false});
    return false;
  }
  std::vector<Upstream> servers;
  for (bool silent : {false, true})
    for (const Upstream& server : upstreams.servers)
      if (silent_.contains(server) == silent) servers.push_back(server);
  if (kept && silent_.contains(servers[0])) std::exchange(done, nullptr)(std::move(kept->answer));

  const auto [it, fresh] = inquiries_.try_emplace(key);
  Inquiry& inquiry = it->second;
  if (kept && !inquiry.stale_at) inquiry.stale_at = now + kStaleAfter;
  if (done || fresh) inquiry.waiters.push_back({std::move(done), std::move(*share)});
  if (!fresh) return true;
  inquiry.query = query;
  inquiry.query.recursion_desired = true;
  if (query.edns_payload) inquiry.query.edns_payload = 1232;
  inquiry.client = client;
  inquiry.deny_on_failure = upstreams.deny_on_failure;
  inquiry.servers = std::move(servers);
  for (const Upstream& server : upstreams.servers) {
    if (server == inquiry.servers[0]) break;
    probe(server, inquiry.query, client);
  }
  send(it);
  return true;
}

void Forwarder::probe(const Upstream& server, const Query& query, const IpAddress& client) {
  const MonoTime now = clock_.mono();
  const auto silent = silent_.find(server);
  if (silent == silent_.end() || now < silent->second) return;
  silent->second = now + kProbeInterval;
  const Ref it = inquiries_.try_emplace("probe/" + std::to_string(++probes_)).first;
  it->second.query = query;
  it->second.client = client;
  it->second.servers = {server};
  it->second.is_probe = true;
  send(it);
}

// To the first server that is left.
void Forwarder::send(Ref it) {
  Inquiry& inquiry = it->second;
  by_fd_.erase(inquiry.fd.get());
  inquiry.fd.reset();
  if (inquiry.servers.empty()) {
    const auto kept = known(it->first, inquiry.deny_on_failure, clock_.mono());
    return finish(it, kept ? kept->answer : Answer{.rcode = inquiry.failure, .authoritative = false});
  }
  if (!open(it)) give_up_server(it, true);
}

bool Forwarder::open(Ref it) {
  Inquiry& inquiry = it->second;
  const os::SocketAddress to = inquiry.servers[0].address.with_port(inquiry.servers[0].port);
  os::Fd fd(::socket(to.family(), (inquiry.tcp ? SOCK_STREAM : SOCK_DGRAM) | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!fd || (::connect(fd.get(), to.get(), to.size()) != 0 && errno != EINPROGRESS)) return false;
  inquiry.query.id = static_cast<uint16_t>(random_.next());
  std::string packet = write_query(inquiry.query, inquiry.query.question.name);
  packet[0] = static_cast<char>(inquiry.query.id >> 8);
  packet[1] = static_cast<char>(inquiry.query.id & 0xff);
  if (!inquiry.tcp && ::send(fd.get(), packet.data(), packet.size(), 0) < 0) return false;
  inquiry.in.clear();
  inquiry.out = inquiry.tcp ? with_length(packet) : "";
  inquiry.deadline = clock_.mono() + kUpstreamTimeout;
  watch_upstream(epoll_, EPOLL_CTL_ADD, fd.get(), inquiry.tcp ? EPOLLIN | EPOLLOUT : EPOLLIN);
  by_fd_[fd.get()] = it;
  inquiry.fd = std::move(fd);
  return true;
}

void Forwarder::give_up_server(Ref it, bool silent) {
  Inquiry& inquiry = it->second;
  if (silent_.size() >= kMostSilent) silent_.clear();  // most are of networks where this machine was once
  if (silent && !inquiry.tcp) silent_.try_emplace(inquiry.servers[0]);
  inquiry.servers.erase(inquiry.servers.begin());
  inquiry.tcp = false;
  send(it);
}

void Forwarder::handle(int fd) {
  const auto known = by_fd_.find(fd);
  if (known == by_fd_.end()) return;
  const Ref it = known->second;
  Inquiry& inquiry = it->second;
  if (!inquiry.out.empty()) {
    const ssize_t n = ::send(fd, inquiry.out.data(), inquiry.out.size(), MSG_NOSIGNAL);
    if (n < 0 && errno != EAGAIN) return give_up_server(it, true);
    if (n > 0) inquiry.out.erase(0, static_cast<size_t>(n));
    if (inquiry.out.empty()) watch_upstream(epoll_, EPOLL_CTL_MOD, fd, EPOLLIN);
  }
  char buffer[8192];
  const ssize_t n = ::recv(fd, buffer, sizeof buffer, 0);
  if (n < 0 && errno == EAGAIN) return;
  if (n < 0 || (n == 0 && inquiry.tcp)) return give_up_server(it, true);
  if (!inquiry.tcp) return take(it, {buffer, static_cast<size_t>(n)});
  std::string_view in = inquiry.in.append(buffer, static_cast<size_t>(n));
  if (const auto packet = take_with_length(in)) take(it, std::string(*packet));
}

void Forwarder::take(Ref it, std::string_view packet) {
  Inquiry& inquiry = it->second;
  const std::optional<Response> response = parse_response(packet);
  const bool failed = response && response->rcode != kNoError && response->rcode != kNxDomain;
  // Who has not understood a question may leave it out.
  if (!response || response->id != inquiry.query.id ||
      (response->question != inquiry.query.question && !(failed && response->question.type == 0))) {
    if (inquiry.tcp) give_up_server(it, false);
    return;  // the real one may still come
  }
  silent_.erase(inquiry.servers[0]);
  if (inquiry.is_probe) return finish(it, {});
  if (response->rcode == kFormErr && inquiry.query.edns_payload && !inquiry.query.dnssec_ok) {
    inquiry.query.edns_payload.reset();  // it is older than that
    return send(it);
  }
  if (failed) inquiry.failure = response->rcode;
  if (failed || (response->truncated && inquiry.tcp)) return give_up_server(it, false);
  if (response->truncated) {
    inquiry.tcp = true;
    return send(it);
  }
  const MonoTime now = clock_.mono();
  cache_.put(it->first, *response, inquiry.client, now);
  const auto kept = cache_.get(it->first, now);  // so that the first client is told the same times as later ones
  finish(it, kept ? kept->answer : static_cast<const Answer&>(*response));
}

void Forwarder::tell(Inquiry& inquiry, const Answer& answer) {
  for (Waiter& waiter : inquiry.waiters)
    if (waiter.done) std::exchange(waiter.done, nullptr)(answer);
}

void Forwarder::finish(Ref it, const Answer& answer) {
  tell(it->second, answer);
  by_fd_.erase(it->second.fd.get());
  inquiries_.erase(it);
}

void Forwarder::expire() {
  const MonoTime now = clock_.mono();
  for (Ref next = inquiries_.begin(); next != inquiries_.end();) {
    const Ref it = next++;
    Inquiry& inquiry = it->second;
    if (inquiry.stale_at && *inquiry.stale_at <= now) {
      inquiry.stale_at.reset();
      if (const auto kept = known(it->first, inquiry.deny_on_failure, now)) tell(inquiry, kept->answer);
    }
    if (inquiry.deadline < now) give_up_server(it, true);
  }
}

}  // namespace skerry::dns
