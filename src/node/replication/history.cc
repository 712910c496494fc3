#include "node/replication/history.h"

#include <endian.h>

#include <algorithm>
#include <cstring>

#include "lib/base/checksum.h"
#include "lib/crypto/sha256.h"

namespace skerry::replication {
namespace {

constexpr size_t kUsualGenerations = 128, kMostGenerations = 2048, kNumberBytes = sizeof(uint64_t);
constexpr int kStepBits = 32;

uint64_t without_step(uint64_t generation) { return generation >> kStepBits; }

uint64_t generation_at(std::string_view bytes, size_t offset) {
  uint64_t number = 0;
  std::memcpy(&number, bytes.data() + offset, sizeof number);
  return le64toh(number);
}

void append_generation(std::string& out, uint64_t number) {
  number = htole64(number);
  out.append(reinterpret_cast<const char*>(&number), sizeof number);
}

}  // namespace

void History::begin_generation(std::string_view seed, bool is_copy_away) {
  generations.push_back(generation_at(crypt::sha256(encode().append(seed)), 0) | 1);
  while (generations.size() > (is_copy_away ? kMostGenerations : kUsualGenerations))
    generations.erase(generations.begin());
}

bool History::step_generation() {
  if (generations.empty() || without_step(generations.back() + 1) != without_step(generations.back())) return false;
  ++generations.back();
  return true;
}

std::string History::encode_step() const {
  std::string out;
  append_generation(out, generations.empty() ? 0 : generations.back());
  append_generation(out, acknowledged);
  append_generation(out, crc_of(out));
  return out;
}

void History::apply_step(std::string_view bytes) {
  if (generations.empty() || bytes.size() < 3 * kNumberBytes ||
      generation_at(bytes, 2 * kNumberBytes) != crc_of(bytes.substr(0, 2 * kNumberBytes)))
    return;
  const auto raise = [](uint64_t& number, uint64_t to) {
    if (without_step(number) == without_step(to)) number = std::max(number, to);
  };
  if (without_step(generations.back()) != without_step(generation_at(bytes, 0))) return;
  raise(generations.back(), generation_at(bytes, 0));
  raise(acknowledged, generation_at(bytes, kNumberBytes));
}

std::string History::encode() const {
  std::string out;
  append_generation(out, acknowledged);
  for (const uint64_t generation : generations) append_generation(out, generation);
  return out;
}

Result<History> History::decode(std::string_view bytes) {
  if (bytes.size() % kNumberBytes != 0 || bytes.size() > (kMostGenerations + 1) * kNumberBytes)
    return Error(Reason::kInvalid, "the copy's history has a wrong length");
  History history;
  if (!bytes.empty()) history.acknowledged = generation_at(bytes, 0);
  for (size_t at = kNumberBytes; at < bytes.size(); at += kNumberBytes)
    history.generations.push_back(generation_at(bytes, at));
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
