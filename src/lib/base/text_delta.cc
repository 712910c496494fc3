#include "lib/base/text_delta.h"

#include <algorithm>
#include <bit>
#include <cstring>

#include "lib/base/byte_search.h"

namespace skerry {
namespace {

constexpr size_t kShortestMatch = 8;

// Precedes the unmatched bytes, and names the match that follows them.
struct DeltaStep {
  uint16_t unmatched, from, size;
};

size_t next_quote(std::string_view text, size_t at) {
  if (at >= text.size()) return text.size();
  const char* found = find_byte(text.data() + at, text.data() + text.size(), [](auto c) { return c == '"'; });
  return static_cast<size_t>(found - text.data());
}

// Finds a place in the base by the 16 bytes that begin at a quotation mark. The table is built on first use.
class QuoteIndex {
 public:
  explicit QuoteIndex(std::string_view base) : base_(base) {}

  // The result is a guess, which the caller verifies.
  size_t place_of(std::string_view text) {
    if (text.size() < kKeyBytes) return 0;
    if (places_.empty()) build();
    return slot(text.data());
  }

 private:
  static constexpr size_t kKeyBytes = 16;

  uint16_t& slot(const char* key) {
    uint64_t words[2];
    std::memcpy(words, key, sizeof words);
    const uint64_t hash = (words[0] * 0x9e3779b97f4a7c15 + words[1]) * 0xd6e8feb86659fd93;
    return places_[(hash >> 48) & (places_.size() - 1)];
  }

  void build() {
    places_.resize(std::bit_ceil(base_.size() / 4 + 1));
    for (size_t at = next_quote(base_, 0); at + kKeyBytes <= base_.size(); at = next_quote(base_, at + 1))
      if (uint16_t& place = slot(base_.data() + at); place == 0) place = static_cast<uint16_t>(at);
  }

  const std::string_view base_;
  std::vector<uint16_t> places_;
};

}  // namespace

std::optional<std::vector<TextMatch>> find_matches(std::string_view text, std::string_view base,
                                                   size_t most_unmatched) {
  if (text.size() > kLargestDeltaText || base.size() > kLargestDeltaText) return std::nullopt;
  const auto match_size = [&](size_t at, size_t from) {
    return common_prefix_size(text.data() + at, base.data() + from, std::min(text.size() - at, base.size() - from));
  };
  std::vector<TextMatch> matches;
  matches.reserve(16);
  QuoteIndex index(base);
  size_t unmatched = 0, matched_until = 0;
  for (size_t at = 0, expected = 0; at < text.size();) {
    size_t from = expected, size = match_size(at, from);
    if (size < kShortestMatch) {
      from = index.place_of(text.substr(at));
      size = match_size(at, from);
    }
    if (size < kShortestMatch) {
      at = next_quote(text, at + 1);
      expected = next_quote(base, expected + 1);
      continue;
    }
    for (; at > matched_until && from > 0 && text[at - 1] == base[from - 1]; ++size) --at, --from;
    unmatched += at - matched_until;
    if (unmatched > most_unmatched) return std::nullopt;
    matches.push_back({static_cast<uint16_t>(at), static_cast<uint16_t>(from), static_cast<uint16_t>(size)});
    matched_until = at + size;
    at = next_quote(text, matched_until);
    expected = next_quote(base, from + size);
  }
  if (unmatched + text.size() - matched_until > most_unmatched) return std::nullopt;
  return matches;
}

std::string encode_delta(std::string_view text, std::span<const TextMatch> matches) {
  size_t size = text.size() + (matches.size() + 1) * sizeof(DeltaStep);
  for (const TextMatch& match : matches) size -= match.size;
  std::string delta;
  delta.reserve(size);
  size_t done = 0;
  const auto add = [&](const TextMatch& match) {
    const DeltaStep step{static_cast<uint16_t>(match.at - done), match.from, match.size};
    delta.append(reinterpret_cast<const char*>(&step), sizeof step).append(text.substr(done, step.unmatched));
    done = size_t{match.at} + match.size;
  };
  for (const TextMatch& match : matches) add(match);
  if (done < text.size()) add({.at = static_cast<uint16_t>(text.size())});
  return delta;
}

void append_from_delta(std::string_view delta, std::string_view base, std::string& out) {
  for (const char *at = delta.data(), *end = at + delta.size(); at != end;) {
    DeltaStep step;
    std::memcpy(&step, at, sizeof step);
    out.append(at + sizeof step, step.unmatched).append(base.data() + step.from, step.size);
    at += sizeof step + step.unmatched;
  }
}

}  // namespace skerry
