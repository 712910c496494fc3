// Messages on a UNIX stream socket: a length of four bytes in the host's order, that many bytes, and at most one
// descriptor. Both functions block, up to the socket's timeouts. After an error the connection cannot be used.
#pragma once

#include <string>
#include <string_view>

#include "lib/base/result.h"
#include "lib/os/fd.h"

namespace skerry::os {

struct SocketMessage {
  std::string bytes{};
  Fd fd{};
};

Status send_message(int socket, std::string_view bytes, int fd = -1);
// RequestEntityTooLarge beyond `most_bytes`.
Result<SocketMessage> receive_message(int socket, size_t most_bytes);

}  // namespace skerry::os
