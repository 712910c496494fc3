// Order: what a hub tells a site to run. It travels as a JSON Web Token that the hub has signed.
#pragma once

#include <string>
#include <vector>

#include "delivery/fleet/waves/policy.h"
#include "kube/auth/jwt.h"

namespace skerry::fleet {

struct Order {
  // The digest of an index: a line "digest size name" for the listing of each application. "": nothing new, or with
  // `returns`, the hub withdraws the commits of `round` but cannot send the earlier one.
  std::string tree{};
  uint64_t size = 0;  // of the index; 0 where the site has said that it runs this tree
  std::string revision{};
  int64_t made = 0;        // when it was first offered: Unix seconds, by the hub's clock
  bool returns = false;    // to what it had before
  bool confirmed = false;  // by an administrator, for this site and tree
  std::string time_zone{};
  std::vector<MaintenanceWindow> windows{};  // none: at any time
  int64_t attempt = 0;                       // when it changes, the site retries the applications that have failed
  int64_t round = 0;                         // names the hub's round of commits; 0 from an older hub
  int64_t first_made = 0;                    // of a rollback: `made` of the order to which it returns, if known

  int64_t tree_offered() const { return first_made != 0 ? first_made : made; }

  Json to_json() const;
  static Order from_json(const Json& value);
};

// The one place where a signed order is good. So none can be played again, and that takes neither a clock that is
// right nor a counter that survives the restoring of a snapshot.
struct Occasion {
  std::string site{};
  std::string nonce{};   // the site's choice for this connection
  int64_t sequence = 0;  // of the orders on it, from 1
};

Result<std::string> sign_order(const Order& order, const Occasion& occasion, EVP_PKEY* key);
Result<Order> verify_order(std::string_view token, const Occasion& occasion, const std::vector<auth::JwtKey>& keys);

}  // namespace skerry::fleet
