// Artifacts: files from a registry or a URL that become an image of one layer (docs/workloads/images.md).
//
// The layer depends only on the blobs and on how they are named, so every node makes the same image of them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "node/runtime/manifest.h"
#include "node/runtime/tar_recipe.h"

namespace skerry::runtime {

// The label of a configuration that was made for an artifact. Its value is "true".
inline constexpr const char* kArtifactLabel = "io.skerry.artifact";

struct ArtifactBlob {
  enum Format {
    kFile,
    kCompressedFile,  // with gzip, zstd or bzip2
    kTar,             // also compressed
    kZip,
  };
  std::string digest{};
  uint64_t size = 0;  // That of a URL is unknown, and 0.
  Format format = kFile;
  std::string name{};  // below kArtifactDirectory; empty for an archive

  bool operator==(const ArtifactBlob&) const = default;
};

// The blobs of an artifact's manifest that are files or archives. Invalid if there are none, or if a title is unsafe.
Result<std::vector<ArtifactBlob>> artifact_blobs(const Manifest& manifest);

// Writes the layer's tar to `sink`. `directory` has each blob under the hex digits of its digest. Returns the path of
// the artifact's only file, or nothing if it has several.
Result<std::string> write_artifact_layer(const std::vector<ArtifactBlob>& blobs, const std::string& directory,
                                         const ByteSink& sink);

std::string artifact_config(const std::string& diff_id, const std::string& only_file);

// A clean path relative to kArtifactDirectory, which is empty for that directory. Invalid if `name` contains "..", or
// cannot be stored in a layer.
Result<std::string> artifact_path(std::string_view name);

}  // namespace skerry::runtime
