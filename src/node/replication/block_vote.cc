#include "node/replication/block_vote.h"

#include <algorithm>
#include <compare>

namespace skerry::replication {
namespace {

// What speaks for a content, with the strongest reason first.
struct BlockEvidence {
  bool is_usable = false;
  bool has_majority = false;  // A disk that has lost a write may have the old checksum as well.
  bool has_checksum = false;
  bool is_proven = false;
  bool has_agreement = false;
  bool has_data = false;
  auto operator<=>(const BlockEvidence&) const = default;  // NOLINT(modernize-use-nullptr)
};

BlockEvidence evidence_for(std::string_view bytes, std::span<const BlockVersion> versions, uint32_t checksum) {
  int votes = 0;
  bool is_good = false, is_lost = false, is_unproven = false;
  for (const BlockVersion& version : versions) {
    if (version.currency == Currency::kStale || version.bytes != bytes) continue;
    votes += is_damaged(version.state) ? 0 : 1;
    is_good |= matches_checksum(version.state);
    is_unproven |= version.state == BlockState::kUnproven;
    is_lost |= version.state == BlockState::kLost;
  }
  // A doubtful block's checksum may be that of an older content, which a stale copy still has.
  if (!is_good && (votes > 0 || versions[0].has_flushed_checksum || versions[0].state == BlockState::kBad))
    is_good = is_checksum_of(checksum, bytes);
  if (!is_good && (votes == 0 || is_lost)) return {};
  // Nothing vouches for a single other block without a checksum, and the primary's checksum speaks against it.
  if (!is_good && votes == 1 && versions[0].state == BlockState::kBad && bytes != versions[0].bytes) return {};
  // Zeros are the one content that independent faults have in common.
  const bool has_data = !is_all_zeros(bytes);
  const bool looks_damaged = !is_good && std::ranges::any_of(versions, [&](const BlockVersion& other) {
    return other.state == BlockState::kGood && other.currency != Currency::kStale &&
           differs_in_one_byte(bytes, other.bytes);
  });
  return {true, votes > 1 && has_data && !looks_damaged, is_good, !is_unproven, votes > 1, has_data};
}

}  // namespace

bool differs_in_one_byte(std::string_view one, std::string_view other) {
  const auto first = static_cast<size_t>(std::ranges::mismatch(one, other).in1 - one.begin());
  return first < std::min(one.size(), other.size()) && one.substr(first + 1) == other.substr(first + 1);
}

std::optional<std::string_view> choose_block(std::span<const BlockVersion> versions, uint32_t checksum) {
  const BlockVersion* best = nullptr;
  BlockEvidence strongest;
  bool is_tied = false;
  for (const BlockVersion& version : versions) {
    if (best != nullptr && version.bytes == best->bytes) continue;
    const BlockEvidence evidence = evidence_for(version.bytes, versions, checksum);
    if (evidence == strongest) is_tied |= version.currency == Currency::kEqual;
    if (evidence <= strongest) continue;  // NOLINT(modernize-use-nullptr)
    best = &version;
    strongest = evidence;
    is_tied = false;
  }
  if (best == nullptr || (is_tied && best->currency == Currency::kEqual)) return std::nullopt;
  return best->bytes;
}

std::optional<std::string_view> outvoted_block(std::span<const BlockVersion> versions, std::string_view chosen) {
  std::optional<std::string_view> outvoted;
  bool is_unproven = false;
  for (const BlockVersion& version : versions) {
    const auto agrees = [&](const BlockVersion& other) {
      return other.bytes == version.bytes && other.currency != Currency::kStale && !is_damaged(other.state);
    };
    if (differs_in_one_byte(version.bytes, chosen) && std::ranges::count_if(versions, agrees) > 1) return version.bytes;
    if (version.bytes == chosen) is_unproven |= version.state == BlockState::kUnproven;
    else if (version.state == BlockState::kGood) outvoted = version.bytes;
  }
  return is_unproven ? outvoted : std::nullopt;
}

}  // namespace skerry::replication
