#include "node/runtime/artifact.h"

#include <algorithm>
#include <array>

#include "lib/base/strings.h"
#include "lib/json/json.h"
#include "node/runtime/runtime.h"

namespace skerry::runtime {
namespace {

constexpr size_t kMaxArtifactBlobs = 500, kMaxArtifactPath = 4000;
// `flux push artifact` uses this type, without a title, for a file that it does not pack.
constexpr std::string_view kFluxFileType = "application/vnd.cncf.flux.content.v1";

bool is_tar_media_type(std::string_view type) {
  return std::ranges::any_of(std::array{".tar", ".tar+gzip", ".tar.gzip", ".tar+zstd"},
                             [&](const char* suffix) { return type.ends_with(suffix); });
}

Error bad_artifact_name(std::string_view name, const char* why) {
  std::string shown(name.substr(0, 200));
  std::ranges::replace_if(
      shown, [](unsigned char c) { return c < ' ' || c > '~'; }, '?');
  return {Reason::kInvalid, "the file name " + in_quotes(shown) + " " + why};
}

}  // namespace

Result<std::string> artifact_path(std::string_view name) {
  if (name.size() > kMaxArtifactPath) return bad_artifact_name(name, "is too long");
  if (name.find('\0') != std::string_view::npos) return bad_artifact_name(name, "contains a NUL character");
  std::vector<std::string> parts;
  for (const std::string_view part : split(name, '/')) {
    if (part == "..") return bad_artifact_name(name, "leads out of the artifact's directory");
    if (part.starts_with(".wh.")) return bad_artifact_name(name, "starts with .wh., which image layers reserve");
    if (part.size() > 255) return bad_artifact_name(name, "is too long");
    if (!part.empty() && part != ".") parts.emplace_back(part);
  }
  return join(parts, "/");
}

Result<std::vector<ArtifactBlob>> artifact_blobs(const Manifest& manifest) {
  std::vector<ArtifactBlob> blobs;
  for (const Descriptor& layer : manifest.layers) {
    if (layer.title.starts_with('/')) return bad_artifact_name(layer.title, "leads out of the artifact's directory");
    const std::string name = TRY(artifact_path(layer.title));
    // The entries of a directory that oras has packed already start with its title.
    if (layer.is_packed_directory || (layer.title.empty() && is_tar_media_type(layer.media_type)))
      blobs.push_back({layer.digest, layer.size, ArtifactBlob::kTar});
    else if (!name.empty()) blobs.push_back({layer.digest, layer.size, ArtifactBlob::kFile, name});
    else if (layer.media_type == kFluxFileType)
      blobs.push_back({layer.digest, layer.size, ArtifactBlob::kFile, "content"});
  }
  if (blobs.empty())
    return Error(Reason::kInvalid,
                 "it is neither an image nor an artifact with files: no layer is a tar archive or "
                 "has the annotation org.opencontainers.image.title");
  if (blobs.size() > kMaxArtifactBlobs)
    return Error(Reason::kInvalid, "the artifact has more than " + std::to_string(kMaxArtifactBlobs) + " layers");
  return blobs;
}

std::string artifact_config(const std::string& diff_id, const std::string& only_file) {
  Json config;
  config["os"] = "linux";
  config["config"]["Labels"][kArtifactLabel] = "true";
  config["config"]["WorkingDir"] = kArtifactDirectory;
  if (!only_file.empty()) config["config"]["Entrypoint"].push_back("./" + only_file);
  config["rootfs"]["type"] = "layers";
  config["rootfs"]["diff_ids"].push_back(diff_id);
  return json::dump(config);
}

}  // namespace skerry::runtime
