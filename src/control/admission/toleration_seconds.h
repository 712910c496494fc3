// How long a pod without tolerations of its own stays on a node that is not ready or unreachable.
#pragma once

#include <cstdint>

namespace skerry::admission {

struct TolerationSeconds {
  int64_t not_ready = 300, unreachable = 300;
};

}  // namespace skerry::admission
