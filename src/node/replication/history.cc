#include "node/replication/history.h"

#include <algorithm>
#include <utility>

#include "lib/base/checksum.h"
#include "lib/crypto/sha256.h"
#include "node/replication/little_endian.h"

namespace skerry::replication {
namespace {

constexpr size_t kUsualGenerations = 128, kMostGenerations = 2048;
constexpr int kStepBits = 32, kStepIdBits = 32;

bool is_same_generation(uint64_t one, uint64_t other) { return one >> kStepBits == other >> kStepBits; }

// Nothing unless it is one of the last two.
std::optional<uint32_t> id_of_step(const Generation& generation, uint64_t step) {
  const uint64_t age = generation.number - step;
  if (age > 1) return std::nullopt;
  return static_cast<uint32_t>(generation.step_ids >> (age * kStepIdBits));
}

std::string step_of(const Generation& generation, uint64_t acknowledged) {
  std::string out;
  for (const uint64_t number : {generation.number, acknowledged, generation.step_ids}) append_number(out, number);
  append_number(out, crc_of(out));
  return out;
}

Ancestry compare_steps(const Generation& own, uint64_t acknowledged, const Generation& other) {
  if (other.number < acknowledged) return Ancestry::kDiverged;
  const std::optional<uint32_t> id = id_of_step(other, acknowledged);
  if (!id) return Ancestry::kRestored;
  return id == id_of_step(own, acknowledged) ? Ancestry::kContained : Ancestry::kDiverged;
}

}  // namespace

void History::begin_generation(std::string_view seed, bool is_copy_away) {
  generations.push_back({.number = number_at(crypt::sha256(encode().append(seed)), 0) | 1});
  while (generations.size() > (is_copy_away ? kMostGenerations : kUsualGenerations))
    generations.erase(generations.begin());
}

std::optional<std::string> History::next_step(uint32_t id, bool is_acknowledged) const {
  if (generations.empty()) return std::nullopt;
  const Generation& last = generations.back();
  const Generation next{last.number + 1, last.step_ids << kStepIdBits | id};
  if (!is_same_generation(next.number, last.number)) return std::nullopt;
  return step_of(next, is_acknowledged ? next.number : acknowledged);
}

std::string History::encode_step() const {
  return step_of(generations.empty() ? Generation() : generations.back(), acknowledged);
}

void History::apply_step(std::string_view bytes) {
  constexpr size_t kChecksumAt = 3 * kNumberBytes;
  if (generations.empty() || bytes.size() < kChecksumAt + kNumberBytes ||
      number_at(bytes, kChecksumAt) != crc_of(bytes.substr(0, kChecksumAt)))
    return;
  const Generation stepped{number_at(bytes, 0), number_at(bytes, 2 * kNumberBytes)};
  if (!is_same_generation(generations.back().number, stepped.number)) return;
  if (stepped.number > generations.back().number) generations.back() = stepped;
  if (const uint64_t to = number_at(bytes, kNumberBytes); is_same_generation(acknowledged, to))
    acknowledged = std::max(acknowledged, to);
}

History History::only_acknowledged() const {
  History history = *this;
  std::erase_if(history.generations,
                [&](const Generation& one) { return !is_same_generation(one.number, acknowledged); });
  return history;
}

// `acknowledged`, the generations' numbers, and optionally a zero and their step IDs.
std::string History::encode() const {
  std::string out;
  append_number(out, acknowledged);
  for (const Generation& generation : generations) append_number(out, generation.number);
  append_number(out, 0);
  for (const Generation& generation : generations) append_number(out, generation.step_ids);
  return out;
}

Result<History> History::decode(std::string_view bytes) {
  const Error wrong_length(Reason::kInvalid, "the copy's history has a wrong length");
  if (bytes.size() % kNumberBytes != 0) return wrong_length;
  const auto take = [&]() -> uint64_t {
    return bytes.empty() ? 0 : number_at(std::exchange(bytes, bytes.substr(kNumberBytes)), 0);
  };
  History history{.acknowledged = take()};
  while (const uint64_t number = take()) history.generations.push_back({.number = number});
  for (Generation& generation : history.generations) generation.step_ids = take();
  if (!bytes.empty() || history.generations.size() > kMostGenerations) return wrong_length;
  return history;
}

Ancestry ancestry_of(const History& own, const History& other) {
  bool lacks_writes = false;
  for (auto it = own.generations.rbegin(); it != own.generations.rend(); ++it) {
    const bool is_acknowledged = is_same_generation(it->number, own.acknowledged);
    const auto common = std::ranges::find_if(
        other.generations, [&](const Generation& one) { return is_same_generation(one.number, it->number); });
    lacks_writes |= is_acknowledged;
    if (common == other.generations.end()) continue;
    if (is_acknowledged) return compare_steps(*it, own.acknowledged, *common);
    return lacks_writes ? Ancestry::kDiverged : Ancestry::kContained;
  }
  return Ancestry::kUnknown;
}

}  // namespace skerry::replication
