// What comes from the network or lies on a share: what is understood is written as the same bytes.
#include <cassert>
#include <cstdint>
#include <string_view>

#include "store/raft/witness/forms.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry::raft::witness;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  if (const auto request = decode_request(bytes)) assert(encode_request(*request) == bytes);
  if (const auto copy = decode_copy(bytes)) assert(encode_copy(*copy) == bytes);
  if (const auto answer = decode_answer(bytes)) assert(*decode_answer(encode_answer(answer)) == *answer);
  return 0;
}
