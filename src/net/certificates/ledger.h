// Ledger: what has been ordered from one directory, so that neither a restart nor a tenant uses up its limits. Pure.
//
// A namespace has a number of orders a week. Those that follow a failure, and renewals that are due by this ledger
// (a Secret is the tenant's to change), are free, but wait longer after each failure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "lib/base/clock.h"

namespace skerry::issuer {

class Ledger {
 public:
  // Forgets what is old, and what a wrong clock has put into the far future.
  static Ledger read(std::string_view text, WallTime now);
  std::string text() const;

  struct Order {
    std::string ns;
    std::vector<std::string> hosts;
  };
  struct Hold {
    seconds time{0};  // zero: it may be placed now
    std::string why{};
  };
  Hold hold(const Order& order, int64_t per_week) const;

  void begin(const Order& order);  // it counts as failed from now on
  void failed(const Order& order, seconds retry_after);
  void succeeded(const Order& order, WallTime renewal);
  void pause(seconds time) { paused_until_ = now_ + time.count(); }  // all orders

 private:
  // Times are Unix seconds.
  struct Entry {
    int64_t failures = 0, wait_until = 0;
    int64_t renewal = 0;  // 0: there never was a certificate
  };
  bool is_free(const Order& order) const;

  int64_t now_ = 0, paused_until_ = 0;
  std::map<std::string, Entry> entries_;         // by "namespace/digest of the hosts"
  std::multimap<std::string, int64_t> charged_;  // namespace -> when, in the last week
};

// After two thirds of its life.
inline WallTime renewal_time(WallTime not_before, WallTime not_after) {
  return WallTime(not_before.time_since_epoch() / 3 + not_after.time_since_epoch() / 3 * 2);
}

}  // namespace skerry::issuer
