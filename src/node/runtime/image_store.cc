#include "node/runtime/image_store.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/crypto/sha256.h"
#include "lib/os/checked_file.h"
#include "lib/os/file_version.h"
#include "lib/os/files.h"
#include "lib/os/mounts.h"
#include "node/runtime/image_json.h"
#include "node/runtime/layer_sums.h"
#include "node/runtime/url_image.h"

namespace skerry::runtime {

namespace {

std::string chain_name(std::string_view chain) { return std::string(chain.substr(7, 24)); }

// overlayfs cannot rename a directory of its lower layer. The mark keeps a half-removed layer from being used.
Status remove_layer_in_place(const std::string& layer) {
  TRY(os::write_file_atomic(layer + "/damaged", "", 0600));
  TRY(os::remove_tree(layer + "/fs"));
  return os::remove_tree(layer);
}

}  // namespace

Result<ImageConfig> parse_image_config(std::string_view text) {
  Json root = TRY(json::parse_json(text));
  const Json& c = find_any_case(root, "config");
  ImageConfig config;
  config.env = json::strings(find_any_case(c, "Env"));
  config.entrypoint = json::strings(find_any_case(c, "Entrypoint"));
  config.command = json::strings(find_any_case(c, "Cmd"));
  for (const auto& volume : json::object_or_empty(find_any_case(c, "Volumes")).items())
    config.volumes.push_back(volume.key());
  config.working_dir = text_any_case(c, "WorkingDir");
  config.user = text_any_case(c, "User");
  config.stop_signal = text_any_case(c, "StopSignal");
  config.is_artifact = json::str(find_any_case(c, "Labels"), kArtifactLabel) == "true";
  config.architecture = text_any_case(root, "architecture");
  config.os = text_any_case(root, "os");
  config.diff_ids = json::strings(find_any_case(find_any_case(root, "rootfs"), "diff_ids"));
  for (const std::string& id : config.diff_ids)
    if (!is_digest(id)) return Error(Reason::kInvalid, "image configuration: malformed diff id \"" + id + "\"");
  if (config.diff_ids.size() > 500) return Error(Reason::kInvalid, "image configuration: more than 500 layers");
  return config;
}

// Threads of this process and other processes, one after the other.
struct ImageStore::WriteLock {
  explicit WriteLock(ImageStore& store) : lock(store.unpack_mutex_), file(open_file(store)) {
    while (file && flock(file.get(), LOCK_EX) != 0 && errno == EINTR) {
    }
  }
  WriteLock(ImageStore& store, std::try_to_lock_t tag) : lock(store.unpack_mutex_, tag), file(open_file(store)) {
    if (lock && file && flock(file.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) lock.unlock();
  }
  static int open_file(const ImageStore& store) {
    return ::open((store.directory_ + "/lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  }
  std::unique_lock<std::mutex> lock;
  os::Fd file;
};

Result<std::unique_ptr<ImageStore>> ImageStore::open(const std::string& directory, Role role) {
  std::unique_ptr<ImageStore> store(new ImageStore(directory, role));
  for (const char* sub : {"/blobs/sha256", "/layers", "/partial"}) TRY(os::make_dirs(directory + sub, 0700));
  TRY(os::make_dirs(directory + "/tmp", 0700));
  for (const std::string& name : TRY(os::list_directory(directory + "/tmp"))) {
    pid_t owner = static_cast<pid_t>(parse_int(name.substr(0, name.find('-'))).value_or(0));
    if (owner <= 0 || owner == getpid() || kill(owner, 0) != 0) (void)os::remove_tree(directory + "/tmp/" + name);
  }
  // Downloads nobody went on with for a week.
  for (const std::string& name : TRY(os::list_directory(directory + "/partial"))) {
    struct stat st;
    std::string path = directory + "/partial/" + name;
    if (stat(path.c_str(), &st) == 0 && time(nullptr) - st.st_mtime > 7 * 86400) (void)os::remove_file(path);
  }
  std::lock_guard lock(store->mutex_);
  TRY(store->load_locked());
  return store;
}

void ImageStore::refresh_locked() const {
  const std::string version = os::content_version(directory_ + "/images.json");
  if (version.empty() || version == loaded_version_) return;
  if (Status loaded = load_locked(); !loaded) LOG_WARN("images", loaded.error().message);
}

Status ImageStore::load_locked() const {
  loaded_version_ = os::content_version(directory_ + "/images.json");
  auto text = os::read_checked(directory_ + "/images.json");
  if (!text && text.error().is(Reason::kNotFound)) return {};
  if (!text && !text.error().is(Reason::kGone)) return text.error();
  // A node without images can fetch them; one that does not start cannot.
  const Json root = json::parse_json(text.value_or("")).value_or(Json());
  if (root.is_null()) LOG_ERROR("images", directory_ << "/images.json is damaged: images will be fetched again");
  images_.clear();
  for (const Json& item : json::array_or_empty(json::find(root, "images"))) {
    Stored stored;
    stored.info.id = json::str(item, "id");
    stored.info.repo_tags = json::strings(json::find(item, "tags"));
    stored.info.repo_digests = json::strings(json::find(item, "digests"));
    stored.info.size_bytes = static_cast<uint64_t>(json::integer(item, "size"));
    stored.info.pinned = json::boolean(item, "pinned");
    stored.info.user = json::str(item, "user");
    if (auto uid = parse_int(std::string_view(stored.info.user).substr(0, stored.info.user.find(':'))))
      stored.info.uid = *uid;
    for (auto& owner : item.contains("owners") ? json::strings(item["owners"]) : std::vector<std::string>{""})
      stored.info.owners.insert(owner);
    stored.layers = json::strings(json::find(item, "layers"));
    bool whole = is_digest(stored.info.id) && os::exists(blob_path(stored.info.id));
    for (const std::string& layer : stored.layers) whole = whole && os::is_directory(layer_path(layer));
    if (!whole) {
      LOG_WARN("images", "image " << stored.info.id << " is incomplete on disk; it will be pulled again");
      continue;
    }
    images_[stored.info.id] = std::move(stored);
  }
  // Layers nobody names are collected by the runtime after containers hold theirs (release({})).
  return {};
}

Status ImageStore::save_locked() {
  Json root = {{"images", Json::array()}};
  for (const auto& [id, stored] : images_) {
    const ImageInfo& i = stored.info;
    root["images"].push_back({{"id", id},
                              {"tags", i.repo_tags},
                              {"digests", i.repo_digests},
                              {"size", i.size_bytes},
                              {"pinned", i.pinned},
                              {"user", i.user},
                              {"owners", i.owners},
                              {"layers", stored.layers}});
  }
  TRY(os::write_checked(directory_ + "/images.json", json::dump(root), 0600));
  loaded_version_ = os::content_version(directory_ + "/images.json");
  return {};
}

std::vector<ImageInfo> ImageStore::list() const {
  std::lock_guard lock(mutex_);
  refresh_locked();
  std::vector<ImageInfo> out;
  for (const auto& [id, stored] : images_) out.push_back(stored.info);
  return out;
}

const ImageStore::Stored* ImageStore::find_locked(const std::string& reference) const {
  if (is_url_image(reference)) {
    const auto wanted = parse_url_image(reference);
    const auto has_same_blob = [&](const std::string& name) {
      const auto known = wanted && name.ends_with(wanted->blob.digest) ? parse_url_image(name) : Error();
      return known && known->blob == wanted->blob;
    };
    for (const auto& [id, stored] : images_)
      if (std::ranges::any_of(stored.info.repo_digests, has_same_blob)) return &stored;
    return nullptr;
  }
  std::string id = reference.find(':') == std::string::npos ? "sha256:" + reference : reference;
  if (auto it = images_.find(id); it != images_.end()) return &it->second;
  if (auto ref = parse_reference(reference)) {
    for (const auto& [key, stored] : images_) {
      const std::string wanted = ref->str();
      const auto& names = ref->digest.empty() ? stored.info.repo_tags : stored.info.repo_digests;
      if (std::find(names.begin(), names.end(), wanted) != names.end()) return &stored;
    }
  }
  if (reference.size() >= 12 && reference.find_first_not_of("0123456789abcdef") == std::string::npos) {
    auto it = images_.lower_bound(id);
    if (it != images_.end() && starts_with(it->first, id) &&
        (std::next(it) == images_.end() || !starts_with(std::next(it)->first, id)))
      return &it->second;
  }
  return nullptr;
}

std::optional<ImageInfo> ImageStore::find(const std::string& reference) const {
  std::lock_guard lock(mutex_);
  refresh_locked();
  const Stored* stored = find_locked(reference);
  return stored ? std::optional(stored->info) : std::nullopt;
}

Result<ImageConfig> ImageStore::config(const std::string& id) const {
  if (!is_digest(id)) return Error(Reason::kNotFound, "no image " + id);
  const std::string text = TRY(os::read_checked(blob_path(id), 16 << 20));
  if (crypt::sha256_digest(text) != id) return Error(Reason::kGone, "the configuration of image " + id + " is damaged");
  return parse_image_config(text);
}

Result<std::vector<std::string>> ImageStore::layers(const std::string& id) const {
  std::lock_guard lock(mutex_);
  refresh_locked();
  auto it = images_.find(id);
  if (it == images_.end()) return Error(Reason::kNotFound, "no image " + id);
  return it->second.layers;
}

Result<std::vector<std::string>> ImageStore::layer_directories(const std::string& id) const {
  std::vector<std::string> names = TRY(layers(id)), out;
  for (auto it = names.rbegin(); it != names.rend(); ++it) out.push_back(layer_path(*it));
  return out;
}

void ImageStore::hold(const std::vector<std::string>& layers) {
  std::lock_guard lock(mutex_);
  for (const std::string& layer : layers) ++holds_[layer];
}

void ImageStore::release(const std::vector<std::string>& layers) {
  // An image being added counts on the layers it found. That can take minutes, for which no pod may wait.
  const WriteLock write_lock(*this, std::try_to_lock);
  std::lock_guard lock(mutex_);
  refresh_locked();
  for (const std::string& layer : layers)
    if (auto it = holds_.find(layer); it != holds_.end() && --it->second <= 0) holds_.erase(it);
  if (write_lock.lock) collect_locked();
  else is_collection_due_ = true;
}

// Removes layers and blobs that nobody names.
void ImageStore::collect_locked() {
  is_collection_due_ = false;
  if (role_ != Role::kCollector) return;
  std::set<std::string> wanted;
  for (const auto& [id, stored] : images_) wanted.insert(stored.layers.begin(), stored.layers.end());
  for (const auto& [layer, count] : holds_) wanted.insert(layer);
  if (auto names = os::list_directory(directory_ + "/layers"))
    for (const std::string& name : *names) {
      if (wanted.count(name)) continue;
      // Out of the way first: what is left of a removal that was cut off must not be taken for the layer.
      const std::string aside =
          directory_ + "/tmp/" + std::to_string(getpid()) + "-" + std::to_string(next_temporary_++);
      Status removed = os::rename_file(directory_ + "/layers/" + name, aside);
      removed = removed ? os::remove_tree(aside) : remove_layer_in_place(directory_ + "/layers/" + name);
      if (!removed) LOG_WARN("images", "remove layer: " << removed.error().message);
    }
  if (auto names = os::list_directory(directory_ + "/origins"))
    for (const std::string& name : *names)
      if (!images_.count("sha256:" + name)) (void)os::remove_tree(directory_ + "/origins/" + name);
  if (auto names = os::list_directory(directory_ + "/blobs/sha256"))
    for (const std::string& name : *names)
      if (!images_.count("sha256:" + name)) (void)os::remove_checked(directory_ + "/blobs/sha256/" + name);
}

Result<std::string> ImageStore::stage_layer(const ByteSource& source, const std::string& directory,
                                            const std::vector<std::string>& parents) {
  TRY(os::make_dirs(directory, 0700));
  TRY(os::make_dirs(directory + "/fs", 0755));
  if (chmod((directory + "/fs").c_str(), 0755) != 0) return errno_error("chmod " + directory, errno);
  return TRY(unpack_layer(source, directory + "/fs", parents, {}, directory + "/recipe")).diff_id;
}

Status ImageStore::unpack(const NewImage& image, size_t index, const std::string& diff_id, const std::string& name,
                          const std::vector<std::string>& parents) {
  const std::string temporary = image.staged_layer.empty() ? TRY(make_temporary_directory()) : image.staged_layer;
  auto work = [&]() -> Status {
    if (image.staged_layer.empty()) {
      const ByteSource source = TRY(image.open_layer(index));
      if (const std::string actual = TRY(stage_layer(source, temporary, parents)); actual != diff_id)
        return Error(Reason::kInvalid,
                     "layer " + std::to_string(index) + " has digest " + actual + ", its image says " + diff_id);
    }
    TRY(write_layer_sums(temporary));
    // One sync of the file system instead of one for each file.
    os::Fd fd(::open(temporary.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!fd || syncfs(fd.get()) != 0) return errno_error("sync " + temporary, errno);
    TRY(place_layer(temporary, name));
    {
      std::lock_guard lock(mutex_);
      whole_.insert(name);
    }
    return os::sync_directory(directory_ + "/layers");
  };
  Status done = work();
  if (!done) (void)os::remove_tree(temporary);  // a full disk must not stay full
  return done;
}

Result<std::vector<size_t>> ImageStore::missing_layers(std::string_view text) const {
  ImageConfig config = TRY(parse_image_config(text));
  std::vector<size_t> out;
  std::string chain;
  for (size_t i = 0; i < config.diff_ids.size(); ++i) {
    chain = i == 0 ? config.diff_ids[0] : crypt::sha256_digest(chain + " " + config.diff_ids[i]);
    if (!has_layer(chain_name(chain))) out.push_back(i);
  }
  return out;
}

Result<ImageInfo> ImageStore::add(const NewImage& image) {
  ImageConfig config = TRY(parse_image_config(image.config));
  Stored stored;
  stored.info.id = crypt::sha256_digest(image.config);
  stored.info.user = config.user;
  if (auto uid = parse_int(std::string_view(config.user).substr(0, config.user.find(':')))) stored.info.uid = *uid;
  WriteLock write_lock(*this);
  std::vector<std::string> parents;  // topmost first
  std::string chain;
  uint64_t size = 0;
  Status status;
  for (size_t i = 0; i < config.diff_ids.size() && status; ++i) {
    chain = i == 0 ? config.diff_ids[0] : crypt::sha256_digest(chain + " " + config.diff_ids[i]);
    std::string name = chain_name(chain);
    if (!has_layer(name)) status = unpack(image, i, config.diff_ids[i], name, parents);
    parents.insert(parents.begin(), layer_path(name));
    stored.layers.push_back(name);
    if (image.size_bytes == 0) size += os::tree_size(layer_path(name)).value_or(0);
  }
  if (status) status = os::write_checked(blob_path(stored.info.id), image.config, 0600);
  std::lock_guard lock(mutex_);
  refresh_locked();
  if (!status) {
    collect_locked();
    return status.error();
  }
  Stored& kept = images_[stored.info.id];
  kept.layers = stored.layers;
  auto names = std::pair(kept.info.repo_tags, kept.info.repo_digests);
  kept.info.id = stored.info.id;
  kept.info.user = stored.info.user;
  kept.info.uid = stored.info.uid;
  kept.info.size_bytes = image.size_bytes ? image.size_bytes : size;
  auto add_names = [](std::vector<std::string>& to, const std::vector<std::string>& from) {
    for (const std::string& name : from)
      if (std::find(to.begin(), to.end(), name) == to.end()) to.push_back(name);
  };
  for (auto& [id, other] : images_) {
    if (id == stored.info.id) continue;
    const auto moves = [&](const std::string& tag) { return std::ranges::contains(image.tags, tag); };
    if (std::erase_if(other.info.repo_tags, moves) == 0 || !other.info.pinned) continue;
    // A preloaded tag has to stay available offline, but not each image that it has ever named.
    if (!std::exchange(kept.info.pinned, true)) pinned_by_tag_.insert(kept.info.id);
    if (other.info.repo_tags.empty() && pinned_by_tag_.erase(id) > 0) other.info.pinned = false;
  }
  add_names(kept.info.repo_tags, image.tags);
  add_names(kept.info.repo_digests, image.digests);
  kept.info.owners.insert(image.owner);
  ImageInfo info = kept.info;
  if (Status saved = save_locked(); !saved) {
    if (names.first.empty() && names.second.empty()) images_.erase(info.id);
    return saved.error();
  }
  if (is_collection_due_) collect_locked();
  return info;
}

Status ImageStore::pin(const std::set<std::string>& ids) {
  WriteLock write_lock(*this);
  std::lock_guard lock(mutex_);
  refresh_locked();
  pinned_by_tag_.clear();
  bool changed = false;
  for (auto& [id, stored] : images_) {
    bool pinned = ids.contains(id);
    changed = changed || stored.info.pinned != pinned;
    stored.info.pinned = pinned;
  }
  return changed ? save_locked() : Status();
}

Status ImageStore::remove(const std::string& reference) {
  WriteLock write_lock(*this);
  std::lock_guard lock(mutex_);
  refresh_locked();
  const Stored* found = find_locked(reference);
  if (!found) return Error(Reason::kNotFound, "no such image: " + image_to_show(reference));
  Stored& stored = images_[found->info.id];
  auto ref = parse_reference(reference);
  auto take = [&](std::vector<std::string>& names) {
    auto it = ref ? std::find(names.begin(), names.end(), ref->str()) : names.end();
    if (it == names.end()) return false;
    names.erase(it);
    return true;
  };
  bool named = take(stored.info.repo_tags) || take(stored.info.repo_digests);
  if (!named || stored.info.repo_tags.empty()) images_.erase(stored.info.id);
  // A full disk has room for the list only once the layers are gone. An image without its layers is not loaded.
  const Status saved = save_locked();
  collect_locked();
  return saved ? saved : save_locked();
}

std::string ImageStore::partial_path(const std::string& digest) const {
  return directory_ + "/partial/" + digest.substr(7);
}

Result<std::string> ImageStore::make_temporary_directory() {
  uint64_t n;
  {
    std::lock_guard lock(mutex_);
    n = next_temporary_++;
  }
  std::string path = directory_ + "/tmp/" + std::to_string(getpid()) + "-" + std::to_string(n);
  TRY(os::make_dirs(path, 0700));
  return path;
}

}  // namespace skerry::runtime
