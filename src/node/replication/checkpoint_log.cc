#include "node/replication/checkpoint_log.h"

#include <algorithm>

#include "lib/crypto/sha256.h"
#include "node/replication/little_endian.h"

namespace skerry::replication {
namespace {

constexpr size_t kRecentCheckpoints = 4, kMostCheckpoints = 256, kCheckpointBytes = 3 * kNumberBytes;

uint64_t lowest_set_bit(uint64_t number) { return number & (~number + 1); }

}  // namespace

void CheckpointLog::append(Era era, std::string_view seed) {
  const uint64_t index = entries_.empty() ? 1 : entries_.back().index + 1;
  // All copies keep the same indexes longest, so one that has been away still has some of those that remain.
  std::erase_if(entries_, [&](const Entry& entry) {
    return (index - entry.index) / kRecentCheckpoints >= lowest_set_bit(entry.index);
  });
  entries_.push_back({era, index, number_at(crypt::sha256(encode().append(seed)), 0)});
}

void CheckpointLog::truncate_to_common(const CheckpointLog& other) {
  while (!entries_.empty() && std::ranges::count(other.entries_, entries_.back()) == 0) entries_.pop_back();
  base_ = std::min(base_, other.base_);
}

std::string CheckpointLog::encode() const {
  std::string out;
  append_number(out, base_);
  for (const Entry& entry : entries_)
    for (const uint64_t number : {entry.era, entry.index, entry.id}) append_number(out, number);
  return out;
}

Result<CheckpointLog> CheckpointLog::decode(std::string_view bytes, Era last_checkpoint) {
  if (bytes.empty()) return CheckpointLog(last_checkpoint);
  if (bytes.size() % kCheckpointBytes != kNumberBytes || bytes.size() / kCheckpointBytes > kMostCheckpoints)
    return Error(Reason::kInvalid, "the copy's checkpoint log has a wrong length");
  CheckpointLog log(number_at(bytes, 0));
  for (size_t at = kNumberBytes; at < bytes.size(); at += kCheckpointBytes)
    log.entries_.push_back(
        {number_at(bytes, at), number_at(bytes, at + kNumberBytes), number_at(bytes, at + 2 * kNumberBytes)});
  return log;
}

}  // namespace skerry::replication
