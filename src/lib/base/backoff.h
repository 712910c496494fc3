// Backoff: how long to wait before what has failed is tried again: doubling, bounded. Backoffs: that for each of many.
//
// Not thread-safe: each user guards its own. Who shares a server with others that failed at the same moment adds some
// chance.
#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <string>

#include "lib/base/clock.h"

namespace skerry {

class Backoff {
 public:
  constexpr Backoff(milliseconds first, milliseconds longest) : first_(first), longest_(longest) {}

  // Notes another failure: the delay until the next try.
  milliseconds next() {
    ++failures_;
    return delay();
  }
  // After the last failure; zero if there was none.
  milliseconds delay() const {
    return failures_ == 0 ? milliseconds(0) : std::min(first_ * (int64_t{1} << std::min(failures_ - 1, 30)), longest_);
  }
  int failures() const { return failures_; }
  void reset() { failures_ = 0; }

 private:
  milliseconds first_, longest_;
  int failures_ = 0;  // in a row
};

class Backoffs {
 public:
  Backoffs(milliseconds first, milliseconds longest) : fresh_(first, longest), longest_(longest) {}

  // Notes another failure. The first one after a quiet time, twice the longest delay, begins anew.
  void next(const std::string& key, MonoTime now) { next(key, now, now); }
  // The same for who notes a failure only when the next try begins.
  void next(const std::string& key, MonoTime now, MonoTime failed) {
    std::erase_if(entries_, [&](auto& e) { return now - e.second.noted > 3 * longest_; });
    Entry& entry = entries_.try_emplace(key, Entry{fresh_, now}).first->second;
    if (failed - entry.noted > 2 * longest_) entry.backoff.reset();
    entry.backoff.next();
    entry.noted = now;
  }
  // How long the next try has to wait after a failure at that time, by what was noted before it.
  milliseconds delay(const std::string& key, MonoTime failed) const {
    const auto it = entries_.find(key);
    const bool counts = it != entries_.end() && failed - it->second.noted <= 2 * longest_;
    return counts ? it->second.backoff.delay() : milliseconds(0);
  }
  // How long it has to wait after the last failure noted; zero: not at all.
  milliseconds left(const std::string& key, MonoTime now) const {
    const auto it = entries_.find(key);
    if (it == entries_.end()) return milliseconds(0);
    const auto due = it->second.noted + it->second.backoff.delay();
    return std::max(milliseconds(0), std::chrono::ceil<milliseconds>(due - now));
  }
  void reset(const std::string& key) { entries_.erase(key); }

 private:
  struct Entry {
    Backoff backoff;
    MonoTime noted;
  };
  Backoff fresh_;
  milliseconds longest_;
  std::map<std::string, Entry> entries_;
};

}  // namespace skerry
