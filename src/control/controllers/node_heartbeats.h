// NodeHeartbeats: which nodes have fallen silent, and whose fault that is.
//
// Judged by when this server saw a sign of life, on its own steady clock; what time a node says it was does not count.
// A silence says little where the server itself was away: after its start, and when nodes that were cut off together
// come back, each node gets a whole grace period anew; and while the server stood still (a paused machine, a busy
// one), nobody's time ran. It notices by looking later than it meant to, so whoever calls look() must have nothing else
// to do. Not thread-safe.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "lib/base/clock.h"

namespace skerry::controllers {

class NodeHeartbeats {
 public:
  // `own_node`: the one in this process, which is heard whatever becomes of the network; empty: none.
  NodeHeartbeats(std::chrono::nanoseconds grace, std::string own_node)
      : grace_(grace), own_node_(std::move(own_node)) {}

  // There is such a node. `more`: time that it gets beyond the grace period until it is heard first.
  void expect(const std::string& node, MonoTime now, std::chrono::nanoseconds more = {});
  // The node is beside one of the servers. These hear each other or nobody leads, so it says nothing of how they are
  // reached from elsewhere, and its own silence is never their fault.
  void set_beside_server(const std::string& node, bool is);
  // Time between its heartbeats, as its Lease says; zero: not known, and short. It may be waited for longer than the
  // grace period then (kube/api/heartbeat.h). May be said before expect().
  void set_pace(const std::string& node, milliseconds every);
  void forget(const std::string& node) {
    nodes_.erase(node);
    beside_servers_.erase(node);
  }
  // A sign of life; of a node that is not expected it means nothing. Whose verdict has changed because of it.
  std::vector<std::string> heard(const std::string& node, MonoTime now);

  enum class Verdict {
    kPresumedWell,  // heard within the grace period; or it has not been listened to for that long
    kSilent,        // while others were heard
    kCutOff,        // together with all others: it is this server that nobody reaches
  };
  Verdict verdict(const std::string& node) const;

  struct Look {
    std::vector<std::string> lost;           // since the last one
    std::chrono::nanoseconds again_after{};  // when to look again
  };
  // Judges all nodes.
  Look look(MonoTime now);

 private:
  struct Node {
    MonoTime heard{};
    std::chrono::nanoseconds more{};
    Verdict verdict = Verdict::kPresumedWell;
  };
  std::chrono::nanoseconds silence_allowed(const std::string& node) const;
  // After so long its next heartbeat is clearly missing.
  std::chrono::nanoseconds overdue_after(const std::string& node) const;
  bool is_remote(const std::string& node) const { return node != own_node_ && !beside_servers_.contains(node); }
  bool others_fell_silent_too(const std::string& node) const;

  const std::chrono::nanoseconds grace_;
  const std::string own_node_;
  std::map<std::string, Node> nodes_;
  std::set<std::string> beside_servers_;
  std::map<std::string, milliseconds> paces_;
  bool some_cut_off_ = false;  // there may be
  std::optional<MonoTime> next_look_;
};

}  // namespace skerry::controllers
