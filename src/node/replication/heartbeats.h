// Heartbeats: which copies are reachable, and the lease under which the primary's pods run.
//
// It has connections and a thread of its own, so that a slow disk or a full data connection does not look like a dead
// node. The primary pings every other copy. Its lease lasts while each copy that could replace it has answered a ping
// that was sent less than kLease ago. A copy in turn attaches only kTakeover after it last answered such a ping.
//
// Thread-safe. Only tick() and the LinkHandler methods use the Links.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "lib/base/clock.h"
#include "lib/base/thread.h"
#include "node/replication/messages.h"

namespace skerry::replication {

class Heartbeats final : public LinkHandler {
 public:
  struct View {
    uint64_t term = 0;
    bool primary = false;
    bool attached = false;  // The primary is attached, or is about to be.
    bool healthy = false;
    std::vector<Copy> others{};
    std::set<std::string> required{};  // The nodes whose answers the lease needs.
  };

  Heartbeats(Links& links, const Clock& clock) : links_(links), clock_(clock) {}

  // For the heartbeat thread, several times in each kPingInterval.
  void tick();
  bool knows(const std::string& id) const override;
  void on_message(LinkId link, const std::string& id, const Message& message) override;
  void on_closed(LinkId link) override;

  // For the Replica. If it does not call set_view() for kStallTimeout, the heartbeats stop.
  void set_view(View view);
  // An earlier run of this process may have answered pings until now.
  void assume_lease_was_granted();
  std::optional<MonoTime> last_answer_of(const std::string& node) const;
  std::optional<MonoTime> last_ping_from(const std::string& node) const;
  bool has_lease_from(const std::string& node) const;
  // The highest term with which a ping was rejected.
  uint64_t newer_term() const;
  // Whether a copy has lately refused this machine for another one with the same identity (peer_machines.h).
  bool is_refused() const;
  // Whether another copy may still run its pods under a lease that this one has granted.
  bool has_granted_lease() const;
  // Returns false while this copy has no lease, or another may still have one.
  bool begin_lease();
  void end_lease();
  // Once true, it stays so until end_lease().
  bool lease_has_expired();

 private:
  struct Peer {
    Copy copy;
    LinkId link = 0;
    MonoTime connected_at{}, ping_due{}, refuses_until = MonoTime::min();
    bool told_attached = false;
    std::optional<MonoTime> answered_at{}, lease_from{};
  };
  struct LatestPing {
    uint64_t sequence = 0;
    MonoTime received_at{};
  };
  bool is_active(MonoTime now) const;
  bool has_lease_from(const std::string& node, MonoTime now) const;
  bool has_lease(MonoTime now) const;
  bool has_granted_lease(MonoTime now) const;
  void ping(Peer& peer, MonoTime now);
  void answer(LinkId link, const Copy& from, const Message& ping, MonoTime now);

  Links& links_;
  const Clock& clock_;
  mutable Mutex mutex_;  // Guards all that follows.
  View view_;
  MonoTime view_set_at_{}, attached_at_{};
  std::map<std::string, Peer> peers_;  // By node. Empty unless this copy is the primary.
  std::vector<LinkId> to_close_;
  std::map<std::string, MonoTime> pinged_at_, granted_at_;  // By node.
  std::map<std::string, LatestPing> latest_pings_;          // By node.
  uint64_t newer_term_ = 0;
  bool leased_ = false, expired_ = false;
};

}  // namespace skerry::replication
