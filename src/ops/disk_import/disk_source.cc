#include "ops/disk_import/disk_source.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include "lib/base/user_text.h"
#include "lib/os/files.h"
#include "node/vm/disk_transfer.h"
#include "ops/disk_import/convert.h"
#include "ops/disk_import/qcow2_check.h"

namespace skerry::disk_import {
namespace {

constexpr uint64_t kDiskSectorSize = 512;
constexpr size_t kZeroBlock = 4096, kTailSize = 512, kReadSize = vm::transfer::kLargestExtent;
// QEMU locks this byte of an image that it has open for writing.
constexpr off_t kQemuWriterLock = 101;

bool is_all_zero(std::string_view bytes) {
  return bytes[0] == 0 && std::memcmp(bytes.data(), bytes.data() + 1, bytes.size() - 1) == 0;
}

Status take_nonzero_blocks(uint64_t offset, std::string_view bytes, const DiskSource::TakeExtent& take) {
  size_t start = 0;
  for (size_t at = 0; at < bytes.size(); at += kZeroBlock) {
    if (!is_all_zero(bytes.substr(at, kZeroBlock))) continue;
    if (at > start) TRY(take(offset + start, bytes.substr(start, at - start)));
    start = std::min(at + kZeroBlock, bytes.size());
  }
  return take(offset + start, bytes.substr(start));
}

Result<os::Fd> create_scratch_file(const std::string& directory) {
  std::string path = directory + "/skerry-import-XXXXXX";
  os::Fd file(::mkostemp(path.data(), O_CLOEXEC));
  if (!file)
    return errno_error("create a temporary file in " + directory + " (set TMPDIR to use another directory)", errno);
  ::unlink(path.c_str());
  return file;
}

// qemu-img ignores the parent of such a disk, and would convert the changes alone.
bool is_differencing_vhd(std::string_view header) {
  return header.starts_with("conectix") && header.size() >= 64 &&
         header.substr(60, 4) == std::string_view("\0\0\0\4", 4);
}

}  // namespace

Result<DiskSource> DiskSource::open(const std::string& path, const std::string& scratch_directory, Progress& progress) {
  DiskSource source;
  source.path_ = path;
  Status prepared = source.prepare(scratch_directory, progress);
  if (prepared) return source;
  if (prepared.error().message.find(std::strerror(ENOSPC)) != std::string::npos)
    prepared.error().message += ". Set TMPDIR to a directory with more space than " + scratch_directory;
  return in_file(path, prepared.error());
}

Status DiskSource::prepare(const std::string& scratch_directory, Progress& progress) {
  TRY(open_file());
  std::error_code ignored;
  std::string name = std::filesystem::absolute(path_, ignored);
  compression_ = compression_of(header_);
  if (compression_ != Compression::kNone) TRY(measure_compressed(progress));
  if (compression_ != Compression::kNone &&
      (header_.starts_with("QFI") || !vm::foreign_disk_format(header_, tail_).empty())) {
    Result<os::Fd> scratch = create_scratch_file(scratch_directory);
    if (!scratch) return scratch.error();
    name = path_for_qemu_img(scratch->get());
    TRY(unpack(std::move(*scratch), progress));
  }
  if (const std::string format(vm::foreign_disk_format(header_, tail_)); !format.empty()) {
    if (is_differencing_vhd(header_))
      return Error(Reason::kInvalid, "it is a differencing VHD. Merge it into its parent first");
    Result<os::Fd> scratch = create_scratch_file(scratch_directory);
    if (!scratch) return scratch.error();
    TRY(convert_to_qcow2(name, format, scratch->get(), progress));
    TRY(use_file(std::move(*scratch)));
  }
  image_ = TRY(vm::identify_disk(header_, tail_, size_));
  // Any file passes for a raw disk, including an .ovf or .vmx file and a download that was cut short.
  if (image_.format != vm::DiskFormat::kQcow2 && size_ % kDiskSectorSize != 0)
    return Error(Reason::kInvalid,
                 "it is truncated or not a disk image, because its size is not a multiple of 512 bytes. If it is a "
                 "complete raw disk, pad it with truncate -s %512");
  if (image_.format != vm::DiskFormat::kQcow2) return {};
  return check_qcow2_is_complete([this](uint64_t offset, size_t size) { return read_at(offset, size); }, size_);
}

Status DiskSource::open_file() {
  struct stat status {};
  if (::stat(path_.c_str(), &status) != 0) return errno_error("cannot open it", errno);
  const bool is_device = S_ISBLK(status.st_mode);
  if (!is_device && !S_ISREG(status.st_mode)) return Error(Reason::kInvalid, "it is not a file or a block device");
  os::Fd file(::open(path_.c_str(), O_RDONLY | O_CLOEXEC | (is_device ? O_EXCL : 0)));
  if (!file && errno == EBUSY) return Error(Reason::kConflict, "the device is in use. Unmount its file systems first");
  if (!file) return errno_error("cannot open it", errno);
  struct flock lock {};
  lock.l_type = F_WRLCK;
  lock.l_start = kQemuWriterLock;
  lock.l_len = 1;
  if (::fcntl(file.get(), F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK && lock.l_start > 0)
    return Error(Reason::kConflict, "QEMU has it open for writing. Shut down its machine first");
  return use_file(std::move(file));
}

Status DiskSource::use_file(os::Fd file) {
  if (file_) TRY(check_unchanged(size_));  // The new file was made from it.
  file_ = std::move(file);
  compression_ = Compression::kNone;
  const off_t end = ::lseek(file_.get(), 0, SEEK_END);
  if (end < 0 || ::fstat(file_.get(), &opened_) != 0) return errno_error("cannot find its size", errno);
  size_ = end;
  header_ = TRY(read_at(0, std::min<uint64_t>(size_, vm::kDiskHeaderSize)));
  const size_t tail_size = std::min<uint64_t>(size_, kTailSize);
  tail_ = TRY(read_at(size_ - tail_size, tail_size));
  return {};
}

// Stops after the header if that shows that the disk is not raw: it is then unpacked or refused.
Status DiskSource::measure_compressed(Progress& progress) {
  const archive::Source source = TRY(decompress_file(file_.get(), compression_));
  archive::Portions contents(source);
  header_ = TRY(contents.take(vm::kDiskHeaderSize));
  tail_.clear();
  const uint64_t compressed_size = std::exchange(size_, header_.size());
  const auto image = vm::identify_disk(header_, tail_, size_);
  if (!image || image->format == vm::DiskFormat::kQcow2) return {};
  progress.begin("Checking", compressed_size);
  size_ = 0;
  for (std::string piece = header_; !piece.empty();) {
    size_ += piece.size();
    tail_ += piece.substr(piece.size() - std::min(piece.size(), kTailSize));
    tail_.erase(0, tail_.size() - std::min(tail_.size(), kTailSize));
    TRY(progress.advance(::lseek(file_.get(), 0, SEEK_CUR)));
    piece = TRY(contents.take(kReadSize));
  }
  progress.finish();
  return {};
}

Status DiskSource::unpack(os::Fd scratch, Progress& progress) {
  progress.begin("Unpacking", ::lseek(file_.get(), 0, SEEK_END));
  const TakeExtent write = [&](uint64_t offset, std::string_view bytes) -> Status {
    if (::lseek(scratch.get(), static_cast<off_t>(offset), SEEK_SET) < 0) return errno_error("unpack", errno);
    TRY(os::write_all(scratch.get(), bytes));
    return progress.advance(::lseek(file_.get(), 0, SEEK_CUR));
  };
  const uint64_t size = TRY(read_compressed(write));
  if (::ftruncate(scratch.get(), static_cast<off_t>(size)) != 0) return errno_error("unpack", errno);
  progress.finish();
  return use_file(std::move(scratch));
}

Status DiskSource::read_extents(const TakeExtent& take) const {
  uint64_t size = size_;
  if (compression_ == Compression::kNone) TRY(read_plain(take));
  else size = TRY(read_compressed(take));
  return check_unchanged(size);
}

Status DiskSource::check_unchanged(uint64_t size_read) const {
  struct stat now {};
  if (::fstat(file_.get(), &now) != 0) return errno_error(path_, errno);
  if (size_read != size_ || now.st_size != opened_.st_size || now.st_mtim.tv_sec != opened_.st_mtim.tv_sec ||
      now.st_mtim.tv_nsec != opened_.st_mtim.tv_nsec)
    return Error(Reason::kConflict, path_ + " changed while it was read. Stop the program that writes to it");
  return {};
}

Result<uint64_t> DiskSource::read_compressed(const TakeExtent& take) const {
  const archive::Source source = TRY(decompress_file(file_.get(), compression_));
  archive::Portions contents(source);
  for (uint64_t offset = 0;;) {
    const std::string piece = TRY(contents.take(kReadSize));
    if (piece.empty()) return offset;
    TRY(take_nonzero_blocks(offset, piece, take));
    offset += piece.size();
  }
}

Status DiskSource::read_plain(const TakeExtent& take) const {
  for (uint64_t offset = 0; offset < size_;) {
    // Block devices and some file systems cannot report holes.
    const off_t data = ::lseek(file_.get(), static_cast<off_t>(offset), SEEK_DATA);
    if (data < 0 && errno == ENXIO) break;
    if (data >= 0) offset = std::min<uint64_t>(data, size_);
    const std::string piece = TRY(in_file(path_, read_at(offset, std::min<uint64_t>(kReadSize, size_ - offset))));
    TRY(take_nonzero_blocks(offset, piece, take));
    offset += piece.size();
  }
  return {};
}

Result<std::string> DiskSource::read_at(uint64_t offset, size_t size) const {
  std::string bytes(size, '\0');
  for (size_t have = 0; have < size;) {
    const ssize_t got =
        TEMP_FAILURE_RETRY(::pread(file_.get(), bytes.data() + have, size - have, static_cast<off_t>(offset + have)));
    if (got < 0) {
      const int number = errno;
      return errno_error("cannot read at offset " + std::to_string(offset + have), number);
    }
    if (got == 0) return Error(Reason::kConflict, "it became shorter while it was read");
    have += got;
  }
  return bytes;
}

}  // namespace skerry::disk_import
