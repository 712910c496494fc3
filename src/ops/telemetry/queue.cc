#include "ops/telemetry/queue.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "ops/telemetry/compression.h"
#include "ops/telemetry/segment.h"

namespace skerry::telemetry {
namespace {

constexpr char kStateFile[] = "/state.json";
constexpr uint64_t kMaxSegmentBytes = 4 << 20, kSegmentsInQueue = 32;
constexpr std::pair<const char*, uint64_t Counts::*> kCountFields[] = {
    {"queued", &Counts::queued}, {"sent", &Counts::sent}, {"refused", &Counts::refused}, {"dropped", &Counts::dropped}};

uint64_t number_in(const Json& object, const char* key) {
  return static_cast<uint64_t>(std::max<int64_t>(json::integer(object, key), 0));
}

}  // namespace

uint64_t Queue::Lane::bytes() const {
  uint64_t sum = 0;
  for (const auto& segment : segments) sum += segment.second;
  return sum;
}

Queue::Queue(std::string directory, uint64_t max_bytes) : directory_(std::move(directory)), max_bytes_(max_bytes) {
  const Json state = json::parse_json(os::read_file(directory_ + kStateFile).value_or("")).value_or(Json());
  marks_ = json::object_or_empty(json::find(state, "marks"));
  const auto names = os::list_directory(directory_).value_or(std::vector<std::string>());
  for (const Signal signal : kSignals) {
    Lane& lane = lanes_[signal];
    const Json& stored = json::find(state, name_of(signal));
    for (const auto& [key, field] : kCountFields) lane.counts.*field = number_in(stored, key);
    const std::string prefix = name_of(signal) + "-";
    for (const std::string& name : names) {
      const auto number = name.starts_with(prefix) ? parse_int(name.substr(prefix.size())) : std::nullopt;
      if (struct stat file{}; number && ::stat((directory_ + "/" + name).c_str(), &file) == 0)
        lane.segments[static_cast<uint64_t>(*number)] = static_cast<uint64_t>(file.st_size);
    }
    lane.last_number = number_in(stored, "last");
    if (lane.segments.empty()) continue;
    lane.last_number = std::max(lane.last_number, lane.segments.rbegin()->first);
    if (const auto [number, size] = *lane.segments.begin(); number == number_in(stored, "segment"))
      lane.offset = std::min(size, number_in(stored, "offset"));
  }
}

std::string Queue::path_of(Signal signal, uint64_t number) const {
  return directory_ + "/" + name_of(signal) + "-" + std::to_string(number);
}

Status Queue::push(Signal signal, const Message& message) {
  if (message.items == 0) return {};
  const std::string record = encode_record(message);
  if (message.bytes.size() > kMaxMessageBytes || record.size() > kMaxFrameBytes)
    return Error(Reason::kRequestEntityTooLarge, "the data is larger than 1 MB when it is compressed");
  const MutexLock lock(mutex_);
  make_room(record.size());
  TRY(append(signal, record));
  lanes_[signal].counts.queued += message.items;
  has_changed_ = true;
  return {};
}

Status Queue::append(Signal signal, const std::string& record) {
  Lane& lane = lanes_[signal];
  if (!lane.tail || lane.segments.rbegin()->second >= std::min(kMaxSegmentBytes, max_bytes_ / kSegmentsInQueue)) {
    TRY(sync_lanes());
    TRY(os::make_dirs(directory_, 0700));
    const std::string path = path_of(signal, lane.last_number + 1);
    lane.tail.reset(::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
    if (!lane.tail) return errno_error(path, errno);
    lane.segments[++lane.last_number] = 0;
    TRY(os::sync_directory(directory_));
  }
  uint64_t& size = lane.segments.rbegin()->second;
  if (const Status written = os::write_all(lane.tail.get(), record); !written) {
    if (::ftruncate(lane.tail.get(), static_cast<off_t>(size)) != 0) lane.tail.reset();
    return written.error();
  }
  size += record.size();
  lane.is_unsynced = true;
  return {};
}

void Queue::make_room(uint64_t bytes) {
  for (bool has_dropped = false;; has_dropped = true) {
    uint64_t total = bytes, most = 0;
    Signal largest = Signal::kAlerts;
    for (const Signal signal : kSignals) {
      const uint64_t size = lanes_[signal].bytes();
      total += size;
      // Alerts are spared only in their half, or they could leave no room for anything else.
      if (size <= most || (signal == Signal::kAlerts && size <= max_bytes_ / 2)) continue;
      most = size;
      largest = signal;
    }
    if (total <= max_bytes_ || most == 0) return has_dropped ? (void)store_state() : void();
    const Lane& lane = lanes_[largest];
    const auto [number, size] = *lane.segments.begin();
    const os::Fd file(::open(path_of(largest, number).c_str(), O_RDONLY | O_CLOEXEC));
    drop(largest, count_items(file.get(), lane.offset, size), "the queue is full");
    remove_first(largest);
  }
}

void Queue::remove_first(Signal signal) {
  Lane& lane = lanes_[signal];
  (void)os::remove_file(path_of(signal, lane.segments.begin()->first));
  lane.segments.erase(lane.segments.begin());
  lane.offset = 0;
  if (lane.segments.empty()) lane.tail.reset();
  has_changed_ = true;
}

void Queue::drop(Signal signal, uint64_t items, const std::string& why) {
  if (items == 0) return;
  lanes_[signal].counts.dropped += items;
  drop_cause_ = name_of(signal) + " were dropped, because " + why;
  has_changed_ = true;
}

void Queue::count_dropped(Signal signal, uint64_t items, const std::string& why) {
  const MutexLock lock(mutex_);
  drop(signal, items, why);
}

Status Queue::sync_lanes() {
  for (Lane& lane : lanes_.all) {
    if (lane.is_unsynced && lane.tail && ::fdatasync(lane.tail.get()) != 0) return errno_error(directory_, errno);
    lane.is_unsynced = false;
  }
  return {};
}

Status Queue::sync() {
  const MutexLock lock(mutex_);
  return sync_lanes();
}

Batch Queue::peek(Signal signal, size_t plain_bytes) {
  const MutexLock lock(mutex_);
  Lane& lane = lanes_[signal];
  while (!lane.segments.empty()) {
    const auto [number, size] = *lane.segments.begin();
    if (lane.offset >= size) {
      if (lane.tail && lane.segments.size() == 1) break;
      remove_first(signal);
      continue;
    }
    const os::Fd file(::open(path_of(signal, number).c_str(), O_RDONLY | O_CLOEXEC));
    if (!file && errno != ENOENT) break;
    Batch batch{.signal = signal, .segment = number, .end = lane.offset};
    for (size_t plain = 0; batch.end < size; ++batch.records) {
      const std::optional<Record> record = read_record(file.get(), batch.end);
      if (!record || (batch.records > 0 && plain + record->plain_bytes > plain_bytes)) break;
      plain += record->plain_bytes;
      batch.frames += record->frame;
      batch.items += record->items;
      batch.end += record->size();
    }
    if (batch.records > 0) return batch;
    drop(signal, 1, "a file of the queue is damaged");
    lane.offset = skip_damage(file.get(), lane.offset, size);
    if (!file && lane.segments.size() == 1) lane.tail.reset();
  }
  return {};
}

void Queue::pop(const Batch& batch, uint64_t refused) {
  const MutexLock lock(mutex_);
  Lane& lane = lanes_[batch.signal];
  if (!lane.segments.contains(batch.segment)) return;  // It was counted as dropped meanwhile.
  lane.offset = batch.end;
  lane.counts.refused += std::min(refused, batch.items);
  lane.counts.sent += batch.items - std::min(refused, batch.items);
  has_changed_ = true;
}

Json Queue::mark(const std::string& source) {
  const MutexLock lock(mutex_);
  return json::find(marks_, source);
}

void Queue::set_mark(const std::string& source, Json mark) {
  const MutexLock lock(mutex_);
  if (json::find(marks_, source) == mark) return;
  marks_[source] = std::move(mark);
  has_changed_ = true;
}

Status Queue::store_state() {
  TRY(sync_lanes());
  Json state = json::object_of("marks", marks_);
  for (const Signal signal : kSignals) {
    const Lane& lane = lanes_[signal];
    Json& stored = state[name_of(signal)];
    stored = json::object_of("last", lane.last_number, "offset", lane.offset, "segment",
                             lane.segments.empty() ? 0 : lane.segments.begin()->first);
    for (const auto& [key, field] : kCountFields) stored[key] = lane.counts.*field;
  }
  TRY(os::make_dirs(directory_, 0700));
  TRY(os::write_file_atomic(directory_ + kStateFile, json::dump(state), 0600));
  has_changed_ = false;
  return {};
}

Status Queue::checkpoint() {
  const MutexLock lock(mutex_);
  return has_changed_ ? store_state() : Status();
}

Counts Queue::counts(Signal signal) {
  const MutexLock lock(mutex_);
  return lanes_[signal].counts;
}

uint64_t Queue::waiting_bytes(Signal signal) {
  const MutexLock lock(mutex_);
  return lanes_[signal].bytes() - lanes_[signal].offset;
}

std::string Queue::take_drop_cause() {
  const MutexLock lock(mutex_);
  return std::exchange(drop_cause_, "");
}

}  // namespace skerry::telemetry
