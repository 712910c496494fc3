// Election: which node of a link answers for an address, settled by heartbeats alone. No clock, socket or server.
//
// Who holds an address says so four times a second, and keeps it for as long as it can: to move it would end its
// connections. When the holder has been silent for a second, or gives it up, the others wait a little, each for another
// time, and the first takes it. Of two holders that hear each other (the link was split) the lower in rank gives way.
// A standby, such as a server without quorum, waits longer than all others and loses its addresses to any of them.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "net/loadbalancer/frames.h"

namespace skerry::balancer {

inline constexpr milliseconds kBeat{250}, kHold{1000}, kLongestSkew{300};
// A server takes part under this prefix and its name, separately from the node in the same process.
inline constexpr std::string_view kServerPrefix = "server/";

struct Silence {
  std::set<std::string> silent{};  // Nodes that were heard or expected, and are not heard now.
  std::set<std::string> dead{};    // Those of them that were heard. A node of an earlier release may never send.
  bool operator==(const Silence&) const = default;
};

class Election {
 public:
  struct Seat {
    enum class State {
      kWaits,
      kInherited,  // an earlier run left it on the link: it stays there unless another node turns out to have it
      kHolds
    };
    int link = 0;
    State state = State::kWaits;
    MonoTime due{};  // when it is taken, if nobody speaks for it
    int news = 0;    // how often the link is still to be told
  };

  explicit Election(std::string node) : node_(std::move(node)) {}

  // The addresses that this node can serve, with their links. Returns those that it held and cannot any more.
  std::map<IpAddress, int> stand_for(const std::map<IpAddress, int>& addresses, const std::set<IpAddress>& on_links,
                                     MonoTime now);
  // The addresses for which this node is a standby.
  void set_standby(std::set<IpAddress> addresses) { standby_ = std::move(addresses); }
  bool is_standby(const IpAddress& address) const { return standby_.contains(address); }
  void hear(int link, const Heartbeat& beat, MonoTime now);
  // A node that ought to be heard: after a power cut it may never have been.
  void expect(const std::string& node, MonoTime now);
  // Takes what is due; says when to be called again at the latest.
  MonoTime advance(MonoTime now);

  std::map<IpAddress, Seat>& seats() { return seats_; }
  bool has_company(MonoTime now) const;
  Silence silence(MonoTime now) const;

 private:
  struct Peer {
    MonoTime alive_until{};
    bool heard = false;
  };

  milliseconds skew(const IpAddress& address) const;

  const std::string node_;
  std::map<IpAddress, Seat> seats_;
  std::map<std::string, Peer> others_;  // A server counts only servers, and a node only nodes.
  std::set<IpAddress> standby_;
};

}  // namespace skerry::balancer
