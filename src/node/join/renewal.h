// When a node's certificates are renewed: by what the server says, never by this machine's clock. Pure.
#pragma once

#include <string>

#include "lib/base/clock.h"

namespace skerry::identity {

// `terms` stand for the authorities and the lifetime with which a server issues. Empty: it is of an older version,
// which knows no keys and gives a year.
struct Held {
  WallTime ends;
  seconds lifetime{0};
  std::string terms;
};
struct Heard {
  WallTime now;
  std::string terms;
};

// When to ask the server again; zero: renew now.
seconds time_to_renewal(const Held& held, const Heard& heard);

}  // namespace skerry::identity
