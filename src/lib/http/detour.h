// Detour: a socket that leads to an address by another way than this machine's network (src/kube/tunnel).
#pragma once

#include <chrono>
#include <functional>
#include <string>

namespace skerry::http {

struct Detour {
  // Connected and non-blocking; the taker's. What is written waits until the far end is reached. -1: there is no
  // detour, and the address is dialled.
  int fd = -1;
  // Once the socket has ended: why the far end was not reached ("connect: connection refused"); empty if it was.
  std::function<std::string()> trouble{};
};

// Asked for each new connection, and does not block. Null: there never is one.
using FindDetour = std::function<Detour(std::chrono::milliseconds patience)>;

}  // namespace skerry::http
