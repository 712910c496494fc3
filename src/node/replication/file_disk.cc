#include "node/replication/file_disk.h"

#include <endian.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "lib/base/random.h"
#include "lib/crypto/sha256.h"
#include "lib/os/files.h"
#include "node/replication/identity.h"
#include "node/replication/local_copy.h"

namespace skerry::replication {
namespace {

constexpr int kCopyFormat = 1;
// With less, a copy that has failed for lack of space would only fail again.
constexpr uint64_t kFreeBytesToRecover = 16 << 20;

// Returns 0 or errno.
int write_fully(int fd, std::string_view bytes, uint64_t offset) {
  while (!bytes.empty()) {
    const ssize_t written = ::pwrite(fd, bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (written < 0 && errno != EINTR) return errno;
    bytes.remove_prefix(static_cast<size_t>(std::max<ssize_t>(written, 0)));
    offset += static_cast<uint64_t>(std::max<ssize_t>(written, 0));
  }
  return 0;
}

Error damaged_copy(const std::string& why) { return {Reason::kInvalid, why}; }

}  // namespace

Json state_to_json(const CopyState& state) {
  Json value = {{"record", to_json(state.record)},
                {"proposed", state.proposed},
                {"term", state.term},
                {"servedTerm", state.served_term},
                {"lineage", state.lineage},
                {"checkpoint", state.checkpoint},
                {"size", state.size}};
  return {{"format", kCopyFormat}, {"sha256", crypt::sha256_hex(json::dump(value))}, {"state", value}};
}

Result<CopyState> state_from_json(const Json& file) {
  if (json::integer(file, "format") > kCopyFormat)
    return Error(Reason::kNotImplemented, "the copy was written by a later version of Skerry");
  const Json& value = json::find(file, "state");
  if (json::str(file, "sha256") != crypt::sha256_hex(json::dump(value))) return damaged_copy("wrong checksum");
  const auto number = [&](const char* key) { return static_cast<uint64_t>(json::integer(value, key)); };
  CopyState state;
  state.record = TRY(api::replication::from_json(json::find(value, "record")));
  for (std::string& node : json::strings(json::find(value, "proposed"))) state.proposed.insert(std::move(node));
  state.term = number("term");
  state.served_term = number("servedTerm");
  state.lineage = number("lineage");
  state.checkpoint = number("checkpoint");
  state.size = number("size");
  if (state.size > api::replication::kLargestVolume || state.size % kBlockBytes != 0) return damaged_copy("wrong size");
  return state;
}

Result<FileDisk::Opened> FileDisk::open(const std::string& directory) {
  Opened opened{std::unique_ptr<FileDisk>(new FileDisk(directory)), {}, ""};
  FileDisk& disk = *opened.disk;
  for (const auto& [fd, name] : {std::pair(&disk.data_, "/data.img"), std::pair(&disk.stamps_, "/stamps")}) {
    fd->reset(::open((directory + name).c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOATIME, 0600));
    // An earlier run may have left writes in the page cache.
    if (!*fd || ::fdatasync(fd->get()) != 0) return errno_error("open " + directory + name, errno);
    // If its last sync failed, the cache has pages that the disk lacks, and comparing them would hide the loss.
    (void)::posix_fadvise(fd->get(), 0, 0, POSIX_FADV_DONTNEED);
  }
  // The file system on top does its own read-ahead.
  (void)::posix_fadvise(disk.data_.get(), 0, 0, POSIX_FADV_RANDOM);

  const std::string key_file = directory + "/key";
  Result<std::string> key = os::read_file(key_file);
  Result<StoredCopy> stored = !key                                 ? key.error()
                              : key->size() == Identity::kKeyBytes ? disk.load()
                                                                   : damaged_copy("wrong key");
  // An I/O error may pass, so it is no reason to give up the copy's identity.
  if (!stored && !stored.error().is(Reason::kNotFound) && !stored.error().is(Reason::kInvalid)) return stored.error();
  if (!stored) {
    TRY(os::remove_file(key_file));
    TRY(os::sync_directory(directory));
    stored = TRY(disk.start_over());
    key = SystemRandom().bytes(Identity::kKeyBytes);
    TRY(os::write_file_atomic(key_file, *key, 0600));
  }
  opened.stored = std::move(*stored);
  opened.key = std::move(*key);
  return opened;
}

Result<uint64_t> FileDisk::data_size() const {
  struct stat file {};
  if (::fstat(data_.get(), &file) != 0) return data_error("stat", errno);
  return static_cast<uint64_t>(file.st_size);
}

Result<StoredCopy> FileDisk::load() const {
  const std::string text = TRY(os::read_file(directory_ + "/state.json"));
  StoredCopy stored;
  stored.state = TRY(state_from_json(json::parse_json(text).value_or(Json())));
  const uint64_t size = TRY(data_size());
  const std::string stamps = TRY(os::read_file(directory_ + "/stamps"));
  stored.stamps.resize(extents_in(stored.state.size));
  if (size < stored.state.size || stamps.size() < stored.stamps.size() * sizeof(Era))
    return damaged_copy("a file is too short");
  for (size_t i = 0; i < stored.stamps.size(); ++i) {
    std::memcpy(&stored.stamps[i], stamps.data() + i * sizeof(Era), sizeof(Era));
    stored.stamps[i] = le64toh(stored.stamps[i]);
  }
  return stored;
}

Result<StoredCopy> FileDisk::start_over() {
  const uint64_t size = TRY(data_size());
  StoredCopy stored;
  stored.state.size =
      std::min<uint64_t>((size + kBlockBytes - 1) / kBlockBytes * kBlockBytes, api::replication::kLargestVolume);
  stored.stamps.assign(extents_in(stored.state.size), 1);  // Any of it may differ from the other copies.
  TRY(grow(stored.state.size));
  TRY(save_stamps(0, stored.stamps));
  TRY(save_state(stored.state));
  return stored;
}

Error FileDisk::data_error(const char* operation, int error) const {
  return errno_error(std::string(operation) + " " + directory_ + "/data.img", error);
}

Status FileDisk::read(uint64_t offset, std::span<char> out) {
  while (!out.empty()) {
    const ssize_t count = ::pread(data_.get(), out.data(), out.size(), static_cast<off_t>(offset));
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) return data_error("read", count == 0 ? ENODATA : errno);
    out = out.subspan(static_cast<size_t>(count));
    offset += static_cast<uint64_t>(count);
  }
  return {};
}

Status FileDisk::write(uint64_t offset, std::string_view bytes) {
  const int error = write_fully(data_.get(), bytes, offset);
  return error == 0 ? Status() : data_error("write", error);
}

Status FileDisk::zero(uint64_t offset, uint64_t length) {
  if (length == 0 || ::fallocate(data_.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, static_cast<off_t>(offset),
                                 static_cast<off_t>(length)) == 0)
    return {};
  if (errno != EOPNOTSUPP) return data_error("punch a hole in", errno);
  const std::string zeros(64 << 10, '\0');
  for (uint64_t done = 0; done < length; done += zeros.size())
    TRY(write(offset + done, std::string_view(zeros).substr(0, std::min<uint64_t>(zeros.size(), length - done))));
  return {};
}

Status FileDisk::sync() { return ::fdatasync(data_.get()) == 0 ? Status() : data_error("sync", errno); }

Status FileDisk::grow(uint64_t size) {
  const uint64_t present = TRY(data_size());
  if (present < size && ::ftruncate(data_.get(), static_cast<off_t>(size)) != 0) return data_error("grow", errno);
  return ::fsync(data_.get()) == 0 ? Status() : data_error("sync", errno);
}

Status FileDisk::save_stamps(size_t first, std::span<const Era> stamps) {
  std::vector<Era> stored(stamps.size());
  std::ranges::transform(stamps, stored.begin(), [](Era era) { return htole64(era); });
  int error = write_fully(stamps_.get(), {reinterpret_cast<const char*>(stored.data()), stored.size() * sizeof(Era)},
                          first * sizeof(Era));
  if (error == 0 && ::fdatasync(stamps_.get()) != 0) error = errno;
  return error == 0 ? Status() : errno_error("write " + directory_ + "/stamps", error);
}

// This fails once the directory has been deleted, which the writes to the open data.img would not show.
Status FileDisk::save_state(const CopyState& state) {
  struct stat file {};
  if (::fstat(data_.get(), &file) == 0 && file.st_nlink == 0) return data_error("write", ENOENT);
  return os::write_file_atomic(directory_ + "/state.json", json::dump(state_to_json(state)), 0600);
}

Status FileDisk::recover() {
  struct statvfs disk {};
  if (::fstatvfs(data_.get(), &disk) != 0) return data_error("stat", errno);
  if (uint64_t{disk.f_bfree} * disk.f_frsize < kFreeBytesToRecover) return data_error("write", ENOSPC);
  TRY(sync());
  // After a failed writeback, Linux keeps the pages as if they were on the disk.
  (void)::posix_fadvise(data_.get(), 0, 0, POSIX_FADV_DONTNEED);
  return {};
}

}  // namespace skerry::replication
