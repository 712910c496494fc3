#include "node/runtime/manifest.h"

#include <algorithm>

#include "lib/base/strings.h"
#include "lib/json/json.h"
#include "node/runtime/reference.h"

namespace skerry::runtime {

namespace {

Result<Descriptor> parse_descriptor(const Json& value) {
  Descriptor d;
  d.media_type = json::str(value, "mediaType");
  d.digest = json::str(value, "digest");
  int64_t size = json::integer(value, "size");
  if (!is_digest(d.digest))
    return Error(Reason::kInvalid, "manifest: unsupported digest \"" + d.digest.substr(0, 100) + "\"");
  if (size < 0 || size > int64_t{1} << 40)
    return Error(Reason::kInvalid, "manifest: implausible size " + std::to_string(size));
  d.size = static_cast<uint64_t>(size);
  d.os = json::str(value, {"platform", "os"});
  d.architecture = json::str(value, {"platform", "architecture"});
  d.variant = json::str(value, {"platform", "variant"});
  d.urls = json::strings(json::find(value, "urls"));
  d.title = json::str(value, {"annotations", "org.opencontainers.image.title"});
  d.is_packed_directory = json::str(value, {"annotations", "io.deis.oras.content.unpack"}) == "true";
  d.ref_name = json::str(value, {"annotations", "io.containerd.image.name"});
  if (d.ref_name.empty()) d.ref_name = json::str(value, {"annotations", "org.opencontainers.image.ref.name"});
  return d;
}

bool is_image_layer(const Descriptor& blob) {
  return blob.media_type.empty() || blob.media_type.starts_with("application/vnd.oci.image.layer.") ||
         blob.media_type.starts_with("application/vnd.docker.image.rootfs.");
}

bool has_title(const Descriptor& blob) { return !blob.title.empty(); }

// oras gives a plain file the media type of a layer, so only the configuration tells its artifacts from images.
bool has_image_config(const Manifest& manifest) {
  const std::string& type = manifest.config.media_type;
  if (manifest.config.size <= 2 && std::ranges::all_of(manifest.layers, has_title)) return false;  // It is "{}".
  if (type.empty() || type == "application/vnd.oci.image.config.v1+json" ||
      type == "application/vnd.docker.container.image.v1+json")
    return true;
  // Old versions of Docker wrote the type that the registry had guessed, such as text/html.
  return !type.starts_with("application/vnd.") && std::ranges::none_of(manifest.layers, has_title);
}

}  // namespace

Result<Manifest> parse_manifest(std::string_view text, std::string_view media_type) {
  Json root = TRY(json::parse_json(text));
  if (!root.is_object()) return Error(Reason::kInvalid, "manifest: not an object");
  std::string type = json::str(root, "mediaType", media_type);
  if (json::integer(root, "schemaVersion", 2) != 2)
    return Error(Reason::kInvalid, "manifest: schema version 1 is not supported");
  Manifest m;
  const Json& entries = json::find(root, "manifests");
  m.is_index = entries.is_array() && !json::find(root, "config").is_object();
  if (m.is_index) {
    for (const Json& entry : entries) m.entries.push_back(TRY(parse_descriptor(entry)));
    return m;
  }
  if (!json::find(root, "config").is_object() || !json::find(root, "layers").is_array())
    return Error(Reason::kInvalid, "manifest: neither an image nor an index (media type \"" + type + "\")");
  m.config = TRY(parse_descriptor(json::find(root, "config")));
  for (const Json& layer : json::find(root, "layers")) m.layers.push_back(TRY(parse_descriptor(layer)));
  m.has_unknown_layers = !m.layers.empty() && std::ranges::none_of(m.layers, is_image_layer);
  const bool has_files = m.has_unknown_layers && (m.config.size <= 2 || std::ranges::any_of(m.layers, has_title));
  m.is_artifact = !m.layers.empty() && (has_files || !has_image_config(m));
  m.has_subject = json::find(root, "subject").is_object();
  // Other blobs have no diff id in the configuration.
  if (!m.is_artifact && !m.has_unknown_layers)
    std::erase_if(m.layers, [](const Descriptor& blob) { return !is_image_layer(blob); });
  return m;
}

namespace {
// Translates the other spellings that containerd accepts into Go's names.
Descriptor with_normal_platform(Descriptor image) {
  std::string &architecture = image.architecture, &variant = image.variant;
  image.os = image.os.empty() ? "linux" : to_lower(image.os);
  architecture = to_lower(architecture);
  variant = to_lower(variant);
  if (!variant.empty() && variant[0] != 'v') variant = "v" + variant;
  if (variant == "v8.0") variant = "v8";
  if (architecture == "armhf") variant = "v7";
  if (architecture == "armel") variant = "v6";
  if (architecture == "armhf" || architecture == "armel") architecture = "arm";
  if (architecture == "aarch64") architecture = "arm64";
  if (architecture == "x86_64" || architecture == "x86-64") architecture = "amd64";
  if (architecture == "i386") architecture = "386";
  return image;
}

// How well an image for that processor suits `architecture`; 0: not at all. As containerd orders them.
int suits(const Descriptor& image, std::string_view architecture) {
  if (image.os != "linux") return 0;
  const std::string& variant = image.variant;
  if (image.architecture == architecture && architecture != "arm")
    return variant.empty() || variant == (architecture == "arm64" ? "v8" : "v1") ? 10 : 0;
  if (architecture == "amd64") return image.architecture == "386" ? 1 : 0;
  if (image.architecture != "arm") return 0;
  // 32-bit boards of today are v7, which is also what no variant means; arm64 runs v8 in its 32-bit mode.
  if (variant == "v8") return architecture == "arm64" ? 4 : 0;
  return variant.empty() || variant == "v7" ? 3 : variant == "v6" ? 2 : variant == "v5" ? 1 : 0;
}
}  // namespace

Result<Descriptor> select_platform(const Manifest& index, std::string_view architecture) {
  const Descriptor* best = nullptr;
  int best_suits = 0;
  for (const Descriptor& entry : index.entries) {
    if (!best && entry.os.empty() && entry.architecture.empty()) best = &entry;
    int rank = suits(with_normal_platform(entry), architecture);
    if (rank > best_suits) best = &entry, best_suits = rank;
  }
  if (!best) return Error(Reason::kNotFound, "no match for platform in manifest: linux/" + std::string(architecture));
  return *best;
}

}  // namespace skerry::runtime
