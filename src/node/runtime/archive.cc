#include "node/runtime/archive.h"

#include <unistd.h>

#include <algorithm>
#include <set>

#include "lib/base/log.h"
#include "lib/crypto/sha256.h"
#include "lib/os/files.h"
#include "node/runtime/archive_files.h"
#include "node/runtime/artifact_store.h"
#include "node/runtime/image_json.h"
#include "node/runtime/image_signatures.h"
#include "node/runtime/manifest.h"
#include "node/runtime/origins.h"

namespace skerry::runtime {

namespace {

struct ArchivedImage {
  std::string config;
  std::vector<std::string> layers;     // names in the archive
  std::vector<std::string> manifests;  // from the one that its digest names down to its own; none in Docker's format
  std::vector<std::string> tags, digests;
  uint64_t size_bytes = 0;
  std::vector<ArtifactBlob> blobs;  // of an artifact, which has no configuration and no layers

  // Adds what a reference has: a tag, a digest, or both.
  void add_name(const Reference& ref) {
    if (!ref.tag.empty()) tags.push_back(ref.tagged());
    if (!ref.digest.empty()) digests.push_back(ref.name() + "@" + ref.digest);
  }
};

std::string blob_name(const Descriptor& blob) { return "blobs/sha256/" + blob.digest.substr(7); }

Result<std::string> read_verified(const ArchiveFiles& files, const Descriptor& blob) {
  std::string text = TRY(files.read(blob_name(blob)));
  if (crypt::sha256_digest(text) != blob.digest) return Error(Reason::kInvalid, "blob " + blob.digest + " is damaged");
  return text;
}

bool suits_this_machine(const Descriptor& entry) {
  Manifest alone;
  alone.entries = {entry};
  return select_platform(alone).has_value();
}

// Signatures, attestations, charts and unusable artifacts are NotFound, so that the rest of the archive is imported.
Result<std::vector<ArtifactBlob>> blobs_to_import(const Manifest& manifest, const Descriptor& top) {
  if (manifest.has_subject || manifest.config.media_type.starts_with("application/vnd.cncf.helm."))
    return Error(Reason::kNotFound, top.digest + " is not an image");
  auto blobs = artifact_blobs(manifest);
  if (!blobs) return Error(Reason::kNotFound, top.digest + ": " + blobs.error().message);
  return blobs;
}

// NotFound: the archive has no such image for this machine, or it is an artifact that is skipped.
Result<ArchivedImage> read_oci_image(const ArchiveFiles& files, const Descriptor& top) {
  ArchivedImage image;
  Manifest manifest;
  for (Descriptor descriptor = top;;) {
    image.manifests.push_back(TRY(read_verified(files, descriptor)));
    manifest = TRY(parse_manifest(image.manifests.back(), descriptor.media_type));
    if (!manifest.is_index) break;
    if (image.manifests.size() > 4) return Error(Reason::kInvalid, "indexes nested too deep");
    // An export keeps the whole index, but only the platforms that were pulled.
    std::erase_if(manifest.entries, [&](const Descriptor& entry) { return !files.contains(blob_name(entry)); });
    descriptor = TRY(select_platform(manifest));
  }
  if (manifest.is_artifact) image.blobs = TRY(blobs_to_import(manifest, top));
  else if (manifest.has_unknown_layers) return Error(Reason::kNotFound, top.digest + " is not an image");
  else image.config = TRY(read_verified(files, manifest.config));
  image.size_bytes = manifest.config.size;
  for (const Descriptor& layer : manifest.layers) {
    image.layers.push_back(blob_name(layer));
    image.size_bytes += layer.size;
  }
  // skopeo writes only the tag as the name: that says nothing about the repository.
  if (const auto ref = parse_reference(top.ref_name); ref && top.ref_name.find_first_of("/:") != std::string::npos) {
    image.add_name(*ref);
    image.digests.push_back(ref->name() + "@" + top.digest);
  }
  return image;
}

// index.json lists images, or the platforms of one, or both. Entries with the same name are platforms of one image.
Result<std::vector<Descriptor>> read_oci_index(const ArchiveFiles& files) {
  const Manifest index = TRY(parse_manifest(TRY(files.read("index.json"))));
  if (index.entries.size() == 1) return index.entries;
  std::vector<Descriptor> chosen;
  std::map<std::string, Manifest> named;
  for (const Descriptor& entry : index.entries) {
    if (!files.contains(blob_name(entry)) || !suits_this_machine(entry)) continue;
    if (entry.ref_name.empty() || entry.architecture.empty()) chosen.push_back(entry);
    else named[entry.ref_name].entries.push_back(entry);
  }
  for (const auto& [name, platforms] : named) chosen.push_back(TRY(select_platform(platforms)));
  return chosen;
}

Result<std::vector<ArchivedImage>> read_oci_images(const ArchiveFiles& files) {
  std::vector<ArchivedImage> images;
  Error last(Reason::kNotFound, "holds no image for " + machine_architecture());
  for (const Descriptor& entry : TRY(read_oci_index(files))) {
    Result<ArchivedImage> image = read_oci_image(files, entry);
    if (image) images.push_back(std::move(*image));
    else if (image.error().is(Reason::kNotFound)) last = image.error();
    else return image.error();
  }
  if (images.empty()) return Error(Reason::kInvalid, last.message);
  return images;
}

Result<std::vector<ArchivedImage>> read_docker_images(const ArchiveFiles& files) {
  std::vector<ArchivedImage> images;
  const Json manifest = TRY(json::parse_json(TRY(files.read("manifest.json"))));
  for (const Json& item : json::array_or_empty(manifest)) {
    ArchivedImage& image = images.emplace_back();
    image.config = TRY(files.read(text_any_case(item, "Config")));
    image.layers = json::strings(find_any_case(item, "Layers"));
    for (const std::string& name : json::strings(find_any_case(item, "RepoTags")))
      if (const auto ref = parse_reference(name)) image.add_name(*ref);
  }
  return images;
}

bool is_foreign(const ArchivedImage& image) {
  const ImageConfig config = parse_image_config(image.config).value_or(ImageConfig());
  Descriptor platform;
  platform.os = config.os;
  platform.architecture = config.architecture;
  return !config.architecture.empty() && !suits_this_machine(platform);
}

// Docker 25 and containerd write both formats. The index has the digests and all platforms, so it comes first;
// manifest.json adds the names and images that the index lacks.
Result<std::vector<ArchivedImage>> read_images(const ArchiveFiles& files) {
  const bool has_index = files.contains("index.json");
  if (!files.contains("manifest.json")) {
    if (has_index) return read_oci_images(files);
    return Error(Reason::kInvalid, "neither a docker nor an OCI image archive (no manifest.json, no index.json)");
  }
  std::vector<ArchivedImage> images;
  if (has_index) images = read_oci_images(files).value_or(images);
  std::set<std::string> taken;
  for (const ArchivedImage& image : images) taken.insert(image.tags.begin(), image.tags.end());
  std::vector<ArchivedImage> others = TRY(read_docker_images(files));
  // A tag that several platforms have goes to this machine's.
  std::ranges::stable_sort(others, {}, is_foreign);
  for (ArchivedImage& other : others) {
    const size_t lost = std::erase_if(other.tags, [&](const std::string& tag) { return !taken.insert(tag).second; });
    const auto same = std::ranges::find(images, other.config, &ArchivedImage::config);
    if (same == images.end()) {
      if (lost == 0 || !other.tags.empty()) images.push_back(std::move(other));
      continue;
    }
    for (const std::string& tag : other.tags) {
      same->tags.push_back(tag);
      if (!same->manifests.empty())
        same->digests.push_back(tag.substr(0, tag.rfind(':')) + "@" + crypt::sha256_digest(same->manifests[0]));
    }
  }
  if (images.empty()) return Error(Reason::kInvalid, "holds no image for " + machine_architecture());
  return images;
}

Result<ImageInfo> add_archived_artifact(ImageStore& store, const ArchiveFiles& files, const ArchivedImage& image) {
  const auto verified_file = [&](const ArtifactBlob& blob) -> Result<std::string> {
    std::string path = files.path("blobs/sha256/" + blob.digest.substr(7));
    if (path.empty()) return Error(Reason::kInvalid, "blob " + blob.digest + " is missing");
    if (TRY(crypt::sha256_of_file(path)) != blob.digest)
      return Error(Reason::kInvalid, "blob " + blob.digest + " is damaged");
    return path;
  };
  return add_artifact(store, {.blobs = image.blobs,
                              .tags = image.tags,
                              .digests = image.digests,
                              .key = std::string(kOpenKey),
                              .manifests = image.manifests,
                              .fetch = verified_file,
                              .removes_fetched_files = false});
}

Result<ImageInfo> add_archived(ImageStore& store, const ArchiveFiles& files, const ArchivedImage& image) {
  if (!image.blobs.empty()) return add_archived_artifact(store, files, image);
  const auto open_layer = [&](size_t i) -> Result<ByteSource> {
    if (i >= image.layers.size())
      return Error(Reason::kInvalid, "the image has fewer layers than its configuration says");
    if (!files.contains(image.layers[i])) return Error(Reason::kInvalid, "layer " + image.layers[i] + " is missing");
    return file_source(files.path(image.layers[i]));
  };
  ImageInfo info = TRY(store.add({image.config, open_layer, image.tags, image.digests, image.size_bytes}));
  note_origin(store, info.id, kOpenKey, image.manifests);
  return info;
}

// All small blobs are examined, because `cosign save` does not list the manifests of bundles in index.json.
oci::Signatures read_archived_signatures(const ArchiveFiles& files) {
  constexpr size_t kMaxManifestBytes = 1 << 20, kMaxTotalBytes = 32 << 20;
  const auto read_blob = [&](const std::string& digest, size_t max_bytes) {
    return os::read_file(files.path("blobs/sha256/" + digest.substr(7)), max_bytes);
  };
  oci::Signatures all;
  size_t bytes = 0;
  for (const auto& [name, path] : files.paths()) {
    if (!name.starts_with("blobs/sha256/") || bytes > kMaxTotalBytes) continue;
    const std::string text = os::read_file(path, kMaxManifestBytes).value_or("");
    for (oci::Signature& one : oci::signatures_in_manifest(text, read_blob).value_or(oci::Signatures())) {
      bytes += sizeof one + one.payload.size() + one.value.size();
      all.push_back(std::move(one));
    }
  }
  return all;
}

Result<std::vector<ImageInfo>> import_from(ImageStore& store, const ByteSource& source, const std::string& directory) {
  const ArchiveFiles files = TRY(ArchiveFiles::extract(source, directory));
  // The writer of a pipe fails if nobody takes the padding behind the tar's end.
  while (!TRY(source()).empty()) {
  }
  std::vector<ImageInfo> added;
  const std::vector<ArchivedImage> images = TRY(read_images(files));
  const oci::Signatures signatures = read_archived_signatures(files);
  const bool has_image = std::ranges::any_of(images, [](const ArchivedImage& one) { return one.blobs.empty(); });
  for (const ArchivedImage& image : images) {
    Result<ImageInfo> result = add_archived(store, files, image);
    // Bundles for air-gapped sites carry artifacts for other tools, which must not keep their images out.
    if (!result && result.error().is(Reason::kInvalid) && has_image && !image.blobs.empty()) {
      LOG_WARN("images",
               "skipping the artifact " << crypt::sha256_digest(image.manifests[0]) << ": " << result.error().message);
      continue;
    }
    ImageInfo info = TRY(std::move(result));
    if (!signatures.empty()) TRY(save_signatures(store, info.id, {{image.manifests}, signatures}));
    std::erase_if(added, [&](const ImageInfo& earlier) { return earlier.id == info.id; });
    added.push_back(std::move(info));
  }
  return added;
}

}  // namespace

Result<std::vector<ImageInfo>> import_archive(ImageStore& store, const std::string& path) {
  const bool is_stdin = path == "-";
  const std::string directory = TRY(store.make_temporary_directory());
  auto images = import_from(store, is_stdin ? descriptor_source(STDIN_FILENO) : file_source(path), directory);
  (void)os::remove_tree(directory);
  if (!images && images.error().message.find(path + ": ") == std::string::npos)
    images.error().message.insert(0, (is_stdin ? "standard input" : path) + ": ");
  return images;
}

}  // namespace skerry::runtime
