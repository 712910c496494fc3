#include "store/raft/log_files.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cinttypes>
#include <cstdio>

#include "lib/base/random.h"
#include "lib/os/files.h"
#include "store/raft/frames.h"
#include "store/raft/packing.h"

namespace skerry::raft {
namespace {

constexpr uint64_t kSmallestSegment = 128 << 10;  // they double from here: most clusters write little
// A sync of the log waits for all that the disk has been given before it, so the next file is synced in parts.
constexpr uint64_t kZerosPerSync = 512 << 10;

std::string segment_name(uint32_t number, uint64_t salt) {
  char name[32];
  std::snprintf(name, sizeof name, "%08" PRIx32 "-%016" PRIx64 ".log", number, salt);
  return name;
}

bool parse_segment_name(const std::string& name, uint32_t& number, uint64_t& salt) {
  if (name.size() != segment_name(0, 0).size()) return false;
  number = static_cast<uint32_t>(std::strtoul(name.c_str(), nullptr, 16));
  salt = std::strtoull(name.c_str() + 9, nullptr, 16);
  return name == segment_name(number, salt);
}

Status write_at(int fd, std::string_view bytes, uint64_t offset, const std::string& path) {
  while (!bytes.empty()) {
    const ssize_t done = ::pwrite(fd, bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (done < 0 && errno == EINTR) continue;
    if (done <= 0) return errno_error("write " + path, done < 0 ? errno : ENOSPC);
    bytes.remove_prefix(static_cast<size_t>(done));
    offset += static_cast<uint64_t>(done);
  }
  return {};
}

Status sync_data(int fd, const std::string& path) {
  if (::fdatasync(fd) != 0) return errno_error("sync " + path, errno);
  return {};
}

}  // namespace

Status LogFiles::create(const std::string& dir, const LogHead& head) {
  if (const auto there = LogFiles(dir, 0).load(); there || !there.error().is(Reason::kNotFound))
    return Error(Reason::kAlreadyExists, dir + " already contains a Raft member's data");
  TRY(os::make_dirs(dir, 0700));
  const uint64_t salt = SystemRandom().next() | 1;
  LogBatch batch;
  batch.head = head;
  std::vector<LogPlace> none;
  TRY(os::write_file_atomic(dir + "/" + segment_name(1, salt), encode_frame(batch, {1, salt, 0}, 0, none), 0600));
  return os::sync_directory(dir + "/..");
}

Result<Log> LogFiles::load() {
  const Error none(Reason::kNotFound, dir_ + " is not a Raft data directory");
  if (!os::is_directory(dir_)) return none;
  Log entries;
  bool continued = false;
  for (const std::string& name : TRY(os::list_directory(dir_))) {
    auto segment = std::make_shared<Segment>();
    if (!parse_segment_name(name, segment->number, segment->salt)) continue;
    segment->path = dir_ + "/" + name;
    const std::string file = TRY(os::read_file(segment->path, size_t{1} << 30));
    const auto replayed = replay_frames(file, segment->number, segment->salt, entries);
    if (!replayed) return internal_error(segment->path + ": " + replayed.error().message);
    if (replayed->bytes == 0) {
      leftovers_.push_back(segment->path);
      continue;
    }
    // A write that seemed to fail may lie behind what the next file knows of.
    if (!segments_.empty() &&
        (segments_.back()->number + 1 != segment->number || segments_.back()->used < replayed->previous_bytes))
      return internal_error(segment->path + ": the preceding log segment is missing or damaged");
    segment->fd.reset(::open(segment->path.c_str(), O_RDWR | O_CLOEXEC));
    if (!segment->fd) return errno_error("open " + segment->path, errno);
    continued = replayed->continued;
    segment->room = file.size();
    segment->used = replayed->bytes;
    segment->highest = replayed->highest;
    segments_.push_back(std::move(segment));
  }
  if (segments_.empty() && leftovers_.empty()) return none;
  if (continued || !entries.end_replay()) return internal_error(dir_ + ": a part of the log is missing or damaged");
  head_ = entries.head();
  return entries;
}

Status LogFiles::sync() { return sync_data(segments_.back()->fd.get(), segments_.back()->path); }

Result<std::vector<LogPlace>> LogFiles::write(LogBatch batch) {
  uint64_t size = 0;
  for (const LogEntry& entry : batch.entries) size += entry.data->size() + 64;

  std::unique_lock lock(mutex_);
  if (const Segment& present = *segments_.back();
      spare_ && present.used > 0 && (ends_ || present.used + size > present.room)) {
    segments_.push_back(std::move(spare_));
    ends_ = false;
  }
  const std::shared_ptr<Segment> segment = segments_.back();
  const bool begins = segment->used == 0;
  const std::shared_ptr<Segment> previous = begins ? segments_[segments_.size() - 2] : nullptr;
  const uint64_t previous_bytes = begins ? previous->used : 0;
  if (begins && !batch.head) batch.head = head_;
  lock.unlock();

  std::vector<LogPlace> places;
  const std::string frame =
      encode_frame(batch, {segment->number, segment->salt, segment->used}, previous_bytes, places);
  TRY(write_at(segment->fd.get(), frame, segment->used, segment->path));
  TRY(sync_data(segment->fd.get(), segment->path));
  if (begins) {  // so that the loss of the last file is noticed; nothing else depends on it
    LogBatch end;
    end.continued = true;
    const std::string mark = encode_frame(end, {previous->number, previous->salt, previous_bytes}, 0, places);
    (void)write_at(previous->fd.get(), mark, previous_bytes, previous->path);
  }

  lock.lock();
  segment->used += frame.size();
  if (batch.discards)
    for (const auto& each : segments_) each->highest = 0;
  if (!places.empty()) segment->highest = std::max(segment->highest, batch.first + places.size() - 1);
  if (batch.head) head_ = std::move(*batch.head);
  return places;
}

Result<Bytes> LogFiles::read(const LogPlace& place) const {
  std::shared_ptr<Segment> segment;
  {
    std::lock_guard lock(mutex_);
    for (const auto& each : segments_)
      if (each->number == place.segment) segment = each;
  }
  if (!segment) return internal_error(dir_ + ": a log entry is truncated");
  std::string data(place.size, '\0');
  const ssize_t got = ::pread(segment->fd.get(), data.data(), data.size(), static_cast<off_t>(place.offset));
  if (got < 0) return errno_error("read " + segment->path, errno);
  if (static_cast<size_t>(got) != data.size() || checksum_of(data) != place.checksum)
    return internal_error(segment->path + ": damaged at byte " + std::to_string(place.offset));
  return make_bytes(std::move(data));
}

bool LogFiles::wants_spare() const {
  const Segment& present = *segments_.back();
  return !spare_ && present.used > 0 && (ends_ || present.used > present.room / 2);
}

bool LogFiles::can_trim() const {
  return segments_.size() > 1 && segments_[0]->highest <= head_.base && segments_[1]->used > 0;
}

bool LogFiles::untidy() const {
  std::lock_guard lock(mutex_);
  return wants_spare() || can_trim();
}

Status LogFiles::tidy() {
  std::unique_lock lock(mutex_);
  while (can_trim()) {
    Segment& oldest = *segments_.front();
    lock.unlock();
    TRY(os::remove_file(oldest.path));
    TRY(os::sync_directory(dir_));  // one by one, or a crash might leave a gap
    lock.lock();
    std::shared_ptr<Segment> gone = std::move(segments_.front());
    segments_.erase(segments_.begin());
    lock.unlock();
    gone.reset();  // frees the blocks, which takes time
    lock.lock();
  }
  if (!wants_spare()) return {};
  lock.unlock();
  return prepare();
}

Status LogFiles::prepare() {
  for (; !leftovers_.empty(); leftovers_.pop_back()) TRY(os::remove_file(leftovers_.back()));
  auto segment = std::make_shared<Segment>();
  {
    std::lock_guard lock(mutex_);
    segment->number = segments_.back()->number + 1;
    segment->room = std::min(segment_bytes_, std::max(kSmallestSegment, 2 * segments_.back()->room));
  }
  segment->salt = SystemRandom().next() | 1;
  segment->path = dir_ + "/" + segment_name(segment->number, segment->salt);
  segment->fd.reset(::open(segment->path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!segment->fd) return errno_error("create " + segment->path, errno);

  Status made;
  const std::string zeros(std::min<uint64_t>(segment->room, 64 << 10), '\0');
  for (uint64_t at = 0; made && at < segment->room; at += zeros.size()) {
    if (at != 0 && at % kZerosPerSync == 0) made = sync_data(segment->fd.get(), segment->path);
    if (made) made = write_at(segment->fd.get(), zeros, at, segment->path);
  }
  if (made) made = sync_data(segment->fd.get(), segment->path);
  if (made) made = os::sync_directory(dir_);
  if (!made) {
    (void)os::remove_file(segment->path);
    return made;
  }
  std::lock_guard lock(mutex_);
  spare_ = std::move(segment);
  return {};
}

uint32_t LogFiles::end_segment() {
  std::lock_guard lock(mutex_);
  ends_ = true;
  return segments_.back()->number;
}

uint32_t LogFiles::oldest_segment() const {
  std::lock_guard lock(mutex_);
  return segments_.front()->number;
}

uint32_t LogFiles::present_segment() const {
  std::lock_guard lock(mutex_);
  return segments_.back()->number;
}

uint64_t LogFiles::bytes() const {
  std::lock_guard lock(mutex_);
  uint64_t sum = spare_ ? spare_->room : 0;
  for (const auto& segment : segments_) sum += std::max(segment->room, segment->used);
  return sum;
}

}  // namespace skerry::raft
