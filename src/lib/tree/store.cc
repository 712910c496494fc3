// objects/DIGEST  contents and listings that have reached the disk
// new/DIGEST      those that may not have: no root needs them yet, and they are checked when the store is opened
// roots/DIGEST    by the digest of its name: "tree\nname\nnote"
#include "lib/tree/store.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <set>

#include "lib/archive/deflate.h"
#include "lib/base/thread.h"
#include "lib/os/file_cipher.h"
#include "lib/os/files.h"

namespace skerry::tree {

namespace {

constexpr size_t kLargestContent = 64 << 20;
constexpr Bounds kOwnListing{.files = SIZE_MAX, .file_bytes = SIZE_MAX, .bytes = UINT64_MAX};
constexpr size_t kSyncedOneByOne = 64;  // for more, the whole file system is synced
constexpr uint64_t kRoomForOthers = 128 << 20;

// Enough of a digest to tell what to keep: a mistake keeps too much.
uint64_t mark_of(const Digest& digest) { return std::strtoull(digest.substr(0, 16).c_str(), nullptr, 16); }

std::optional<std::string> unpack_content(std::string_view packed, const Digest& digest) {
  auto content = archive::decompress([&] { return std::exchange(packed, {}); }, kLargestContent);
  if (!content || digest_of(*content) != digest) return std::nullopt;
  return std::move(*content);
}

Status sync_by(int (*sync)(int), const std::string& path) {
  const os::Fd fd(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd || sync(fd.get()) != 0) return errno_error("sync " + path, errno);
  return {};
}

// A file that is too damaged to be decrypted is read as empty, and so is repaired like any other damaged file.
Result<std::string> read_store_file(const std::string& path) {
  auto text = os::read_file(path);
  if (!text && text.error().is(Reason::kGone)) return std::string();
  return text;
}

struct NamedRoot {
  std::string name;
  Store::Root root;
};

Result<NamedRoot> read_root(const std::string& path) {
  const std::string text = TRY(read_store_file(path));
  const size_t end = text.find('\n', 65);
  if (end == text.npos) return Error(Reason::kNotFound, path + " is damaged");
  return NamedRoot{text.substr(65, end - 65), {text.substr(0, 64), text.substr(end + 1)}};
}

}  // namespace

class Store::Disk {
 public:
  // What a living tree reads from.
  struct Pin final : Contents {
    Result<std::string> get(const Digest& digest) const override { return disk->get(digest); }
    std::shared_ptr<Disk> disk;
    std::vector<uint64_t> marks;
  };

  explicit Disk(std::string top) : directory(std::move(top)) {}

  // With the mutex held.
  Status make_directories() {
    if (made) return {};
    if (!os::exists(roots)) {
      for (const std::string* folder : {&objects, &fresh, &roots}) TRY(os::make_dirs(*folder, 0700));
      TRY(os::sync_directory(directory));
      TRY(os::sync_directory(directory + "/.."));
    }
    made = true;
    return {};
  }

  // With the mutex held.
  bool has(const Digest& digest) {
    if (!std::exchange(checked, true))
      for (const std::string& name : os::list_directory(fresh).value_or(std::vector<std::string>()))
        if (!unpack_content(os::read_file(fresh + name).value_or(""), name)) (void)os::remove_file(fresh + name);
    for (const auto& weak : holds)
      if (const auto hold = weak.lock()) hold->insert(mark_of(digest));
    return os::exists(fresh + digest) || os::exists(objects + digest);
  }

  Result<std::string> get_compressed(const Digest& digest) const {
    if (is_digest(digest))
      for (const std::string* folder : {&fresh, &objects})  // the way that files move
        if (auto packed = read_store_file(*folder + digest); packed || !packed.error().is(Reason::kNotFound))
          return packed;
    return Error(Reason::kNotFound, "no content has the digest " + digest);
  }

  Result<std::string> get(const Digest& digest) {
    const std::string packed = TRY(get_compressed(digest));
    if (auto content = unpack_content(packed, digest)) return std::move(*content);
    for (const std::string* folder : {&fresh, &objects}) (void)os::remove_file(*folder + digest);
    ++losses;
    return Error(Reason::kNotFound, "the content " + digest + " was damaged on disk");
  }

  // With `rooting` held.
  Status make_durable(const Tree& tree) {
    std::set<Digest> waiting;
    if (os::exists(fresh + tree.digest())) waiting.insert(tree.digest());
    for (const File& file : tree.files())
      if (os::exists(fresh + file.digest)) waiting.insert(file.digest);
    if (waiting.size() > kSyncedOneByOne) TRY(sync_by(syncfs, fresh));
    else
      for (const Digest& digest : waiting) TRY(sync_by(fdatasync, fresh + digest));
    for (const Digest& digest : waiting) {
      renamed = true;
      TRY(os::rename_file(fresh + digest, objects + digest));
    }
    if (renamed) TRY(os::sync_directory(objects));
    renamed = false;
    return {};
  }

  Result<std::vector<NamedRoot>> all_roots() const {
    std::vector<NamedRoot> all;
    if (!os::exists(roots)) return all;
    const auto names = TRY(os::list_directory(roots));
    for (const std::string& name : names) {
      if (!is_digest(name)) continue;
      auto root = read_root(roots + name);
      if (root) all.push_back(std::move(*root));
      else if (!root.error().is(Reason::kNotFound)) return root.error();
    }
    return all;
  }

  // With the mutex held. Trees before roots: a tree lives until its root is written.
  Result<std::set<uint64_t>> needed() {
    std::set<uint64_t> marks;
    for (const auto& weak : holds)
      if (const auto hold = weak.lock()) marks.insert(hold->begin(), hold->end());
    for (const auto& weak : pins)
      if (const auto pin = weak.lock()) marks.insert(pin->marks.begin(), pin->marks.end());
    const auto all = TRY(all_roots());
    for (const NamedRoot& named : all) {
      marks.insert(mark_of(named.root.digest));
      const auto listing = get(named.root.digest);
      if (!listing && !listing.error().is(Reason::kNotFound)) return listing.error();
      const auto files = TRY(parse_listing(listing.value_or(""), kOwnListing));
      for (const File& file : files) marks.insert(mark_of(file.digest));
    }
    return marks;
  }

  const std::string directory, objects = directory + "/objects/", fresh = directory + "/new/",
                               roots = directory + "/roots/";
  std::atomic<uint64_t> losses{0};

  Mutex rooting;        // one set_root() at a time
  bool renamed = true;  // since objects/ was synced

  Mutex mutex;  // guards all below, and that files come and go
  bool made = false, checked = false;
  std::vector<std::weak_ptr<std::set<uint64_t>>> holds;
  std::vector<std::weak_ptr<Pin>> pins;
};

Store::Store(std::string directory) : disk_(std::make_shared<Disk>(std::move(directory))) {}

Store::Hold Store::hold() {
  auto marks = std::make_shared<std::set<uint64_t>>();
  std::lock_guard lock(disk_->mutex);
  std::erase_if(disk_->holds, [](const auto& weak) { return weak.expired(); });
  disk_->holds.push_back(marks);
  return marks;
}

bool Store::has(const Digest& digest) {
  std::lock_guard lock(disk_->mutex);
  return is_digest(digest) && disk_->has(digest);
}

Result<Digest> Store::put(std::string_view content) {
  if (content.size() > kLargestContent) return Error(Reason::kRequestEntityTooLarge, "a file is larger than 64 MiB");
  Digest digest = digest_of(content);
  if (has(digest)) return digest;
  const std::string packed = archive::compress(content, archive::Format::kZlib);
  std::lock_guard lock(disk_->mutex);
  if (disk_->has(digest)) return digest;
  TRY(disk_->make_directories());
  TRY(check_room());
  TRY(os::write_file_atomic(disk_->fresh + digest, packed, 0600, os::Durability::kProcess));
  return digest;
}

Result<std::string> Store::get(const Digest& digest) const { return disk_->get(digest); }
Result<std::string> Store::get_compressed(const Digest& digest) const { return disk_->get_compressed(digest); }
uint64_t Store::losses() const { return disk_->losses; }

Tree Store::tree(std::vector<File> files) {
  auto pin = std::make_shared<Disk::Pin>();
  pin->disk = disk_;
  Tree made(std::move(files), pin);
  for (const File& file : made.files()) pin->marks.push_back(mark_of(file.digest));
  pin->marks.push_back(mark_of(made.digest()));
  std::lock_guard lock(disk_->mutex);
  auto& pins = disk_->pins;
  if (pins.size() == pins.capacity()) std::erase_if(pins, [](const auto& weak) { return weak.expired(); });
  pins.push_back(pin);
  return made;
}

Result<Tree> Store::add(const Tree& other) {
  Tree own = tree({other.files().begin(), other.files().end()});
  for (const File& file : own.files()) {
    if (!is_path(file.path)) return Error(Reason::kInvalid, "a tree cannot have the path " + file.path);
    if (has(file.digest)) continue;
    const std::string content = TRY(other.read(file.path));
    if (TRY(put(content)) != file.digest) return Error(Reason::kInvalid, file.path + " is not what its digest says");
  }
  TRY(put(own.listing()));
  return own;
}

Result<Tree> Store::load(const Digest& digest) {
  auto files = TRY(parse_listing(TRY(get(digest)), kOwnListing));
  Tree loaded = tree(std::move(files));
  if (!has(digest)) return Error(Reason::kNotFound, "the tree " + digest + " has just been collected");
  return loaded;
}

Status Store::set_root(const std::string& name, const Tree& tree, std::string_view note) {
  if (name.find('\n') != name.npos) return Error(Reason::kInvalid, "the name of a root is one line");
  const Tree own = TRY(add(tree));
  std::lock_guard lock(disk_->rooting);
  TRY(disk_->make_durable(own));
  if (const auto before = root(name); before && before->digest == own.digest() && before->note == note) return {};
  return os::write_file_atomic(disk_->roots + digest_of(name), own.digest() + "\n" + name + "\n" + std::string(note),
                               0600);
}

Result<Store::Root> Store::root(const std::string& name) const {
  return TRY(read_root(disk_->roots + digest_of(name))).root;
}

Status Store::remove_root(const std::string& name) {
  const std::string path = disk_->roots + digest_of(name);
  std::lock_guard lock(disk_->rooting);
  if (!os::exists(path)) return {};
  TRY(os::remove_file(path));
  return os::sync_directory(disk_->roots);
}

Result<std::vector<std::string>> Store::roots(std::string_view prefix) const {
  const auto all = TRY(disk_->all_roots());
  std::vector<std::string> names;
  for (const NamedRoot& named : all)
    if (named.name.starts_with(prefix)) names.push_back(named.name);
  std::sort(names.begin(), names.end());
  return names;
}

Status Store::collect() {
  // Not while a root changes: until the new one is on disk, a power cut brings back the old one.
  std::lock_guard no_new_roots(disk_->rooting);
  std::lock_guard lock(disk_->mutex);
  if (!os::exists(disk_->roots)) return {};
  const std::set<uint64_t> needed = TRY(disk_->needed());
  for (const std::string* folder : {&disk_->fresh, &disk_->objects}) {
    const auto names = TRY(os::list_directory(*folder));
    for (const std::string& name : names)
      if (!needed.contains(mark_of(name))) TRY(os::remove_file(*folder + name));
  }
  return {};
}

Status Store::check_room() const {
  struct statvfs disk;
  if (statvfs(disk_->directory.c_str(), &disk) != 0) return {};
  const uint64_t block = disk.f_frsize;
  if (disk.f_bavail * block < std::min<uint64_t>(kRoomForOthers, disk.f_blocks * block / 20) ||
      disk.f_favail < disk.f_files / 100)
    return errno_error("write to " + disk_->directory, ENOSPC);
  return {};
}

Result<os::Fd> Store::scratch() {
  std::lock_guard lock(disk_->mutex);
  TRY(disk_->make_directories());
  if (os::cipher_for(disk_->fresh + "scratch") != nullptr) {
    if (os::Fd file{::memfd_create("skerry-download", MFD_CLOEXEC)}) return file;
    return errno_error("create a file in memory", errno);
  }
  std::string path = disk_->fresh + "scratch-XXXXXX";  // not every file system has O_TMPFILE
  os::Fd fd(mkostemp(path.data(), O_CLOEXEC));
  if (!fd) return errno_error("create a file in " + disk_->fresh, errno);
  TRY(os::remove_file(path));
  return fd;
}

}  // namespace skerry::tree
