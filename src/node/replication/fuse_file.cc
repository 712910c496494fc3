#include "node/replication/fuse_file.h"

#include <fcntl.h>
#include <linux/fuse.h>
#include <sys/stat.h>
#include <sys/uio.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace skerry::replication {
namespace {

// The version of Linux 4.20, which added max_pages.
constexpr uint32_t kFuseMinorVersion = 28;

// Older kernels send shorter structures.
template <class T>
T fuse_argument(std::string_view body) {
  T value{};
  std::memcpy(&value, body.data(), std::min(body.size(), sizeof value));
  return value;
}

template <class T>
std::string_view fuse_bytes(const T& value) {
  return {reinterpret_cast<const char*>(&value), sizeof value};
}

}  // namespace

FuseFile::FuseFile(os::Fd device, Replica& replica)
    : device_(std::move(device)), replica_(replica), request_(kLargestPayload + 4096) {}

int FuseFile::fd_to_poll() const {
  const Primary* primary = replica_.primary();
  return primary != nullptr && primary->accepts_writes() ? device_.get() : -1;
}

bool FuseFile::serve() {
  if (replica_.primary() == nullptr) return true;
  const ssize_t size = ::read(device_.get(), request_.data(), request_.size());
  if (size < 0) return errno == EAGAIN || errno == EINTR || errno == ENOENT;
  std::string_view request(request_.data(), static_cast<size_t>(size));
  if (request.size() < sizeof(fuse_in_header)) return false;
  handle(fuse_argument<fuse_in_header>(request), request.substr(sizeof(fuse_in_header)));
  return true;
}

void FuseFile::handle(const fuse_in_header& header, std::string_view body) {
  const uint64_t request = header.unique;
  switch (header.opcode) {
    case FUSE_READ:
      return read(request, body);
    case FUSE_WRITE:
      return write(request, body);
    case FUSE_FSYNC:
      flushes_.emplace_back(replica_.primary()->flush(), request);
      return;
    case FUSE_FALLOCATE:
      return zero(request, body);
    case FUSE_INIT:
      return initialize(request, body);
    case FUSE_GETATTR:
      return answer_attributes(request);
    case FUSE_SETATTR: {
      const auto change = fuse_argument<fuse_setattr_in>(body);
      const bool resizes = (change.valid & FATTR_SIZE) != 0 && change.size != replica_.size();
      return resizes ? answer(request, EPERM) : answer_attributes(request);
    }
    case FUSE_OPEN: {
      fuse_open_out opened{};
      opened.open_flags = FOPEN_DIRECT_IO;
      return answer(request, 0, fuse_bytes(opened));
    }
    case FUSE_STATFS: {
      fuse_statfs_out empty{};
      empty.st.bsize = empty.st.frsize = kBlockBytes;  // The loop driver takes its discard granularity from this.
      return answer(request, 0, fuse_bytes(empty));
    }
    case FUSE_RELEASE:
      return answer(request, 0);
    case FUSE_INTERRUPT:
    case FUSE_FORGET:
    case FUSE_BATCH_FORGET:
      return;
    default:
      return answer(request, ENOSYS);
  }
}

void FuseFile::initialize(uint64_t request, std::string_view body) {
  const auto offer = fuse_argument<fuse_init_in>(body);
  fuse_init_out choice{};
  choice.major = FUSE_KERNEL_VERSION;
  choice.minor = kFuseMinorVersion;
  choice.flags = offer.flags & (FUSE_BIG_WRITES | FUSE_MAX_PAGES | FUSE_ASYNC_DIO);
  choice.max_write = kLargestPayload;
  choice.max_pages = kLargestPayload / 4096;
  choice.max_background = choice.congestion_threshold = 128;
  answer(request, 0, fuse_bytes(choice));
}

void FuseFile::answer_attributes(uint64_t request) {
  fuse_attr_out out{};
  // Whoever lists the loop devices asks for the attributes of their files, and must not wait for a volume that is busy.
  out.attr_valid = uint64_t{10} * 365 * 24 * 3600;
  out.attr.ino = FUSE_ROOT_ID;
  out.attr.size = replica_.size();
  out.attr.mode = S_IFREG | 0600;
  out.attr.nlink = 1;
  out.attr.blksize = kBlockBytes;
  answer(request, 0, fuse_bytes(out));
}

// After an error of the disk, these leave the request open. It fails once the pods have been killed.
void FuseFile::read(uint64_t request, std::string_view body) {
  const auto range = fuse_argument<fuse_read_in>(body);
  if (range.offset >= replica_.size()) return answer(request, 0);
  const auto length = static_cast<size_t>(std::min<uint64_t>(range.size, replica_.size() - range.offset));
  std::string data;
  const Primary::Read outcome = replica_.primary()->read(range.offset, length, data);
  if (outcome == Primary::Read::kDone) answer(request, 0, data);
  else if (outcome == Primary::Read::kDamaged) answer(request, EIO);
  else reads_.emplace_back(request, body);
}

void FuseFile::write(uint64_t request, std::string_view body) {
  const auto range = fuse_argument<fuse_write_in>(body);
  if (body.size() != sizeof range + range.size || range.size > kLargestPayload) return answer(request, EINVAL);
  if (!replica_.copy()->contains(range.offset, range.size)) return answer(request, ENOSPC);
  const fuse_write_out written{range.size, 0};
  if (replica_.primary()->write(range.offset, body.substr(sizeof range))) answer(request, 0, fuse_bytes(written));
}

void FuseFile::zero(uint64_t request, std::string_view body) {
  const auto range = fuse_argument<fuse_fallocate_in>(body);
  if ((range.mode & (FALLOC_FL_PUNCH_HOLE | FALLOC_FL_ZERO_RANGE)) == 0) return answer(request, EOPNOTSUPP);
  if (!replica_.copy()->contains(range.offset, range.length)) return answer(request, EINVAL);
  if (replica_.primary()->zero(range.offset, range.length)) answer(request, 0);
}

void FuseFile::answer_waiting() {
  for (const auto& [request, body] : std::exchange(reads_, {}))
    if (replica_.primary() != nullptr) read(request, body);
  Primary* primary = replica_.primary();
  while (primary != nullptr && !flushes_.empty() && flushes_.front().first <= primary->flushed()) {
    answer(flushes_.front().second, 0);
    flushes_.pop_front();
  }
}

void FuseFile::answer(uint64_t request, int error, std::string_view body) {
  fuse_out_header header{static_cast<uint32_t>(sizeof header + body.size()), -error, request};
  const iovec parts[] = {{&header, sizeof header}, {const_cast<char*>(body.data()), body.size()}};
  // It fails only if the request or the mount is gone.
  [[maybe_unused]] const ssize_t written = ::writev(device_.get(), parts, 2);
}

}  // namespace skerry::replication
