// What a client may send after a TLS 1.3 handshake. The input is a list of pieces: a content type, a size and that many
// bytes. The target seals each into a record, except that type 255 is sent as it is. The data and the outcome must not
// depend on how the bytes arrive or on the size of the reader's buffer.
#include <algorithm>
#include <cstdint>

#include "lib/http/test_records.h"

using namespace skerry::http;

namespace {

std::pair<std::string, Transport::Io> deliver(std::string_view input, size_t bytes_at_once, size_t capacity) {
  constexpr int kMaxPieces = 30;  // below the limit on records without data, which applies to each read
  TestRecords pair;
  std::string wire;
  for (int i = 0; i < kMaxPieces && input.size() >= 2; i++) {
    const auto type = static_cast<uint8_t>(input[0]);
    const std::string_view content = input.substr(2, static_cast<uint8_t>(input[1]));
    input.remove_prefix(2 + content.size());
    wire += type == 255 ? std::string(content) : pair.seal(type, content);
    if (type == 22 && content.size() == 5 && !pair.client.update_writing_key()) abort();
  }
  std::string data;
  auto io = Transport::Io::kWantRead;
  for (size_t at = 0; at < wire.size() && io == Transport::Io::kWantRead; at += bytes_at_once) {
    pair.send(std::string_view(wire).substr(at, bytes_at_once));
    io = pair.read_all(data, capacity);
    if (pair.server.has_buffered()) abort();
  }
  return {data, io};
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  if (deliver(input, 1 << 20, 64 << 10) != deliver(input, 1 + size % 50, 1 + size % 37)) abort();
  return 0;
}
