#include "lib/archive/deflate_matches.h"

#include <zlib.h>

#include <array>
#include <bit>

namespace skerry::archive {
namespace {

// RFC 1951, 3.2.5 and 3.2.6.
constexpr size_t kShortestCopy = 3, kLongestCopy = 258;
constexpr uint32_t kEndOfBlock = 256, kFirstLengthSymbol = 257, kLongestCopySymbol = 285;

struct FixedCode {
  uint16_t bits = 0, size = 0;
};

// Huffman codes are sent from their highest bit, and everything else from its lowest.
constexpr FixedCode reversed_code(uint32_t code, uint16_t size) {
  uint32_t bits = 0;
  for (uint16_t i = 0; i < size; ++i) bits = bits << 1 | (code >> i & 1);
  return {static_cast<uint16_t>(bits), size};
}

constexpr auto kFixedCodes = [] {
  std::array<FixedCode, 288> codes{};
  for (uint32_t symbol = 0; symbol < codes.size(); ++symbol) {
    if (symbol < 144) codes[symbol] = reversed_code(0x30 + symbol, 8);
    else if (symbol < 256) codes[symbol] = reversed_code(0x190 + symbol - 144, 9);
    else if (symbol < 280) codes[symbol] = reversed_code(symbol - 256, 7);
    else codes[symbol] = reversed_code(0xc0 + symbol - 280, 8);
  }
  return codes;
}();

class FixedBlockWriter {
 public:
  explicit FixedBlockWriter(std::string& out) : out_(out) { put(0b011, 3); }  // the last block, with fixed codes

  void literals(std::string_view text) {
    for (const char byte : text) put(kFixedCodes[static_cast<uint8_t>(byte)]);
  }

  void copy(size_t size, size_t distance) {
    while (size > 0) {
      const size_t part = size <= kLongestCopy ? size : std::min(kLongestCopy, size - kShortestCopy);
      put_length(static_cast<uint32_t>(part));
      put_distance(static_cast<uint32_t>(distance));
      size -= part;
    }
  }

  void finish() {
    put(kFixedCodes[kEndOfBlock]);
    for (int left = static_cast<int>(pending_count_); left > 0; left -= 8, pending_ >>= 8)
      out_ += static_cast<char>(pending_);
  }

 private:
  static_assert(std::endian::native == std::endian::little);
  static constexpr uint32_t kBitsAtOnce = 48;  // No code has more than the other 16.

  void put(FixedCode code) { put(code.bits, code.size); }
  void put(uint32_t bits, uint32_t count) {
    pending_ |= uint64_t{bits} << pending_count_;
    pending_count_ += count;
    if (pending_count_ >= kBitsAtOnce) write_pending();
  }
  void write_pending() {
    out_.append(std::bit_cast<std::array<char, 8>>(pending_).data(), kBitsAtOnce / 8);
    pending_ >>= kBitsAtOnce;
    pending_count_ -= kBitsAtOnce;
  }

  // Each doubling has four symbols for lengths, and two for distances. Extra bits choose within a symbol.
  void put_length(uint32_t size) {
    if (size == kLongestCopy) return put(kFixedCodes[kLongestCopySymbol]);
    const uint32_t value = size - kShortestCopy, extra = value < 8 ? 0 : std::bit_width(value) - 3;
    put(kFixedCodes[kFirstLengthSymbol + 4 * extra + (value >> extra)]);
    put(value & ((1U << extra) - 1), extra);
  }
  void put_distance(uint32_t distance) {
    const uint32_t value = distance - 1, extra = value < 4 ? 0 : std::bit_width(value) - 2;
    put(reversed_code(2 * extra + (value >> extra), 5));
    put(value & ((1U << extra) - 1), extra);
  }

  std::string& out_;
  uint64_t pending_ = 0;
  uint32_t pending_count_ = 0;
};

uint32_t adler_of(std::string_view text) {
  return static_cast<uint32_t>(adler32_z(1, reinterpret_cast<const Bytef*>(text.data()), text.size()));
}

void append_checksum(uint32_t checksum, std::string& out) {
  for (int shift = 24; shift >= 0; shift -= 8) out += static_cast<char>(checksum >> shift);
}

}  // namespace

DictionaryId::DictionaryId(std::string_view dictionary) : size(dictionary.size()), checksum(adler_of(dictionary)) {}

std::string deflate_matches(std::string_view text, std::span<const TextMatch> matches, const DictionaryId& dictionary) {
  std::string out = "\x78\x20";  // a window of 32 KiB, with a dictionary
  out.reserve(256);
  append_checksum(dictionary.checksum, out);
  FixedBlockWriter block(out);
  size_t done = 0;
  for (const TextMatch& match : matches) {
    block.literals(text.substr(done, match.at - done));
    block.copy(match.size, dictionary.size - match.from + match.at);
    done = size_t{match.at} + match.size;
  }
  block.literals(text.substr(done));
  block.finish();
  append_checksum(adler_of(text), out);
  return out;
}

}  // namespace skerry::archive
