// The bytes as a file of the log, and, as no fuzzer guesses checksums, as the contents of its frames.
#include <algorithm>

#include "store/raft/frames.h"
#include "store/raft/packing.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry::raft;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  std::string framed;
  Unpacker in(bytes);
  for (std::string_view content = in.text(); in.ok(); content = in.text()) {
    for (uint64_t number : {uint64_t{1}, uint64_t{checksum_of(content)} << 32 | content.size()})
      for (int byte = 0; byte < 8; ++byte) framed.push_back(static_cast<char>(number >> (8 * byte)));
    framed += content;
  }
  for (std::string_view file : {bytes, std::string_view(framed)}) {
    Log entries;
    if (replay_frames(file, 1, 1, entries) && entries.end_replay()) (void)entries.bytes(entries.base(), entries.last());
  }
  return 0;
}
