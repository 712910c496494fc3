// Deltas between similar JSON texts, such as two pods of one ReplicaSet.
//
// After a difference, the search resumes at the next quotation mark of both texts, where similar objects usually agree
// again. Any two texts give a correct result in linear time, but only texts with many quotation marks a small one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace skerry {

inline constexpr size_t kLargestDeltaText = UINT16_MAX;

// The `size` bytes at `at` in a text are those at `from` in its base.
struct TextMatch {
  uint16_t at = 0, from = 0, size = 0;
};

// Returns matches of at least 8 bytes, in the order of the text and without overlap. Returns nothing if they leave more
// than `most_unmatched` bytes of the text, or if either text is larger than kLargestDeltaText.
std::optional<std::vector<TextMatch>> find_matches(std::string_view text, std::string_view base, size_t most_unmatched);

// The delta is for use in this process only: its byte order is the CPU's, and append_from_delta() trusts it.
std::string encode_delta(std::string_view text, std::span<const TextMatch> matches);
void append_from_delta(std::string_view delta, std::string_view base, std::string& out);

}  // namespace skerry
