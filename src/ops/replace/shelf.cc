#include "ops/replace/shelf.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "lib/base/disk_info.h"
#include "lib/os/fd.h"
#include "lib/os/files.h"
#include "lib/os/if_present.h"
#include "ops/replace/chunks.h"

namespace skerry::estate {
namespace {

constexpr uint64_t kBytesOfFile = 8 << 10;  // its inode, and the rest of its last block

Result<std::vector<std::string>> chunk_files(const std::string& dir) {
  std::vector<std::string> names = TRY(os::list_if_present(dir + "/chunks"));
  std::erase_if(names, is_receipt_id);
  return names;
}

}  // namespace

Result<std::string> Shelf::list() const {
  std::string ids;
  for (const std::string& name : TRY(chunk_files(dir_)))
    if (is_chunk_id(name)) ids += name;
  return ids;
}

uint64_t Shelf::bytes() {
  if (!bytes_)
    bytes_ = os::tree_size(dir_ + "/chunks").value_or(0) +
             chunk_files(dir_).value_or(std::vector<std::string>()).size() * kBytesOfFile;
  return *bytes_;
}

Status Shelf::put(const std::string& id, std::string_view sealed, uint64_t room, uint64_t reserve_percent) {
  if (!is_chunk_id(id) || sealed.size() > kLargestSealed) return Error(Reason::kBadRequest, "invalid backup chunk");
  const std::string file = dir_ + "/chunks/" + id;
  // A chunk is sent again if its owner has found it damaged. A generation may count on it, so forget() must keep it.
  const bool is_repair = TRY(os::is_present(file));
  const std::string old = is_repair ? os::read_file(file, kLargestSealed).value_or("") : "";
  if (is_repair && old == sealed) return {};
  TRY(os::make_dirs(dir_ + "/chunks", 0700));
  const DiskInfo disk = TRY(disk_info(dir_));
  const uint64_t more = sealed.size() - std::min(sealed.size(), old.size()) + (is_repair ? 0 : kBytesOfFile);
  if (bytes() + more > room && more > 0)
    return Error(Reason::kRequestEntityTooLarge, "the backup exceeds this peer's limit of " +
                                                     std::to_string(room >> 20) +
                                                     "Mi (--max-size of `skerry replace enable`)");
  if (disk.available < disk.total / 100 * reserve_percent + more || disk.inodes_free < disk.inodes / 10)
    return Error(Reason::kRequestEntityTooLarge, "its disk is nearly full");
  TRY(os::write_file_atomic(file, sealed, 0600));
  *bytes_ += more;
  if (!is_repair) uncommitted_.insert(id);
  return {};
}

void Shelf::forget(std::string_view ids) {
  for (const std::string& id : ids_in(ids))
    if (uncommitted_.erase(id) > 0) (void)os::remove_file(dir_ + "/chunks/" + id);
  bytes_.reset();
}

Result<std::string> Shelf::get(const std::string& id) const {
  if (!is_chunk_id(id)) return Error(Reason::kBadRequest, "invalid backup chunk");
  return os::read_file(dir_ + "/chunks/" + id, kLargestSealed);
}

Status Shelf::commit(std::string_view head, std::string_view ids) {
  std::vector<std::string> named = ids_in(ids);
  std::erase_if(named, is_receipt_id);
  std::ranges::sort(named);
  named.erase(std::unique(named.begin(), named.end()), named.end());
  const std::vector<std::string> here = TRY(chunk_files(dir_));
  if (!std::ranges::includes(here, named))
    return Error(Reason::kConflict, "the backup peer is missing chunks of this backup");
  TRY(os::make_dirs(dir_, 0700));
  uncommitted_.clear();
  TRY(os::write_file_atomic(dir_ + "/head", head, 0600));
  for (const std::string& name : here)
    if (!std::ranges::binary_search(named, name)) (void)os::remove_file(dir_ + "/chunks/" + name);
  bytes_.reset();
  return {};
}

Status Shelf::link_chunks(const std::string& directory) const {
  const std::string ids = TRY(list());
  TRY(os::make_dirs(directory, 0700));
  for (const std::string& id : ids_in(ids)) {
    if (::link((dir_ + "/chunks/" + id).c_str(), (directory + "/" + id).c_str()) == 0 || errno == EEXIST) continue;
    if (errno == EPERM) return Error(Reason::kNotImplemented, "the file system has no hard links");
    return errno_error("link a chunk into " + directory, errno);
  }
  return os::sync_directory(directory);
}

// A commit would delete a temporary file.
Status Shelf::add_receipt(const std::string& id) const {
  TRY(os::make_dirs(dir_ + "/chunks", 0700));
  const std::string file = dir_ + "/chunks/" + id;
  if (!os::Fd(::open(file.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600))) return errno_error("create " + file, errno);
  return os::sync_directory(dir_ + "/chunks");
}

std::vector<std::string> Shelf::receipts() const {
  std::vector<std::string> names = os::list_directory(dir_ + "/chunks").value_or(std::vector<std::string>());
  std::erase_if(names, [](const std::string& name) { return !is_receipt_id(name); });
  return names;
}

void Shelf::remove_receipts_except(const std::string& id) const {
  for (const std::string& name : receipts())
    if (name != id) (void)os::remove_file(dir_ + "/chunks/" + name);
}

Result<std::string> Shelf::head() const { return os::read_file(dir_ + "/head", 1 << 20); }

}  // namespace skerry::estate
