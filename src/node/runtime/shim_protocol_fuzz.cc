// A packet on a shim's socket: what is decoded is encoded as the same bytes.
#include "node/runtime/shim_protocol.h"

#include <cassert>
#include <cstdint>

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry::runtime;
  const std::string_view packet(reinterpret_cast<const char*>(data), size);
  ShimMessage message;
  if (decode_shim_message(packet, message)) assert(encode_shim_message(message.op, message.fields) == packet);
  return 0;
}
