// Forwarder: answers from upstreams, through a cache.
//
// A question is under way once, however many ask it. It is written anew, with a socket and an id of its own, and what
// comes back counts only if address, port, id and question are those. Upstreams are asked in turn, 2 s each, those that
// were silent last; a truncated answer is asked for again by TCP. Every few seconds, a silent upstream that was passed
// over gets a copy of a question, for which nobody waits, so that it regains its place when it answers.
//
// An answer whose time is over is still given when no new one comes within half a second, and at once while all
// upstreams are known to be silent; they are asked all the same.
//
// Bounds, beyond which a client gets what the cache has, or SERVFAIL: 512 questions that wait, of which each client may
// have a share of what is free (lib/base/fair_shares.h); 1,000 of a client in a second. For one thread.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "lib/base/clock.h"
#include "lib/base/fair_shares.h"
#include "lib/base/random.h"
#include "lib/os/fd.h"
#include "lib/resolver/address.h"
#include "net/dns/answer_cache.h"
#include "net/dns/message.h"

namespace skerry::dns {

struct Upstream {
  resolver::Address address;
  uint16_t port = 53;
  friend auto operator<=>(const Upstream&, const Upstream&) = default;
};

class Forwarder {
 public:
  struct Upstreams {
    std::vector<Upstream> servers;  // none: what the cache does not have is refused
    std::string scope;              // answers of another scope do not count
    bool deny_on_failure = false;   // NXDOMAIN takes the place of an expired answer if the cache has none
  };
  using Done = std::function<void(Answer)>;

  // It adds its sockets to `epoll`, with their numbers as data. All outlive it.
  Forwarder(int epoll, const Clock& clock, Random& random) : epoll_(epoll), clock_(clock), random_(random) {}

  // `done` is called once, perhaps at once, and must not call this. True: upstreams are asked.
  bool ask(const Query& query, Upstreams upstreams, const IpAddress& client, Done done);
  void handle(int fd);  // epoll has named it
  void expire();        // some times a second, unless it is idle
  AnswerCache& cache() { return cache_; }
  bool idle() const { return inquiries_.empty(); }

 private:
  struct Waiter {
    Done done;  // null: it has got a stale answer
    FairShares::Share share;
  };
  struct Inquiry {
    Query query;
    IpAddress client;               // that asked first
    std::vector<Upstream> servers;  // the first is being asked
    std::vector<Waiter> waiters;
    std::optional<MonoTime> stale_at;  // when to give what the cache has
    Rcode failure = kServFail;
    bool deny_on_failure = false;
    bool is_probe = false;  // It only asks whether a silent server answers again.
    // Of the server that is being asked:
    os::Fd fd;
    bool tcp = false;
    std::string in, out;
    MonoTime deadline;
  };
  using Inquiries = std::map<std::string, Inquiry>;  // by the cache's key
  using Ref = Inquiries::iterator;

  std::optional<AnswerCache::Found> known(const std::string& key, bool deny_on_failure, MonoTime now);
  bool within_rate(const IpAddress& client, MonoTime now);
  void probe(const Upstream& server, const Query& query, const IpAddress& client);
  void send(Ref inquiry);
  bool open(Ref inquiry);
  void give_up_server(Ref inquiry, bool silent);
  void take(Ref inquiry, std::string_view packet);
  void finish(Ref inquiry, const Answer& answer);
  static void tell(Inquiry& inquiry, const Answer& answer);

  const int epoll_;
  const Clock& clock_;
  Random& random_;
  AnswerCache cache_;
  FairShares shares_{512, 8};
  Inquiries inquiries_;
  std::map<int, Ref> by_fd_;
  std::map<Upstream, MonoTime> silent_;  // the last question to them got no answer; when each is probed next
  std::map<IpAddress, int> asked_;       // by client, since
  MonoTime asked_since_{};
  uint64_t probes_ = 0;  // gives each probe its own key
};

}  // namespace skerry::dns
