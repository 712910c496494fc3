#include "node/runtime/artifact_store.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "lib/archive/feeder.h"
#include "lib/base/log.h"
#include "lib/crypto/sha256.h"
#include "lib/os/files.h"
#include "lib/os/partial_file.h"
#include "node/runtime/origins.h"

namespace skerry::runtime {
namespace {

Status link_blob(const std::string& from, const std::string& to) {
  TRY(os::remove_file(to));
  if (::linkat(AT_FDCWD, from.c_str(), AT_FDCWD, to.c_str(), AT_SYMLINK_FOLLOW) == 0) return {};
  return errno_error("link " + to, errno);
}

// The blobs are linked into a temporary directory, so that the removal of another image cannot take them away.
class ArtifactAddition {
 public:
  ArtifactAddition(ImageStore& store, const NewArtifact& artifact, std::string directory)
      : store_(store), artifact_(artifact), directory_(std::move(directory)), keys_{artifact.key} {}

  Result<ImageInfo> run();
  void remove_fetched_files() const {
    for (const std::string& file : fetched_) (void)os::remove_file(file);
  }

 private:
  std::string path_of(const ArtifactBlob& blob) const { return directory_ + "/" + blob.digest.substr(7); }
  bool link_stored_blob(const ArtifactBlob& blob);
  Result<ImageInfo> convert();
  Status keep_blob(const std::string& id, const ArtifactBlob& blob) const;

  ImageStore& store_;
  const NewArtifact& artifact_;
  const std::string directory_;
  std::vector<std::string> keys_, fetched_;
};

bool ArtifactAddition::link_stored_blob(const ArtifactBlob& blob) {
  for (const ImageInfo& image : store_.list()) {
    const auto fd = open_artifact_blob(store_, image.id, blob.digest);
    if (!fd) continue;
    std::vector<std::string> keys = keys_of(store_, image.id);
    const bool has_key = std::ranges::any_of(keys, [&](auto& key) { return key == kOpenKey || key == artifact_.key; });
    // On one node, a checksum is enough for what came from any URL, because the tokens in URLs change.
    const bool between_urls = artifact_.manifests.empty() && std::ranges::any_of(image.repo_digests, is_url_image);
    if (!has_key && !between_urls) continue;
    if (!link_blob("/proc/self/fd/" + std::to_string(fd->get()), path_of(blob))) continue;
    if (crypt::sha256_of_file(path_of(blob)).value_or("") != blob.digest) continue;
    if (!has_key) keys_ = std::move(keys);  // No server has accepted the new key.
    return true;
  }
  return false;
}

Result<ImageInfo> ArtifactAddition::convert() {
  ImageStore::NewImage image{.tags = artifact_.tags, .digests = artifact_.digests, .owner = artifact_.owner};
  image.staged_layer = directory_ + "/layer";
  std::string diff_id;
  archive::Feeder unpacker([&](const ByteSource& tar) -> Status {
    diff_id = TRY(ImageStore::stage_layer(tar, image.staged_layer, {}));
    return {};
  });
  const auto feed = [&](std::string_view bytes) { return bytes.empty() ? Status() : unpacker.feed(bytes); };
  const std::string only_file = TRY(write_artifact_layer(artifact_.blobs, directory_, feed));
  TRY(unpacker.finish());
  image.config = artifact_config(diff_id, only_file);
  return store_.add(image);
}

Status ArtifactAddition::keep_blob(const std::string& id, const ArtifactBlob& blob) const {
  const std::string origins = origins_of(store_, id), hex = blob.digest.substr(7);
  if (blob.format != ArtifactBlob::kFile) return link_blob(path_of(blob), origins + "blob-" + hex);
  return os::write_file_atomic(origins + "path-" + hex, std::string(kArtifactDirectory) + "/" + blob.name, 0600);
}

Result<ImageInfo> ArtifactAddition::run() {
  std::set<std::string> linked;
  for (const ArtifactBlob& blob : artifact_.blobs) {
    if (!linked.insert(blob.digest).second || link_stored_blob(blob)) continue;
    const std::string file = TRY(artifact_.fetch(blob));
    if (artifact_.removes_fetched_files) fetched_.push_back(file);
    TRY(link_blob(file, path_of(blob)));
  }
  ImageInfo info = TRY(convert());
  for (const std::string& key : keys_) note_origin(store_, info.id, key, artifact_.manifests);
  for (const ArtifactBlob& blob : artifact_.blobs)
    if (const Status kept = keep_blob(info.id, blob); !kept)
      LOG_WARN("images", "peers will not get blob " << blob.digest << ": " << kept.error().message);
  return info;
}

}  // namespace

Result<ImageInfo> add_artifact(ImageStore& store, const NewArtifact& artifact) {
  // Of two pulls of the same content, the second waits and then finds it in the store.
  const std::string lock_path = store.partial_path(artifact.blobs.at(0).digest) + ".lock";
  const auto lock = os::PartialFile::open(lock_path, {.exclusive = true});
  if (!lock) return lock.error();
  const std::string directory = TRY(store.make_temporary_directory());
  ArtifactAddition addition(store, artifact, directory);
  Result<ImageInfo> info = addition.run();
  (void)os::remove_tree(directory);
  // After a failure, the next attempt needs no download. Those files must not keep a disk full, though.
  if (info || !check_room(store.directory(), 0)) addition.remove_fetched_files();
  (void)os::remove_file(lock_path);
  return info;
}

Result<os::Fd> open_artifact_blob(const ImageStore& store, const std::string& id, const std::string& digest) {
  const Error missing(Reason::kNotFound, "no such blob");
  if (!is_digest(digest)) return missing;
  const std::string origins = origins_of(store, id), hex = digest.substr(7);
  if (os::Fd kept(::open((origins + "blob-" + hex).c_str(), O_RDONLY | O_CLOEXEC)); kept) return kept;
  const std::string path = TRY(os::read_file(origins + "path-" + hex));
  const std::vector<std::string> layers = TRY(store.layer_directories(id));
  if (layers.empty()) return missing;
  return os::open_in_root(layers[0], path, O_RDONLY | O_NOFOLLOW);
}

}  // namespace skerry::runtime
