// An index after its mark, or a list of references.
#include <cstdlib>

#include "ops/backup/incremental/packs.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  using namespace skerry::backup;
  const std::string text(reinterpret_cast<const char*>(data), size);
  (void)PackReferences::decode(text);
  archive::Portions input(archive::text_source(text));
  const auto index = ChunkIndex::decode(input);
  if (!index) return 0;
  archive::Portions again(index->encoded());
  if (again.take(kIndexMark.size() + size + 1).value_or("") != std::string(kIndexMark) + text) std::abort();
  (void)worth_reusing(*index, {});
  const ReadPack read = [&](const std::string& pack, uint64_t, uint64_t bytes) -> Result<std::string> {
    if (pack.find('/') != std::string::npos || bytes > kLargestPack) std::abort();
    return text;
  };
  (void)archive::drain(read_chunks(*index, read));
  return 0;
}
