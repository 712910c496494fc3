// The list of chunks that a node offers.
#include "ops/backup/incremental/transfer.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  using namespace skerry::backup;
  std::string line(reinterpret_cast<const char*>(data), size);
  const ChunkChannel node{.write = [](std::string_view) { return Status(); },
                          .read = [](size_t bytes) -> Result<std::string> { return std::string(bytes, 'x'); },
                          .read_line = [&]() -> Result<std::string> { return std::exchange(line, ""); }};
  PackWriter writer("one", {}, [](const std::string&, const std::string&) { return Status(); });
  (void)receive_chunks(node, 1 << 20, writer);
  return 0;
}
