#include "disk.h"

#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <map>
#include <vector>

#include "network.h"

using namespace skerry::sim;
namespace fs = std::filesystem;

extern "C" {
ssize_t __real_write(int, const void*, size_t);
ssize_t __real_pwrite(int, const void*, size_t, off_t);
int __real_ftruncate(int, off_t);
int __real_fsync(int);
int __real_fallocate(int, int, off_t, off_t);
int __real_mount(const char*, const char*, const char*, unsigned long, const void*);
int __real_umount2(const char*, int);
}

namespace {

constexpr int64_t kBlock = 4096, kSector = 512;
constexpr int64_t kJournalCommit = 4 * kBlock;  // on ext4: descriptor, inode, bitmap, commit record

// What was there before something that is not durable yet, and the fsync that will make that durable.
template <class T>
struct Before {
  uint64_t sync;
  T value;
};
struct Unsynced {
  uint64_t sync = 0;
  std::pair<int64_t, Time> last_written{-1, 0};  // block and when
  std::map<int64_t, std::vector<Before<std::string>>> blocks;
  std::vector<Before<int64_t>> sizes;
};

std::map<ino_t, Unsynced> unsynced;  // a tmpfs does not use a number again
DiskCounts counts;
Time usual_sync = kMillisecond, longest_sync = 20 * kMillisecond;

template <class T>
bool keeps_nothing_since(std::vector<Before<T>>& versions, uint64_t sync) {
  std::erase_if(versions, [&](auto& v) { return v.sync < sync; });
  return versions.empty();
}

std::string read_block(int fd, int64_t block) {
  std::string bytes(kBlock, '\0');
  ssize_t n = ::pread(fd, bytes.data(), kBlock, block * kBlock);
  if (n < 0) {  // it is open for writing only
    const int again = ::open(("/proc/self/fd/" + std::to_string(fd)).c_str(), O_RDONLY | O_CLOEXEC);
    n = ::pread(again, bytes.data(), kBlock, block * kBlock);
    ::close(again);
  }
  bytes.resize(static_cast<size_t>(std::max<ssize_t>(n, 0)));
  return bytes;
}

bool is_simulated(int fd, struct stat& st) {
  return current() != nullptr && !current()->folder.empty() && ::fstat(fd, &st) == 0 && S_ISREG(st.st_mode);
}

// Before [from, to) of a file changes, or its size.
void keep(int fd, int64_t from, int64_t to) {
  struct stat st {};
  if (!is_simulated(fd, st)) return;
  Unsynced& file = unsynced[st.st_ino];
  if (file.sizes.empty() || file.sizes.back().sync < file.sync) file.sizes.push_back({file.sync, st.st_size});
  for (int64_t block = from / kBlock; block * kBlock < to; ++block) {
    if (std::exchange(file.last_written, {block, now()}) != std::pair(block, now())) current()->written += kBlock;
    auto& versions = file.blocks[block];
    if (versions.empty() || versions.back().sync < file.sync)
      versions.push_back({file.sync, block * kBlock < st.st_size ? read_block(fd, block) : ""});
  }
}

// Whether a file would have to grow to `end` on a full disk; errno says so then.
bool finds_no_room(int fd, int64_t end) {
  struct stat st {};
  if (current() == nullptr || !current()->disk_full || !is_simulated(fd, st) || end <= st.st_size) return false;
  errno = ENOSPC;
  return true;
}

int sync(int fd) {
  struct stat st {};
  if (!is_simulated(fd, st)) return __real_fsync(fd);
  ++counts.syncs;
  current()->written += kJournalCommit;
  uint64_t mine = 0;
  if (auto file = unsynced.find(st.st_ino); file != unsynced.end()) mine = ++file->second.sync;
  skerry::sim::sleep(one_in(100) ? between(usual_sync, longest_sync) : between(usual_sync / 4, usual_sync));
  if (const Time slow = current()->slow_sync; slow > 0) skerry::sim::sleep(between(slow / 2, slow));
  auto at = unsynced.find(st.st_ino);
  if (mine == 0 || at == unsynced.end()) return 0;
  Unsynced& file = at->second;
  for (auto block = file.blocks.begin(); block != file.blocks.end();)
    block = keeps_nothing_since(block->second, mine) ? file.blocks.erase(block) : std::next(block);
  if (keeps_nothing_since(file.sizes, mine) && file.blocks.empty()) unsynced.erase(at);
  return 0;
}

std::string path_of(int fd) {
  std::error_code ec;
  return fs::read_symlink("/proc/self/fd/" + std::to_string(fd), ec).string();
}
bool is_below(const std::string& path, const std::string& folder) { return path.starts_with(folder + "/"); }

void lose(const fs::path& path, const Unsynced& file) {
  std::error_code ignored;
  const fs::perms mode = fs::status(path).permissions();
  fs::permissions(path, fs::perms::owner_all, ignored);  // some are read-only by now
  const int fd = ::open(path.c_str(), O_RDWR | O_CLOEXEC);
  if (fd < 0) fail("the disk cannot open " + path.string());
  fs::permissions(path, mode, ignored);
  struct stat st {};
  ::fstat(fd, &st);
  for (auto& [block, versions] : file.blocks) {
    std::string now = read_block(fd, block), old = versions[below(versions.size())].value;
    now.resize(kBlock);
    old.resize(kBlock);
    switch (below(8)) {
      case 0:
        for (int64_t at = 0; at < kBlock; at += kSector)
          if (one_in(2)) std::copy_n(old.begin() + at, kSector, now.begin() + at);
        ++counts.blocks_torn;
        break;
      case 1:
      case 2:
      case 3:
        ++counts.blocks_kept;
        break;
      default:
        now = old;
        ++counts.blocks_lost;
    }
    (void)__real_pwrite(fd, now.data(), kBlock, block * kBlock);
  }
  const int64_t size = one_in(2) || file.sizes.empty() ? st.st_size : file.sizes[below(file.sizes.size())].value;
  (void)__real_ftruncate(fd, size);
  ::close(fd);
}

// Gives `path` another inode.
void renew(const fs::path& path) {
  struct stat before {
  }, after{};
  const std::string copy = path.string() + ".new";
  ::stat(path.c_str(), &before);
  fs::copy_file(path, copy, fs::copy_options::overwrite_existing);
  ::stat(copy.c_str(), &after);
  fs::rename(copy, path);
  auto file = unsynced.extract(before.st_ino);
  if (file.empty()) return;
  file.key() = after.st_ino;
  unsynced.insert(std::move(file));
}

}  // namespace

namespace skerry::sim {

void close_files(const std::string& folder) {
  std::vector<int> open;
  for (auto& entry : fs::directory_iterator("/proc/self/fd")) open.push_back(std::stoi(entry.path().filename()));
  for (int fd : open)
    if (is_below(path_of(fd), folder)) ::close(fd);
  std::vector<fs::path> databases;
  for (auto& entry : fs::recursive_directory_iterator(folder))
    if (entry.is_regular_file() && entry.path().filename().string().find(".db") != std::string::npos)
      databases.push_back(entry.path());
  std::sort(databases.begin(), databases.end());
  for (auto& path : databases) {
    if (path.string().ends_with("-shm")) fs::remove(path);  // the first to open a database makes it anew
    else if (!path.string().ends_with("-reserve")) renew(path);
  }
}

void cut_power(const std::string& folder) {
  std::map<fs::path, ino_t> files;  // in the same order each time
  for (auto& entry : fs::recursive_directory_iterator(folder))
    if (struct stat st{}; ::lstat(entry.path().c_str(), &st) == 0) files.emplace(entry.path(), st.st_ino);
  for (auto& [path, inode] : files)
    if (const auto file = unsynced.extract(inode)) lose(path, file.mapped());
}

void set_sync_time(Time usual, Time longest) {
  usual_sync = usual;
  longest_sync = longest;
}

const DiskCounts& disk_counts() { return counts; }

}  // namespace skerry::sim

extern "C" {

ssize_t __wrap_write(int fd, const void* data, size_t size) {
  if (current() == nullptr) return __real_write(fd, data, size);
  if (ssize_t sent = 0; write_to_socket(fd, data, size, sent)) return sent;
  if (fd == 2) {
    note(std::string(static_cast<const char*>(data), size));
    return static_cast<ssize_t>(size);
  }
  const off_t at = ::lseek(fd, 0, (::fcntl(fd, F_GETFL) & O_APPEND) != 0 ? SEEK_END : SEEK_CUR);
  if (finds_no_room(fd, at + static_cast<off_t>(size))) return -1;
  if (at >= 0) keep(fd, at, at + static_cast<off_t>(size));
  return __real_write(fd, data, size);
}
ssize_t __wrap_pwrite(int fd, const void* data, size_t size, off_t at) {
  if (finds_no_room(fd, at + static_cast<off_t>(size))) return -1;
  keep(fd, at, at + static_cast<off_t>(size));
  return __real_pwrite(fd, data, size, at);
}
ssize_t __wrap_pwrite64(int fd, const void* data, size_t size, off_t at) { return __wrap_pwrite(fd, data, size, at); }
int __wrap_ftruncate(int fd, off_t size) {
  struct stat st {};
  if (::fstat(fd, &st) == 0) keep(fd, size, std::max(size, st.st_size));
  return __real_ftruncate(fd, size);
}
int __wrap_ftruncate64(int fd, off_t size) { return __wrap_ftruncate(fd, size); }
int __wrap_fallocate(int fd, int mode, off_t at, off_t size) {
  if (finds_no_room(fd, at + size)) return -1;
  // Room behind a file's end: nobody can see it, and on a tmpfs it would be megabytes of memory for each node.
  if (mode == FALLOC_FL_KEEP_SIZE && current() != nullptr) return 0;
  if ((mode & FALLOC_FL_PUNCH_HOLE) != 0) keep(fd, at, at + size);
  return __real_fallocate(fd, mode, at, size);
}
int __wrap_fallocate64(int fd, int mode, off_t at, off_t size) { return __wrap_fallocate(fd, mode, at, size); }
int __wrap_fsync(int fd) { return sync(fd); }
int __wrap_fdatasync(int fd) { return sync(fd); }

// What pods get in memory stands in plain folders.
int __wrap_mount(const char* from, const char* to, const char* type, unsigned long flags, const void* data) {
  return current() == nullptr ? __real_mount(from, to, type, flags, data) : 0;
}
int __wrap_umount2(const char* path, int flags) { return current() == nullptr ? __real_umount2(path, flags) : 0; }
}
