// How a TCP socket closes.
#pragma once

#include <sys/socket.h>

namespace skerry::os {

// While this is on, closing the socket sends a reset, also if the process dies. So a cut stream does not look complete.
inline void reset_on_close(int socket, bool on = true) {
  const linger at_once{.l_onoff = on ? 1 : 0, .l_linger = 0};
  ::setsockopt(socket, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
}

}  // namespace skerry::os
