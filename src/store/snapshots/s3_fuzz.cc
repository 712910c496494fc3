// What a bucket may answer.
#include <cassert>

#include "store/snapshots/plan.h"
#include "store/snapshots/s3.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry::backup;
  const std::string text(reinterpret_cast<const char*>(data), size);
  for (const std::string_view item : xml_elements(text, "Contents"))
    assert(xml_text(item, "Key").size() <= item.size());
  if (const auto file = snapshot_in_bucket(text)) {
    assert(file->name.find('/') == std::string::npos);
    (void)superfluous({*file, *file}, file->cluster, {1, skerry::seconds(1)}, skerry::WallTime());
  }
  return 0;
}
