#include "node/replication/history.h"

#include <algorithm>

#include "lib/base/checksum.h"
#include "lib/crypto/sha256.h"
#include "node/replication/little_endian.h"

namespace skerry::replication {
namespace {

constexpr size_t kUsualGenerations = 128, kMostGenerations = 2048;
constexpr int kStepBits = 32;

uint64_t without_step(uint64_t generation) { return generation >> kStepBits; }

std::string step_of(uint64_t generation, uint64_t acknowledged) {
  std::string out;
  append_number(out, generation);
  append_number(out, acknowledged);
  append_number(out, crc_of(out));
  return out;
}

}  // namespace

void History::begin_generation(std::string_view seed, bool is_copy_away) {
  generations.push_back(number_at(crypt::sha256(encode().append(seed)), 0) | 1);
  while (generations.size() > (is_copy_away ? kMostGenerations : kUsualGenerations))
    generations.erase(generations.begin());
}

std::optional<std::string> History::next_step(bool is_acknowledged) const {
  if (generations.empty()) return std::nullopt;
  const uint64_t next = generations.back() + 1;
  if (without_step(next) != without_step(generations.back())) return std::nullopt;
  return step_of(next, is_acknowledged ? next : acknowledged);
}

std::string History::encode_step() const { return step_of(generations.empty() ? 0 : generations.back(), acknowledged); }

void History::apply_step(std::string_view bytes) {
  if (generations.empty() || bytes.size() < 3 * kNumberBytes ||
      number_at(bytes, 2 * kNumberBytes) != crc_of(bytes.substr(0, 2 * kNumberBytes)))
    return;
  const auto raise = [](uint64_t& number, uint64_t to) {
    if (without_step(number) == without_step(to)) number = std::max(number, to);
  };
  if (without_step(generations.back()) != without_step(number_at(bytes, 0))) return;
  raise(generations.back(), number_at(bytes, 0));
  raise(acknowledged, number_at(bytes, kNumberBytes));
}

std::string History::encode() const {
  std::string out;
  append_number(out, acknowledged);
  for (const uint64_t generation : generations) append_number(out, generation);
  return out;
}

Result<History> History::decode(std::string_view bytes) {
  if (bytes.size() % kNumberBytes != 0 || bytes.size() > (kMostGenerations + 1) * kNumberBytes)
    return Error(Reason::kInvalid, "the copy's history has a wrong length");
  History history;
  if (!bytes.empty()) history.acknowledged = number_at(bytes, 0);
  for (size_t at = kNumberBytes; at < bytes.size(); at += kNumberBytes)
    history.generations.push_back(number_at(bytes, at));
  return history;
}

Ancestry ancestry_of(const History& own, const History& other) {
  bool lacks_writes = false;
  for (auto it = own.generations.rbegin(); it != own.generations.rend(); ++it) {
    const auto common = std::ranges::find(other.generations, without_step(*it), without_step);
    const bool is_common = common != other.generations.end();
    if (without_step(*it) == without_step(own.acknowledged)) lacks_writes = !is_common || *common < own.acknowledged;
    if (is_common) return lacks_writes ? Ancestry::kDiverged : Ancestry::kContained;
  }
  return Ancestry::kUnknown;
}

}  // namespace skerry::replication
