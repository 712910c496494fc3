// Which content a block should have when the copies disagree or a checksum is wrong. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "node/replication/block_checksums.h"

namespace skerry::replication {

// How another copy's data relates to the primary's, apart from damage.
enum class Currency {
  kStale,
  kFlushed,  // It differs only by writes that no pod has seen acknowledged, so either content is correct.
  kEqual,
};

struct BlockVersion {
  std::string_view bytes;
  BlockState state;
  Currency currency = Currency::kEqual;
  bool has_flushed_checksum = false;  // CopyState::flushes_checksums of the primary.
};

// That is typical of damage, and rare in a write.
bool differs_in_one_byte(std::string_view one, std::string_view other);

// The first version is the primary's, and `checksum` is what it has stored for it. Returns nothing if all versions are
// damaged, or if copies that should be equal differ and nothing shows which is right.
std::optional<std::string_view> choose_block(std::span<const BlockVersion> versions, uint32_t checksum);
// The version to save: a good one that has lost against blocks that were accepted without proof, or a majority that
// was taken for damage.
std::optional<std::string_view> outvoted_block(std::span<const BlockVersion> versions, std::string_view chosen);

}  // namespace skerry::replication
