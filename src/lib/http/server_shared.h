// ServerShared: what the connections of one server have in common, whichever protocol they speak. Internal to http.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <unordered_set>
#include <utility>
#include <vector>

#include "lib/http/event_loop.h"
#include "lib/http/handshake_pool.h"
#include "lib/http/pressure.h"
#include "lib/http/server.h"
#include "lib/http/workers.h"

namespace skerry::http {

class Connection;

// What may have to make room: a connection, or one request in it. The loop's thread.
class Holding {
 public:
  virtual ~Holding() = default;
  virtual void cut() = 0;
};

struct Share {
  std::shared_ptr<Holding> whose;
  Holder holder;
};

// Whom "10.0.0.7:40312" or "[2001:db8::7]:40312" is for as long as nobody has said who it is.
Party party_from(std::string_view remote);

// Outlives the server as long as one of its connections is held.
struct ServerShared {
  ServerOptions options;
  Handler handler;
  std::shared_ptr<EventLoop> loop;
  std::atomic<size_t> connections{0};
  std::atomic<uint64_t> cut_off{0};
  HandshakePool handshakes;

  // The loop's thread only.
  Workers *workers = nullptr, *urgent_workers = nullptr;                 // while running
  const std::shared_ptr<void> waiting_twice = std::make_shared<char>();  // held by what waits for both
  bool draining = false;                                                 // no new requests
  std::unordered_set<Connection*> open;
  size_t waiting_bytes = 0;  // of all of them; shared bytes count as often as they wait
  MonoTime next_relief{}, next_word{};
  bool relief_missed = false;       // it was too soon after the last one
  bool relief_due = false;          // the listener's deadline stands for it
  EventSource* listener = nullptr;  // while running

  // Whose requests are that come with this certificate from "10.0.0.7:40312", as of now: it may have been locked out.
  // Only where there is options.known.
  Party party_of(const PeerCertificate& peer, std::string_view remote) const;
  // By a thread, for `request`.
  void work(const Party& party, const Request& request, Workers::Job job);
  // What waits in one place has changed from `counted` to `bytes`. May cut off whatever waits, that place included.
  void count_waiting(size_t& counted, size_t bytes);
  bool make_room();  // for some new connections; false: there is none
  // At the listener's deadline: everybody may have fallen silent since relief was missed.
  void make_up();

  // Type and body of an answer of the server's own.
  std::pair<std::string, std::string> error_body(int status, std::string_view message) const;

 private:
  void relieve();  // cuts off until the others hold no more than max_waiting_bytes
  // Cuts off until the others hold no more than `max`; how many.
  size_t cut(std::vector<Share> shares, size_t max, std::string_view why);
};

}  // namespace skerry::http
