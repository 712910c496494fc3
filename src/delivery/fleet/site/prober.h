// Prober: decides when a site probes its hub, and when it gives the connection up. Pure.
//
// A machine that dies silently closes no connection. During a rollout the hub therefore asks its sites for probes.
#pragma once

#include <optional>
#include <string>

#include "lib/base/clock.h"

namespace skerry::fleet {

class Prober {
 public:
  static constexpr milliseconds kInterval{2000}, kTimeout{3000}, kLongestTimeout{120000};

  // `term` names the hub's time as the leader. If it has not changed since a timeout, the hub or the link was only
  // slow, and the timeout doubles.
  void connected(const std::string& term, milliseconds connect_time);
  void set_on(bool on) { is_on_ = on; }
  bool is_on() const { return is_on_; }

  // `heard` is when the last bytes came from the hub. Any bytes answer a probe.
  bool take_probe(MonoTime heard, MonoTime now);
  bool has_timed_out(MonoTime heard, milliseconds silence, MonoTime now);
  // When to call those two again.
  MonoTime next_check(MonoTime heard, MonoTime now) const;

 private:
  bool awaits_reply(MonoTime heard) const { return sent_ && *sent_ >= heard; }

  bool is_on_ = false;
  bool timed_out_ = false;
  std::string term_;
  milliseconds timeout_ = kTimeout;
  std::optional<MonoTime> sent_;
};

}  // namespace skerry::fleet
