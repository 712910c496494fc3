// The bytes as a message, and as the choices of peers that say anything.
#include <cassert>

#include "store/raft/hostile_peers.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry::raft;
  if (const auto message = decode_message({reinterpret_cast<const char*>(data), size}))
    assert(decode_message(encode_message(*message)));
  size_t next = 0;
  testing::torment([&](uint64_t bound) { return next < size ? data[next++] % bound : 0; }, size / 4);
  return 0;
}
