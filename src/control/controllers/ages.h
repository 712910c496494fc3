// Ages: for how long things have been as they are, counted on the steady clock of this process.
//
// An object says since when by a time stamp, of a clock that may be another machine's, or may have been set since. So
// how old a stamp is, is read from it only when it is seen for the first time; one that changes before our eyes is as
// old as that change.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <string>

#include "lib/base/clock.h"

namespace skerry::controllers {

class Ages {
 public:
  Ages() = default;
  // Stamps have whole seconds, so a change is seen up to a second after its stamp. A changed stamp that this clock
  // finds younger than `tolerance` gives the age itself, which then agrees with what clients compute from it.
  explicit Ages(seconds tolerance) : tolerance_(tolerance) {}

  // The time in Unix seconds on a clock that agreed with `stamp` and went steadily ever since: for comparing with
  // `stamp`.
  int64_t now_beside(const std::string& key, const std::string& stamp, const Clock& clock) {
    const auto then = parse_rfc3339(stamp);
    const MonoTime mono = clock.mono();
    auto [it, fresh] = seen_.try_emplace(key, Seen{stamp, mono});
    if (fresh && then)
      it->second.since -=
          std::clamp<std::chrono::nanoseconds>(clock.now() - *then, seconds(0), std::chrono::hours(24 * 365));
    if (!fresh && it->second.stamp != stamp) {
      it->second = {stamp, mono};
      if (const WallTime now = clock.now(); then && now >= *then && now - tolerance_ < *then)
        it->second.since -= now - *then;
    }
    const auto at = then ? then->time_since_epoch() + (mono - it->second.since) : clock.now().time_since_epoch();
    return std::chrono::floor<seconds>(at).count();
  }
  void forget(const std::string& key) { seen_.erase(key); }
  void retain(const std::function<bool(const std::string& key)>& wanted) {
    std::erase_if(seen_, [&](auto& entry) { return !wanted(entry.first); });
  }

 private:
  struct Seen {
    std::string stamp;
    MonoTime since;
  };
  seconds tolerance_{0};
  std::map<std::string, Seen> seen_;
};

}  // namespace skerry::controllers
