// A packet of the control socket, in either direction. What is accepted is encoded and decoded again unchanged.
#include <cassert>

#include "node/replication/control.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry::replication;
  const std::string packet(data, data + size);
  if (const auto command = decode_command(packet))
    assert(encode(decode_command(encode(*command)).value()) == encode(*command));
  if (const auto state = decode_state(packet)) assert(decode_state(encode(*state)).value() == *state);
  return 0;
}
