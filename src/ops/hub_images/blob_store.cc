#include "ops/hub_images/blob_store.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>

#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/crypto/sha256.h"
#include "lib/oci/signature_download.h"
#include "lib/os/files.h"
#include "node/runtime/unpack_bounds.h"

namespace skerry::hub_images {
namespace {

constexpr char kSignaturesExtension[] = ".sig";
constexpr int kDeepestIndex = 4;
constexpr size_t kLargestManifest = 4 << 20;  // A digest that should be a manifest's may be that of a layer.

}  // namespace

Result<std::string> BlobStore::add(runtime::RegistryClient& registry, const std::string& selector, int depth) {
  if (depth > kDeepestIndex) return Error(Reason::kInvalid, "its indexes are nested too deeply");
  const bool is_stored = runtime::is_digest(selector) && os::exists(path_of(selector));
  std::string text;
  if (is_stored) text = TRY(os::read_file(path_of(selector), kLargestManifest));
  else text = TRY(registry.manifest(selector)).text;
  const std::string digest = crypt::sha256_digest(text);
  const runtime::Manifest manifest = TRY(runtime::parse_manifest(text));
  TRY(os::make_dirs(folder_, 0700));
  if (!is_stored) TRY(os::write_file_atomic(path_of(digest), text, 0600));
  if (!manifest.is_index) {
    TRY(add_blob(registry, manifest.config));
    for (const runtime::Descriptor& layer : manifest.layers) TRY(add_blob(registry, layer));
    return digest;
  }
  std::set<std::string> chosen;
  for (const std::string& architecture : architectures_)
    if (const auto entry = runtime::select_platform(manifest, architecture)) chosen.insert(entry->digest);
  if (chosen.empty()) return Error(Reason::kNotFound, "it has no image for Linux on " + join(architectures_, ", "));
  for (const std::string& image : chosen) TRY(add(registry, image, depth + 1));
  return digest;
}

// The URLs of a foreign layer are not followed, because an image must not choose where the hub connects to.
Status BlobStore::add_blob(runtime::RegistryClient& registry, const runtime::Descriptor& blob) {
  if (!runtime::is_digest(blob.digest)) return Error(Reason::kInvalid, "a blob has no SHA-256 digest");
  const std::string path = path_of(blob.digest), partial = path + ".partial";
  if (os::exists(path)) return {};
  TRY(runtime::check_room(folder_, blob.size));
  TRY(registry.download(blob.digest, blob.size, partial));
  const os::Fd file(::open(partial.c_str(), O_RDONLY | O_CLOEXEC));
  if (::fsync(file.get()) != 0) return errno_error("sync " + partial, errno);
  TRY(os::rename_file(partial, path));
  return os::sync_directory(folder_);
}

Result<os::Fd> BlobStore::open(const std::string& digest) const {
  if (!runtime::is_digest(digest)) return Error(Reason::kNotFound, "the hub serves images only by digest");
  os::Fd file(::open(path_of(digest).c_str(), O_RDONLY | O_CLOEXEC));
  if (file.get() >= 0) return file;
  return errno == ENOENT ? Error(Reason::kNotFound, "the hub does not have " + digest)
                         : errno_error("open " + digest, errno);
}

Status BlobStore::update_signatures(runtime::RegistryClient& registry, const std::string& image) const {
  std::set<std::string> manifests{image};
  const std::string text = TRY(os::read_file(path_of(image), kLargestManifest));
  const runtime::Manifest top = TRY(runtime::parse_manifest(text));
  for (const runtime::Descriptor& entry : top.entries)
    if (os::exists(path_of(entry.digest))) manifests.insert(entry.digest);
  oci::Signatures all = TRY(oci::download_signatures(registry.repository(), manifests));
  const oci::Signatures stored =
      oci::signatures_from_json(json::parse_json(signatures(image).value_or("")).value_or(Json()));
  oci::add_signatures(all, stored);
  if (std::ranges::is_permutation(all, stored)) return {};
  return os::write_file_atomic(path_of(image) + kSignaturesExtension, json::dump(oci::signatures_to_json(all)), 0600);
}

Result<std::string> BlobStore::signatures(const std::string& image) const {
  return os::read_file(path_of(image) + kSignaturesExtension);
}

Status BlobStore::mark(const std::string& digest, std::set<std::string>& used) const {
  if (!runtime::is_digest(digest) || !os::exists(path_of(digest)) || !used.insert(digest).second) return {};
  const Result<std::string> text = os::read_file(path_of(digest), kLargestManifest);
  if (!text && !text.error().is(Reason::kRequestEntityTooLarge)) return text.error();
  const runtime::Manifest manifest = runtime::parse_manifest(text.value_or("")).value_or(runtime::Manifest());
  used.insert(manifest.config.digest);
  for (const runtime::Descriptor& layer : manifest.layers) used.insert(layer.digest);
  for (const runtime::Descriptor& entry : manifest.entries) TRY(mark(entry.digest, used));
  return {};
}

Status BlobStore::keep_only(const std::set<std::string>& images) {
  std::set<std::string> used;
  for (const std::string& image : images) {
    TRY(mark(image, used));
    used.insert(image + kSignaturesExtension);
  }
  for (const std::string& name : os::list_directory(folder_).value_or(std::vector<std::string>()))
    if (name.starts_with("sha256:") && !used.contains(name)) TRY(os::remove_file(path_of(name)));
  return {};
}

std::vector<std::string> BlobStore::digests() const {
  std::vector<std::string> names = os::list_directory(folder_).value_or(std::vector<std::string>());
  std::erase_if(names, [](const std::string& name) { return !runtime::is_digest(name); });
  return names;
}

Status BlobStore::remove_if_damaged(const std::string& digest) {
  if (TRY(crypt::sha256_of_file(path_of(digest))) == digest) return {};
  LOG_WARN("hub", "the image file " << path_of(digest) << " is damaged, and is downloaded again");
  return os::remove_file(path_of(digest));
}

}  // namespace skerry::hub_images
