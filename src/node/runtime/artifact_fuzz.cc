#include <cstdlib>

#include "lib/archive/tar_reader.h"
#include "lib/base/testing/temp_dir.h"
#include "lib/crypto/sha256.h"
#include "lib/os/files.h"
#include "node/runtime/artifact.h"

// Reads the input as a zip and as a tar. Every entry of the layer must be below the artifact's directory.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const test_support::TempDir directory;
  const std::string digest = crypt::sha256_digest(input), path = directory.path() + "/" + digest.substr(7);
  if (!os::write_file_atomic(path, input, 0600, os::Durability::kProcess)) abort();
  for (const auto format : {runtime::ArtifactBlob::kZip, runtime::ArtifactBlob::kTar}) {
    std::string layer;
    const auto collect = [&](std::string_view bytes) -> Status {
      if (layer.append(bytes).size() < 4 << 20) return {};
      return Error(Reason::kRequestEntityTooLarge, "the layer is too large for a fuzz test");
    };
    if (!runtime::write_artifact_layer({{digest, size, format}}, directory.path(), collect)) continue;
    archive::TarReader tar(archive::text_source(layer));
    for (archive::TarEntry entry; tar.next(entry).value_or(false);)
      if (!entry.name.starts_with("app/") || entry.name.find("/../") != std::string::npos || entry.mode > 0755) abort();
  }
  return 0;
}
