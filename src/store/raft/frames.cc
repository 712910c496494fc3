#include "store/raft/frames.h"

#include <algorithm>
#include <optional>

#include "store/raft/packing.h"

namespace skerry::raft {
namespace {

constexpr uint64_t kFrameVersion = 1;
constexpr size_t kFrameHeader = 16;
constexpr uint64_t kFrameHasHead = 1, kFrameDiscards = 2, kFrameFounding = 4, kFrameContinued = 8;

void put_fixed(char* to, uint64_t number, size_t bytes) {
  for (size_t i = 0; i < bytes; ++i) to[i] = static_cast<char>(number >> (8 * i));
}

uint64_t get_fixed(std::string_view from) {
  uint64_t number = 0;
  for (size_t i = from.size(); i-- > 0;) number = number << 8 | static_cast<uint8_t>(from[i]);
  return number;
}

// Of the frame at `offset`, if it is whole.
std::optional<std::string_view> frame_content(std::string_view file, size_t offset, uint64_t salt) {
  const std::string_view rest = file.substr(offset);
  if (rest.size() < kFrameHeader || get_fixed(rest.substr(0, 8)) != salt) return std::nullopt;
  const uint64_t size = get_fixed(rest.substr(8, 4));
  if (size == 0 || size > rest.size() - kFrameHeader) return std::nullopt;
  const std::string_view content = rest.substr(kFrameHeader, size);
  if (checksum_of(content) != get_fixed(rest.substr(12, 4))) return std::nullopt;
  return content;
}

bool unpack_head(std::string_view bytes, LogHead& head) {
  Unpacker in(bytes);
  head.id = in.id();
  head.cluster = in.id();
  head.term = in.number();
  head.vote = in.id();
  head.base = in.number();
  head.base_term = in.number();
  head.members = decode_members(in.text()).value_or(Members());
  return in.ok();
}

Error damaged_at(uint64_t offset) { return internal_error("damaged at byte " + std::to_string(offset)); }

}  // namespace

std::string encode_frame(const LogBatch& batch, FrameSpot spot, uint64_t previous_bytes,
                         std::vector<LogPlace>& places) {
  size_t size = 64;
  for (const LogEntry& entry : batch.entries) size += entry.data->size() + 16;
  std::string frame(kFrameHeader, '\0');
  frame.reserve(size);
  const LogHead* head = batch.head ? &*batch.head : nullptr;
  pack_number(frame, kFrameVersion);
  pack_number(frame, (head ? kFrameHasHead : 0) | (batch.continued ? kFrameContinued : 0) |
                         (batch.discards ? kFrameDiscards : 0) | (head && head->founding ? kFrameFounding : 0));
  pack_number(frame, previous_bytes);
  if (head) {
    std::string bytes;
    for (uint64_t number : {head->id, head->cluster, head->term, head->vote, head->base, head->base_term})
      pack_number(bytes, number);
    pack_text(bytes, encode_members(head->members));
    pack_text(frame, bytes);
  }
  pack_number(frame, batch.first);
  pack_number(frame, batch.entries.size());
  for (const LogEntry& entry : batch.entries) {
    const std::string& data = *entry.data;
    pack_number(frame, entry.term);
    pack_number(frame, static_cast<uint64_t>(entry.type));
    pack_text(frame, data);
    places.push_back({spot.offset + frame.size() - data.size(), spot.segment, static_cast<uint32_t>(data.size()),
                      checksum_of(data)});
  }
  if (batch.committed != 0) pack_number(frame, batch.committed);
  put_fixed(frame.data(), spot.salt, 8);
  put_fixed(frame.data() + 8, frame.size() - kFrameHeader, 4);
  put_fixed(frame.data() + 12, checksum_of(std::string_view(frame).substr(kFrameHeader)), 4);
  return frame;
}

Result<Replayed> replay_frames(std::string_view file, uint32_t segment, uint64_t salt, Log& log) {
  Replayed replayed;
  while (const auto content = frame_content(file, replayed.bytes, salt)) {
    Unpacker in(*content);
    if (in.number() != kFrameVersion) return internal_error("written by a later version of Skerry");
    const uint64_t flags = in.number(), previous_bytes = in.number();
    LogBatch batch;
    batch.discards = flags & kFrameDiscards;
    if (flags & kFrameHasHead) {
      if (!unpack_head(in.text(), batch.head.emplace())) return damaged_at(replayed.bytes);
      batch.head->founding = flags & kFrameFounding;
    }
    replayed.continued = flags & kFrameContinued;
    batch.first = in.number();
    std::vector<LogPlace> places;
    for (uint64_t left = in.number(content->size()); left > 0 && in.ok(); --left) {
      LogEntry& entry = batch.entries.emplace_back();
      entry.term = in.number();
      entry.type = static_cast<LogEntry::Type>(in.number(static_cast<uint64_t>(LogEntry::Type::kMembers)));
      const std::string_view data = in.text();
      if (!in.ok() || (entry.type == LogEntry::Type::kMembers && !decode_members(data)))
        return damaged_at(replayed.bytes);
      entry.data = make_bytes(std::string(data));
      places.push_back({static_cast<uint64_t>(data.data() - file.data()), segment, static_cast<uint32_t>(data.size()),
                        checksum_of(data)});
    }
    Unpacker notes(in);  // It is 0 if the frame ends before it.
    batch.committed = notes.number();
    if (!in.ok() || (!batch.head && (replayed.bytes == 0 || batch.discards)) || !log.replay(batch, places))
      return damaged_at(replayed.bytes);
    if (replayed.bytes == 0) replayed.previous_bytes = previous_bytes;
    if (!places.empty()) replayed.highest = std::max(replayed.highest, batch.first + places.size() - 1);
    replayed.bytes += kFrameHeader + content->size();
  }

  char mark[8];
  put_fixed(mark, salt, sizeof mark);
  for (size_t at = replayed.bytes; (at = file.find(std::string_view(mark, sizeof mark), at + 1)) != file.npos;)
    if (frame_content(file, at, salt)) return damaged_at(replayed.bytes);
  return replayed;
}

}  // namespace skerry::raft
