#include "delivery/fleet/site/prober.h"

#include <algorithm>
#include <utility>

namespace skerry::fleet {

void Prober::connected(const std::string& term, milliseconds connect_time) {
  const bool was_false_alarm = std::exchange(timed_out_, false) && term == term_;
  timeout_ = std::clamp(was_false_alarm ? 2 * timeout_ : 3 * connect_time, kTimeout, kLongestTimeout);
  term_ = term;
  sent_.reset();
}

bool Prober::take_probe(MonoTime heard, MonoTime now) {
  if (!is_on_ || awaits_reply(heard) || now < heard + kInterval) return false;
  sent_ = now;
  return true;
}

bool Prober::has_timed_out(MonoTime heard, milliseconds silence, MonoTime now) {
  timed_out_ = is_on_ && sent_ && awaits_reply(heard) && now >= *sent_ + timeout_ && silence >= timeout_ / 2;
  return timed_out_;
}

MonoTime Prober::next_check(MonoTime heard, MonoTime now) const {
  if (!is_on_) return MonoTime::max();
  if (!sent_ || !awaits_reply(heard)) return heard + kInterval;
  return std::max<MonoTime>(*sent_ + timeout_, now + kInterval / 8);
}

}  // namespace skerry::fleet
