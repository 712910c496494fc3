#include "delivery/fleet/protocol/frames.h"

#include "lib/base/strings.h"
#include "lib/http/gzip.h"

namespace skerry::fleet {

std::string encode_frame(FrameType type, std::string_view body) {
  std::string frame(1, static_cast<char>(type));
  for (int shift : {16, 8, 0}) frame += static_cast<char>(body.size() >> shift);
  return frame += body;
}

Result<std::optional<Frame>> take_frame(std::string& input) {
  constexpr size_t kHead = 4;
  std::optional<Frame> frame;
  if (input.size() < kHead) return frame;
  size_t size = 0;
  for (size_t i = 1; i < kHead; ++i) size = size << 8 | static_cast<unsigned char>(input[i]);
  if (size > kMaxFrameBytes) return Error(Reason::kRequestEntityTooLarge, "a frame is too large");
  if (input.size() < kHead + size) return frame;
  frame = Frame{static_cast<FrameType>(input[0]), input.substr(kHead, size)};
  input.erase(0, kHead + size);
  if (input.empty()) input.shrink_to_fit();
  return frame;
}

std::string pack(std::string_view text) {
  const Bytes whole[] = {make_bytes(std::string(text))};
  return http::gzip(whole, 6);
}

std::string Want::encode() const {
  return join({std::to_string(order), application, path, std::to_string(offset)}, "\n");
}

Result<Want> Want::parse(std::string_view text) {
  const auto lines = split(text, '\n');
  const auto order = parse_int(lines.front()), offset = parse_int(lines.back());
  if (lines.size() != 4 || !order || !offset || *offset < 0)
    return Error(Reason::kBadRequest, "a request for a chunk cannot be read");
  return Want{*order, std::string(lines[1]), std::string(lines[2]), static_cast<uint64_t>(*offset)};
}

}  // namespace skerry::fleet
