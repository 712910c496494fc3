// Manifests and indexes of the OCI and docker (schema 2) formats.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lib/base/architecture.h"
#include "lib/base/result.h"

namespace skerry::runtime {

struct Descriptor {
  std::string media_type, digest;
  uint64_t size = 0;
  std::string ref_name;  // of an index' entry: annotations containerd and skopeo write
  std::string os, architecture, variant;
  std::vector<std::string> urls;     // of a foreign layer: where it is if the registry does not have it
  std::string title;                 // of an artifact's layer: its file name
  bool is_packed_directory = false;  // oras has made a tar of a directory
};

struct Manifest {
  bool is_index = false;
  bool is_artifact = false;         // It has blobs, but is no image: files or a chart.
  bool has_unknown_layers = false;  // It has blobs, but none is typed as a layer, as in a signature or an attestation.
  bool has_subject = false;         // It is about another manifest, as a signature is.
  Descriptor config;                // of an image
  std::vector<Descriptor> layers;   // of an image, lowest first
  std::vector<Descriptor> entries;  // of an index
};

// Invalid for anything else; the media type may be in the text or only in the HTTP header.
Result<Manifest> parse_manifest(std::string_view text, std::string_view media_type = "");

// The entry for this machine: Linux on the executable's architecture, else one that it also runs (arm on arm64, 386 on
// amd64). Of arm's variants the newest up to v7. Entries without a platform come last. NotFound names the architecture.
Result<Descriptor> select_platform(const Manifest& index, std::string_view architecture = kArchitecture);
inline std::string machine_architecture() { return std::string(kArchitecture); }

}  // namespace skerry::runtime
