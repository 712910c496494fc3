#include "lib/resolver/unicast.h"

#define CARES_NO_DEPRECATED
#include <ares.h>
#include <net/if.h>
#include <poll.h>

#include <algorithm>
#include <deque>
#include <map>

namespace skerry::resolver {
namespace {

using Outcome = Lookup::Outcome;

constexpr milliseconds kHeadStart{1000}, kHeadStartOfUnresponsive{100};
constexpr milliseconds kWaitForOtherFamily{1000};  // some routers drop queries for AAAA
constexpr int kRetransmitMs = 1500, kTries = 5, kMaxRecords = 64;
constexpr int kClassIn = 1, kTypeA = 1, kTypeAaaa = 28;

template <class Record, class Parse, class Field>
int parse_records(Parse parse, Field Record::*field, const unsigned char* packet, int size, std::vector<Address>& out) {
  Record records[kMaxRecords];
  int count = kMaxRecords;
  const int status = parse(packet, size, nullptr, records, &count);
  for (int i = 0; status == ARES_SUCCESS && i < count; ++i)
    out.push_back({IpAddress::from_bytes({reinterpret_cast<const char*>(&(records[i].*field)), sizeof(Field)})});
  return status;
}

// The queries for one name to one server.
class Exchange {
 public:
  Exchange(const Address& server, const std::string& name, Families families, const ResolvConf& conf) {
    if (!open(server, conf)) {
      failure_ = Outcome::kUnreachable;
      return;
    }
    pending_ = families == Families::kBoth ? 2 : 1;
    if (families != Families::kIpv6) ares_query(channel_, name.c_str(), kClassIn, kTypeA, on_answer<kTypeA>, this);
    if (families != Families::kIpv4)
      ares_query(channel_, name.c_str(), kClassIn, kTypeAaaa, on_answer<kTypeAaaa>, this);
  }
  Exchange(const Exchange&) = delete;
  ~Exchange() {
    if (channel_ != nullptr) ares_destroy(channel_);
  }

  // Adds its sockets, and lowers `timeout` to its next retransmission.
  void prepare_poll(std::vector<pollfd>& fds, milliseconds& timeout) const {
    if (finished()) return;
    for (const auto& [fd, events] : sockets_) fds.push_back({fd, events, 0});
    timeval next{};
    if (ares_timeout(channel_, nullptr, &next) != nullptr)
      timeout = std::min(timeout, milliseconds(next.tv_sec * 1000 + next.tv_usec / 1000 + 1));
  }

  void process(const std::vector<pollfd>& fds) {
    if (finished()) return;
    for (const pollfd& p : fds)
      if (p.revents != 0 && sockets_.contains(p.fd))
        ares_process_fd(channel_, (p.revents & ~POLLOUT) != 0 ? p.fd : ARES_SOCKET_BAD,
                        (p.revents & POLLOUT) != 0 ? p.fd : ARES_SOCKET_BAD);
    ares_process_fd(channel_, ARES_SOCKET_BAD, ARES_SOCKET_BAD);  // timeouts
  }

  // Both queries share a socket, so one may consume the ICMP error that was meant for the other.
  bool finished() const { return pending_ == 0 || failure_ == Outcome::kUnreachable; }
  bool responded() const { return responded_; }
  // The addresses so far. A name is only known not to exist once every query is answered.
  Lookup result() const {
    if (!addresses_.empty()) return {Outcome::kFound, addresses_};
    if (!finished()) return {no_such_name_ ? Outcome::kNotFound : Outcome::kUnreachable};
    return {no_such_name_ ? Outcome::kNotFound : failure_};
  }

 private:
  bool open(const Address& server, const ResolvConf& conf) {
    char no_file[] = "/dev/null", dns_only[] = "b";
    ares_options options{};
    // With EDNS, c-ares sends cookies, and drops the answers of routers that replay a cached one.
    options.flags = ARES_FLAG_NOCHECKRESP | ARES_FLAG_NOALIASES | (conf.has_option("use-vc") ? ARES_FLAG_USEVC : 0);
    options.timeout = kRetransmitMs;
    options.tries = kTries;
    options.resolvconf_path = no_file;
    options.lookups = dns_only;
    options.sock_state_cb = on_socket;
    options.sock_state_cb_data = this;
    constexpr int kGiven = ARES_OPT_FLAGS | ARES_OPT_TIMEOUTMS | ARES_OPT_TRIES | ARES_OPT_RESOLVCONF |
                           ARES_OPT_LOOKUPS | ARES_OPT_SOCK_STATE_CB;
    if (ares_init_options(&channel_, &options, kGiven) != ARES_SUCCESS) return false;
    std::string text = server.ip.str();
    if (server.is_link_local()) {
      char interface[IF_NAMESIZE];
      if (::if_indextoname(server.interface_index(), interface) == nullptr) return false;
      text = "[" + text + "]:53%" + interface;
    }
    return ares_set_servers_csv(channel_, text.c_str()) == ARES_SUCCESS;
  }

  static void on_socket(void* self, ares_socket_t fd, int readable, int writable) {
    auto& sockets = static_cast<Exchange*>(self)->sockets_;
    if (readable == 0 && writable == 0) sockets.erase(fd);
    else sockets[fd] = static_cast<short>((readable != 0 ? POLLIN : 0) | (writable != 0 ? POLLOUT : 0));
  }

  template <int kType>
  static void on_answer(void* self, int status, int /*timeouts*/, unsigned char* packet, int size) {
    Exchange& e = *static_cast<Exchange*>(self);
    --e.pending_;
    e.responded_ |= packet != nullptr;
    if (status == ARES_SUCCESS && kType == kTypeA)
      status = parse_records(ares_parse_a_reply, &ares_addrttl::ipaddr, packet, size, e.addresses_);
    else if (status == ARES_SUCCESS)
      status = parse_records(ares_parse_aaaa_reply, &ares_addr6ttl::ip6addr, packet, size, e.addresses_);
    if (status == ARES_ENOTFOUND || status == ARES_EBADNAME) e.no_such_name_ = true;
    else if (status == ARES_ETIMEOUT || status == ARES_ECONNREFUSED) e.failure_ = Outcome::kUnreachable;
    else if (status != ARES_SUCCESS && status != ARES_ENODATA) e.failure_ = Outcome::kServerFailure;
  }

  ares_channel channel_ = nullptr;
  std::map<int, short> sockets_;  // with the events to poll for
  int pending_ = 0;
  bool responded_ = false, no_such_name_ = false;
  Outcome failure_ = Outcome::kNotFound;
  std::vector<Address> addresses_;
};

void wait_and_process(std::deque<Exchange>& exchanges, milliseconds timeout) {
  std::vector<pollfd> fds;
  for (const Exchange& e : exchanges) e.prepare_poll(fds, timeout);
  ::poll(fds.data(), fds.size(), static_cast<int>(std::max(timeout, milliseconds(0)).count()));
  for (Exchange& e : exchanges) e.process(fds);
}

// Addresses before a denial, and that before a failure. Of equals, the first server's.
Lookup best_result(const std::deque<Exchange>& exchanges) {
  Lookup best{Outcome::kUnreachable};
  for (const Exchange& e : exchanges)
    if (Lookup result = e.result(); result.outcome < best.outcome) best = std::move(result);
  return best;
}

}  // namespace

Lookup Unicast::query(const std::string& name, Families families, const ResolvConf& conf, milliseconds timeout) {
  const SystemClock clock;
  const size_t count = std::min(conf.servers.size(), ResolvConf::kMaxServers);
  const auto hash_of = [&](size_t i) { return std::hash<std::string>()(conf.servers[i].str()) | 1; };
  const auto is_final = [](const Exchange& e) { return e.finished() && e.result().outcome <= Outcome::kNotFound; };
  const milliseconds head_start = std::min<milliseconds>(kHeadStart, timeout / (count + 1));

  std::deque<Exchange> exchanges;
  MonoTime deadline = clock.mono() + timeout, add_next_at = clock.mono();
  for (MonoTime now = add_next_at; now < deadline && std::ranges::none_of(exchanges, is_final); now = clock.mono()) {
    const size_t next = exchanges.size();
    const bool has_answer = best_result(exchanges).outcome <= Outcome::kNotFound;
    const bool may_add = next < count && !has_answer;
    if (has_answer) deadline = std::min<MonoTime>(deadline, now + kWaitForOtherFamily);
    if (may_add && (now >= add_next_at || exchanges.back().finished())) {
      exchanges.emplace_back(conf.servers[next], name, families, conf);
      add_next_at = now + (unresponsive_[next] == hash_of(next) ? kHeadStartOfUnresponsive : head_start);
      continue;
    }
    if (std::ranges::all_of(exchanges, &Exchange::finished)) break;
    const MonoTime until = may_add ? std::min(deadline, add_next_at) : deadline;
    wait_and_process(exchanges, std::chrono::ceil<milliseconds>(until - now));
  }
  for (size_t i = 0; i < exchanges.size(); ++i) unresponsive_[i] = exchanges[i].responded() ? 0 : hash_of(i);
  return best_result(exchanges);
}

}  // namespace skerry::resolver
