#include "kube/tunnel/frames.h"

#include <utility>

namespace skerry::tunnel {

std::string number_bytes(size_t n) {
  return {static_cast<char>(n >> 24), static_cast<char>(n >> 16), static_cast<char>(n >> 8), static_cast<char>(n)};
}

uint32_t number_at(std::string_view bytes, size_t at) {
  if (bytes.size() < at + 4) return 0;
  uint32_t number = 0;
  for (const char byte : bytes.substr(at, 4)) number = number << 8 | static_cast<uint8_t>(byte);
  return number;
}

void append_frame(std::string& to, const Frame& frame) {
  to += static_cast<char>(frame.kind);
  to += number_bytes(frame.channel);
  to += number_bytes(frame.payload.size());
  to += frame.payload;
}

Status FrameReader::feed(std::string_view bytes, const std::function<Status(const Frame&)>& each) {
  std::string joined;
  joined.swap(rest_);  // an idle tunnel keeps no buffer
  if (!joined.empty()) bytes = joined.append(bytes);
  while (bytes.size() >= kFrameHead) {
    const size_t size = number_at(bytes, 5);
    if (size > kLargestPayload) return Error(Reason::kBadRequest, "a frame is too large");
    if (bytes.size() < kFrameHead + size) break;
    TRY(each({static_cast<Kind>(bytes[0]), number_at(bytes, 1), bytes.substr(kFrameHead, size)}));
    bytes.remove_prefix(kFrameHead + size);
  }
  rest_ = bytes;
  return {};
}

}  // namespace skerry::tunnel
