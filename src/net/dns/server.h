// Server: answers DNS over UDP and TCP: what the node knows itself (local_names.h), and all else by a Forwarder.
//
// One thread, nothing blocks. Bounds: 128 TCP connections, of which each client may have a share of what is free
// (lib/base/fair_shares.h); 10 s without a query closes one. Those of forwarding: forwarder.h.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "kube/api/dns_settings.h"
#include "lib/base/clock.h"
#include "lib/base/random.h"
#include "lib/base/result.h"
#include "net/dns/host_access.h"
#include "net/dns/zone.h"

namespace skerry::dns {

struct ServerOptions {
  std::vector<std::string> listen;     // "10.42.0.1:53"; "[fd00::1]:53"; port 0 picks one, for all
  std::vector<std::string> upstreams;  // "192.0.2.1" or "192.0.2.1:53"; none: names outside the zone are refused
  std::function<std::string()> resolv_conf{};          // if set, upstreams are those of the text that it returns,
  std::vector<std::string> not_these{};                // but for these, our own addresses
  bool hold = false;                                   // questions wait in the sockets until answer()
  std::shared_ptr<const api::DnsSettings> settings{};  // null: none
  std::function<Result<os::Fd>(const os::SocketAddress&, bool is_udp)> open_socket =
      [](const os::SocketAddress& address, bool is_udp) { return open_server_socket(address, is_udp, false); };
};

class Server {
 public:
  // The zone, clock and random outlive the server.
  static Result<std::unique_ptr<Server>> start(const ServerOptions& options, const Zone& zone, const Clock& clock,
                                               Random& random);
  ~Server();                                                            // stops and joins
  void answer();                                                        // from now on, where it was to hold
  void set_settings(std::shared_ptr<const api::DnsSettings> settings);  // any thread
  // Ends once nothing is under way, after 3 s at most. What it gives is its cache, for a successor's inherit().
  std::string leave();
  void inherit(std::string cache);  // any thread
  uint16_t port() const;            // of the first address

  struct Stats {
    uint64_t answered = 0, forwarded = 0, failed = 0;
  };
  Stats stats() const;

 private:
  struct Loop;
  explicit Server(std::unique_ptr<Loop> loop);
  std::unique_ptr<Loop> loop_;
};

// "nameserver" lines of a resolv.conf, at most three; `not_these` are left out (our own addresses).
std::vector<std::string> read_upstreams(const std::string& resolv_conf_path, const std::vector<std::string>& not_these);

}  // namespace skerry::dns
