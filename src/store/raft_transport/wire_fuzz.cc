// What a peer sends, in pieces of any size.
#include <cstdint>
#include <cstdlib>

#include "store/raft_transport/credentials.h"
#include "store/raft_transport/wire.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry::peers;
  if (size == 0) return 0;
  const std::string_view all(reinterpret_cast<const char*>(data) + 1, size - 1);
  (void)parse_peer_name(all);
  const auto frames_of = [all](size_t piece) {
    std::string frames;
    FrameReader reader;
    const auto note = [&frames](std::string_view frame) {
      if (const auto hello = parse_hello(frame)) (void)parse_endpoint(hello->address);
      frames.append(frame).push_back('|');
      return true;
    };
    for (size_t at = 0; at < all.size() && reader.take(all.substr(at, piece), kMaxHelloBytes, note);) at += piece;
    return frames;
  };
  if (frames_of(size_t{data[0]} + 1) != frames_of(size)) std::abort();
  return 0;
}
