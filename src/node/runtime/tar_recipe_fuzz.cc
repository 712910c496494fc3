#include <sys/mman.h>
#include <zstd.h>

#include "lib/os/files.h"
#include "node/runtime/tar_recipe.h"

// Any records, in a sound frame, over a folder without files.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  const std::string records = "skerry tar recipe 1\n" + std::string(reinterpret_cast<const char*>(data), size);
  std::string frame(ZSTD_compressBound(records.size()), '\0');
  frame.resize(ZSTD_compress(frame.data(), frame.size(), records.data(), records.size(), 1));
  const os::Fd file(memfd_create("recipe", MFD_CLOEXEC));
  if (!os::write_all(file.get(), frame)) return 0;
  (void)runtime::rebuild_tar("/proc/self/fd/" + std::to_string(file.get()), "/nonexistent", "",
                             [](std::string_view) { return Status(); });
  return 0;
}
