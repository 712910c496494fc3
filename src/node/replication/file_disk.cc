#include "node/replication/file_disk.h"

#include <endian.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "lib/base/random.h"
#include "lib/base/strings.h"
#include "lib/crypto/sha256.h"
#include "node/replication/identity.h"
#include "node/replication/local_copy.h"
#include "node/replication/set_aside.h"

namespace skerry::replication {
namespace {

constexpr int kCopyFormat = 1;
// With less, a copy that has failed for lack of space would only fail again.
constexpr uint64_t kFreeBytesToRecover = 16 << 20;

// All copies of a volume grow together, so without a reserve one volume could fill the disks of all servers at once.
constexpr uint64_t kLargestReserve = 1 << 30, kReserveDivisor = 16, kSpaceCheckBytes = 1 << 20;

uint64_t usable_space(int fd, bool with_reserve) {
  struct statvfs disk {};
  if (::fstatvfs(fd, &disk) != 0 || disk.f_blocks == 0) return UINT64_MAX;
  const uint64_t free = uint64_t{disk.f_bfree} * disk.f_frsize;
  if (with_reserve) return free;
  return free - std::min({free, kLargestReserve, uint64_t{disk.f_blocks} * disk.f_frsize / kReserveDivisor});
}

Error no_space_error() { return internal_error("No space left for it on the node's disk"); }

bool has_data_in(int fd, uint64_t offset, uint64_t length) {
  const off_t data = ::lseek(fd, static_cast<off_t>(offset), SEEK_DATA);
  return data < 0 ? errno != ENXIO : static_cast<uint64_t>(data) < offset + length;
}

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

int write_and_sync(int fd, std::string_view bytes, uint64_t offset) {
  const int error = write_fully(fd, bytes, offset);
  return error == 0 && ::fdatasync(fd) != 0 ? errno : error;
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
                {"size", state.size},
                {"checkpoints", base64_encode(state.checkpoints.encode())},
                {"history", base64_encode(state.history.encode())},
                {"historyShared", state.is_history_shared},
                {"checksumEra", state.checksum_era},
                {"inSyncVersion", state.in_sync_version},
                {"flushesChecksums", state.flushes_checksums},
                {"hadAllChecksums", state.had_all_checksums},
                {"unprovenBlocks", state.has_unproven_blocks},
                {"partial", state.is_partial},
                {"scrubOffset", state.scrub.offset},
                {"scrubbedAt", state.scrub.completed_at},
                {"repairedBlocks", state.scrub.repaired_blocks},
                {"damagedBlocks", state.scrub.damaged_blocks},
                {"scrubRequest", state.scrub.request}};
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
  state.checkpoints =
      TRY(CheckpointLog::decode(base64_decode(json::str(value, "checkpoints")).value_or(""), state.checkpoint));
  state.history = TRY(History::decode(base64_decode(json::str(value, "history")).value_or("")));
  state.is_history_shared = json::boolean(value, "historyShared");
  state.checksum_era = number("checksumEra");
  state.in_sync_version = json::integer(value, "inSyncVersion");
  state.flushes_checksums = json::boolean(value, "flushesChecksums");
  state.had_all_checksums = json::boolean(value, "hadAllChecksums");
  state.has_unproven_blocks = json::boolean(value, "unprovenBlocks");
  state.is_partial = json::boolean(value, "partial");
  state.scrub = {number("scrubOffset"), json::integer(value, "scrubbedAt"), number("repairedBlocks"),
                 number("damagedBlocks"), json::str(value, "scrubRequest")};
  if (state.size > api::replication::kLargestVolume || state.size % kBlockBytes != 0) return damaged_copy("wrong size");
  return state;
}

// Whether the name leads to the open file, and that has at least this size. An I/O error proves nothing.
bool FileDisk::is_file_in_place(File name, int fd, uint64_t size) const {
  const Result<CopyDirectory::FileStatus> named = directory_.stat(name);
  if (!named) return !named.error().is(Reason::kNotFound);
  struct stat own {};
  return ::fstat(fd, &own) != 0 || (named->device == own.st_dev && named->inode == own.st_ino && named->size >= size);
}

Status FileDisk::open_file(os::Fd& fd, File name) const {
  Result<os::Fd> opened = directory_.open(name);
  if (!opened) return opened.error();
  os::Fd& file = *opened;
  // An earlier run may have left writes in the page cache.
  if (::fdatasync(file.get()) != 0) return errno_error("open " + directory_.path_of(name), errno);
  // If its last sync failed, the cache has pages that the disk lacks, and comparing them would hide the loss.
  (void)::posix_fadvise(file.get(), 0, 0, POSIX_FADV_DONTNEED);
  fd = std::move(file);
  return {};
}

Result<FileDisk::Opened> FileDisk::open(const std::string& directory) {
  Opened opened{std::unique_ptr<FileDisk>(new FileDisk(directory)), {}, ""};
  FileDisk& disk = *opened.disk;
  TRY(disk.open_file(disk.data_, File::kData));
  TRY(disk.open_file(disk.stamps_, File::kStamps));
  TRY(disk.open_file(disk.checksums_, File::kChecksums));
  TRY(disk.open_file(disk.step_, File::kStep));
  // The file system on top does its own read-ahead.
  (void)::posix_fadvise(disk.data_.get(), 0, 0, POSIX_FADV_RANDOM);

  Result<std::string> key = disk.directory_.read(File::kKey);
  Result<StoredCopy> stored = !key                                 ? key.error()
                              : key->size() == Identity::kKeyBytes ? disk.load()
                                                                   : damaged_copy("wrong key");
  // An I/O error may pass, so it is no reason to give up the copy's identity.
  if (!stored && !stored.error().is(Reason::kNotFound) && !stored.error().is(Reason::kInvalid)) return stored.error();
  if (!stored) {
    TRY(disk.directory_.remove(File::kKey));
    TRY(disk.directory_.sync());
    stored = TRY(disk.start_over());
    key = SystemRandom().bytes(Identity::kKeyBytes);
    TRY(disk.directory_.replace(File::kKey, *key));
  }
  opened.stored = std::move(*stored);
  opened.key = disk.key_ = std::move(*key);
  return opened;
}

Result<uint64_t> FileDisk::data_size() const {
  struct stat file {};
  if (::fstat(data_.get(), &file) != 0) return data_error("stat", errno);
  return static_cast<uint64_t>(file.st_size);
}

Result<StoredCopy> FileDisk::load() const {
  const std::string text = TRY(directory_.read(File::kState));
  StoredCopy stored;
  stored.state = TRY(state_from_json(json::parse_json(text).value_or(Json())));
  const std::string steps = TRY(directory_.read(File::kStep));
  const std::string digest = crypt::sha256(text);
  for (size_t at = 0; at < steps.size(); at += kBlockBytes)
    if (const std::string_view block = std::string_view(steps).substr(at); block.starts_with(digest))
      stored.state.history.apply_step(block.substr(digest.size()));
  const uint64_t size = TRY(data_size());
  const std::string stamps = TRY(directory_.read(File::kStamps));
  stored.stamps.resize(extents_in(stored.state.size));
  if (size < stored.state.size || stamps.size() < stored.stamps.size() * sizeof(Era))
    return damaged_copy("a file is too short");
  for (size_t i = 0; i < stored.stamps.size(); ++i) {
    std::memcpy(&stored.stamps[i], stamps.data() + i * sizeof(Era), sizeof(Era));
    stored.stamps[i] = le64toh(stored.stamps[i]);
    // A damaged stamp would hide an extent from new copies, or begin an era that the others refuse.
    if (term_of_era(stored.stamps[i]) > stored.state.term) stored.stamps[i] = std::max<Era>(stored.state.checkpoint, 1);
    if (stored.stamps[i] == 0 && has_data_in(data_.get(), i * kExtentBytes, kExtentBytes)) stored.stamps[i] = 1;
  }
  return stored;
}

Result<StoredCopy> FileDisk::start_over() {
  const uint64_t size = TRY(data_size());
  StoredCopy stored;
  stored.state.size =
      std::min<uint64_t>((size + kBlockBytes - 1) / kBlockBytes * kBlockBytes, api::replication::kLargestVolume);
  stored.stamps.assign(extents_in(stored.state.size), 1);  // Any of it may differ from the other copies.
  if (::ftruncate(checksums_.get(), 0) != 0)
    return errno_error("truncate " + directory_.path_of(File::kChecksums), errno);
  TRY(sync_checksums());
  TRY(grow(stored.state.size));
  TRY(save_stamps(0, stored.stamps));
  TRY(save_state(stored.state));
  return stored;
}

Error FileDisk::data_error(const char* operation, int error) const {
  return errno_error(std::string(operation) + " " + directory_.path_of(File::kData), error);
}

Status FileDisk::read(uint64_t offset, std::span<char> out) {
  while (!out.empty()) {
    const ssize_t count = ::pread(data_.get(), out.data(), out.size(), static_cast<off_t>(offset));
    if (count < 0 && errno == EINTR) continue;
    if (count < 0 && errno == EIO) return damaged_copy(data_error("read", EIO).message);
    if (count <= 0) return data_error("read", count == 0 ? ENODATA : errno);
    out = out.subspan(static_cast<size_t>(count));
    offset += static_cast<uint64_t>(count);
  }
  return {};
}

// Within the reserve, only blocks that exist already may be written.
Status FileDisk::check_space(uint64_t offset, uint64_t length) {
  if (bytes_until_space_check_ < length)
    bytes_until_space_check_ = std::min(usable_space(data_.get(), uses_reserve_), kSpaceCheckBytes);
  if (bytes_until_space_check_ >= length) {
    bytes_until_space_check_ -= length;
    return {};
  }
  return has_data_in(data_.get(), offset, 1) && has_data_in(data_.get(), offset + length - 1, 1) ? Status()
                                                                                                 : no_space_error();
}

Status FileDisk::write(uint64_t offset, std::string_view bytes) {
  if (!uses_reserve_) TRY(check_space(offset, bytes.size()));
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

Status FileDisk::read_checksums(uint64_t first_block, std::span<uint32_t> out) {
  std::ranges::fill(out, 0);  // The file ends after the last one that was written.
  // A read also ends early before an unreadable page.
  std::span<std::byte> rest = std::as_writable_bytes(out);
  for (auto offset = static_cast<off_t>(first_block * sizeof(uint32_t)); !rest.empty();) {
    const ssize_t got = ::pread(checksums_.get(), rest.data(), rest.size(), offset);
    if (got < 0) return errno_error("read " + directory_.path_of(File::kChecksums), errno);
    if (got == 0) break;
    rest = rest.subspan(static_cast<size_t>(got));
    offset += got;
  }
  for (uint32_t& checksum : out) checksum = le32toh(checksum);
  return {};
}

Status FileDisk::write_checksums(uint64_t first_block, std::span<const uint32_t> checksums) {
  std::vector<uint32_t> stored(checksums.size());
  std::ranges::transform(checksums, stored.begin(), [](uint32_t checksum) { return htole32(checksum); });
  const int error =
      write_fully(checksums_.get(), {reinterpret_cast<const char*>(stored.data()), checksums.size_bytes()},
                  first_block * sizeof(uint32_t));
  return error == 0 ? Status() : errno_error("write " + directory_.path_of(File::kChecksums), error);
}

Status FileDisk::sync_checksums() {
  return ::fdatasync(checksums_.get()) == 0 ? Status()
                                            : errno_error("sync " + directory_.path_of(File::kChecksums), errno);
}

void FileDisk::evict(uint64_t offset, uint64_t length) {
  (void)::posix_fadvise(data_.get(), static_cast<off_t>(offset), static_cast<off_t>(length), POSIX_FADV_DONTNEED);
}

Status FileDisk::keep_block(uint64_t offset, std::string_view block) {
  const std::string path = replaced_blocks_directory(directory_.path());
  for (int number = 1;; ++number) {
    const Result<os::Fd> file = directory_.open_replaced_blocks(number);
    if (!file) return file.error();
    std::string earlier(block.size(), '\0');
    if (::pread(file->get(), earlier.data(), earlier.size(), static_cast<off_t>(offset)) < 0)
      return errno_error("read " + path, errno);
    if (earlier != block && !is_all_zeros(earlier)) continue;
    const int error = write_fully(file->get(), block, offset);
    return error == 0 ? Status() : errno_error("write " + path, error);
  }
}

Status FileDisk::grow(uint64_t size) {
  const uint64_t present = TRY(data_size());
  if (present < size && ::ftruncate(data_.get(), static_cast<off_t>(size)) != 0) return data_error("grow", errno);
  return ::fsync(data_.get()) == 0 ? Status() : data_error("sync", errno);
}

Status FileDisk::save_stamps(size_t first, std::span<const Era> stamps) {
  std::vector<Era> stored(stamps.size());
  std::ranges::transform(stamps, stored.begin(), [](Era era) { return htole64(era); });
  const int error = write_and_sync(
      stamps_.get(), {reinterpret_cast<const char*>(stored.data()), stored.size() * sizeof(Era)}, first * sizeof(Era));
  return error == 0 ? Status() : errno_error("write " + directory_.path_of(File::kStamps), error);
}

// This fails once the directory has been deleted, which the writes to the open data.img would not show.
Status FileDisk::save_state(const CopyState& state) {
  if (is_image_deleted()) return data_error("write", ENOENT);
  state_digest_.clear();
  const std::string text = json::dump(state_to_json(state));
  TRY(directory_.replace(File::kState, text));
  state_digest_ = crypt::sha256(text);
  return {};
}

Status FileDisk::save_step(const CopyState& state) {
  if (state_digest_.empty() || is_image_deleted()) return save_state(state);
  const int error = write_and_sync(step_.get(), state_digest_ + state.history.encode_step(), step_offset_);
  if (error == 0) step_offset_ ^= kBlockBytes;
  return error == 0 ? Status() : errno_error("write " + directory_.path_of(File::kStep), error);
}

Status FileDisk::recover() {
  if (usable_space(data_.get(), uses_reserve_) < kFreeBytesToRecover) return no_space_error();
  TRY(sync());
  TRY(sync_checksums());
  // After a failed writeback, Linux keeps the pages as if they were on the disk.
  for (const int fd : {data_.get(), checksums_.get()}) (void)::posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
  return {};
}

bool FileDisk::has_its_image(uint64_t size) const { return is_file_in_place(File::kData, data_.get(), size); }

bool FileDisk::is_image_deleted() const {
  struct stat file {};
  return ::fstat(data_.get(), &file) == 0 && file.st_nlink == 0;
}

// Writes them back from the open file. Those that an error leaves out count as unknown.
Status FileDisk::restore_checksums() {
  TRY(directory_.remove(File::kChecksums));
  os::Fd other;
  TRY(open_file(other, File::kChecksums));
  std::swap(other, checksums_);
  std::string buffer(kChunkBytes, '\0');
  for (uint64_t offset = 0;; offset += buffer.size()) {
    const ssize_t count = ::pread(other.get(), buffer.data(), buffer.size(), static_cast<off_t>(offset));
    if (count <= 0) return sync_checksums();
    const std::string_view part(buffer.data(), static_cast<size_t>(count));
    if (const int error = is_all_zeros(part) ? 0 : write_fully(checksums_.get(), part, offset))
      return errno_error("write " + directory_.path_of(File::kChecksums), error);
  }
}

Status FileDisk::restore_metadata(uint64_t size, const std::function<StoredCopy()>& stored) {
  if (!is_file_in_place(File::kChecksums, checksums_.get(), 0)) TRY(restore_checksums());
  if (is_file_in_place(File::kStamps, stamps_.get(), uint64_t{extents_in(size)} * sizeof(Era)) &&
      is_file_in_place(File::kStep, step_.get(), 0) &&
      directory_.stat(File::kState).value_or(CopyDirectory::FileStatus()).size > 0 &&
      directory_.read(File::kKey).value_or("") == key_)
    return {};
  const StoredCopy copy = stored();
  TRY(open_file(stamps_, File::kStamps));
  TRY(save_stamps(0, copy.stamps));
  TRY(open_file(step_, File::kStep));
  TRY(save_state(copy.state));
  return directory_.replace(File::kKey, key_);
}

Status FileDisk::restore_image(const StoredCopy& stored) {
  struct stat own {};
  if (::fstat(data_.get(), &own) != 0 || directory_.stat(File::kData)) return data_error("restore", EEXIST);
  if (usable_space(data_.get(), uses_reserve_) / 512 < static_cast<uint64_t>(own.st_blocks)) return no_space_error();
  Result<os::Fd> draft = directory_.create_draft();
  if (!draft) return draft.error();
  os::Fd& file = *draft;
  const auto fill = [&]() -> Status {
    std::string chunk;
    for (uint64_t offset = 0; offset < stored.state.size; offset += kChunkBytes) {
      if (stored.stamps[offset / kExtentBytes] == 0) continue;
      chunk.resize(std::min(kChunkBytes, stored.state.size - offset));
      TRY(read(offset, chunk));
      if (const int error = is_all_zeros(chunk) ? 0 : write_fully(file.get(), chunk, offset))
        return data_error("restore", error);
    }
    const bool is_done =
        ::ftruncate(file.get(), static_cast<off_t>(stored.state.size)) == 0 && ::fsync(file.get()) == 0;
    return is_done ? directory_.link_draft_as_image() : data_error("restore", errno);
  };
  Status filled = fill();
  TRY(directory_.remove(File::kDraft));
  TRY(std::move(filled));
  data_ = std::move(file);
  TRY(save_state(stored.state));
  return restore_metadata(stored.state.size, [&] { return stored; });
}

Status FileDisk::remove_key() const {
  if (directory_.read(File::kKey).value_or("") != key_) return {};
  TRY(directory_.remove(File::kKey));
  return directory_.sync();
}

}  // namespace skerry::replication
