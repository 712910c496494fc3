// Any bytes give an Error, or a message that weighs no more than was allowed and is the same after another trip.
#include <cstdint>

#include "delivery/render/channel.h"
#include "delivery/render/objects.h"

using namespace skerry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  constexpr size_t kRoom = 50'000;
  size_t room = kRoom;
  const auto message = render::decode_message({reinterpret_cast<const char*>(data), size}, room);
  if (!message) return 0;
  if (render::weight_of(*message) > kRoom - room) __builtin_trap();
  (void)render::error_in(*message);
  const std::string bytes = render::encode_message(*message);
  const auto again = render::decode_message(bytes, room = kRoom);
  if (!again || render::encode_message(*again) != bytes) __builtin_trap();
  return 0;
}
