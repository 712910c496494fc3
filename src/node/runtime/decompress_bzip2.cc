// The bzip2 format. A block has been through run-length coding, the Burrows-Wheeler transform, move-to-front coding,
// run-length coding of zeros, and Huffman coding.
#include <array>
#include <bit>
#include <memory>
#include <numeric>
#include <optional>
#include <vector>

#include "node/runtime/byte_reader.h"
#include "node/runtime/decompress.h"

namespace skerry::runtime {
namespace {

class BitReader {
 public:
  explicit BitReader(ByteSource source) : in_(std::move(source)) {}

  // At most 32, the most significant first.
  uint32_t bits(int count) {
    for (; available_ < count; available_ += 8) buffer_ = buffer_ << 8 | in_.byte();
    available_ -= count;
    return static_cast<uint32_t>(buffer_ >> available_ & ((uint64_t{1} << count) - 1));
  }
  bool bit() { return bits(1) != 0; }
  void align() { available_ = 0; }
  bool at_end() { return in_.at_end(); }
  const Status& status() const { return in_.status(); }

 private:
  ByteReader in_;
  uint64_t buffer_ = 0;
  int available_ = 0;
};

// A canonical Huffman code.
class HuffmanCode {
 public:
  // The lengths are stored as differences. False if one is out of range.
  bool read(BitReader& in, size_t symbol_count) {
    std::vector<uint32_t> lengths;
    for (uint32_t length = in.bits(5); lengths.size() < symbol_count;) {
      if (length < 1 || length > kLongest) return false;
      if (!in.bit()) lengths.push_back(length);
      else length = in.bit() ? length - 1 : length + 1;
    }
    for (uint32_t length = 1; length <= kLongest; ++length)
      for (size_t symbol = 0; symbol < symbol_count; ++symbol)
        if (lengths[symbol] == length) {
          symbols_.push_back(static_cast<uint16_t>(symbol));
          ++counts_[length];
        }
    return true;
  }

  std::optional<uint16_t> decode(BitReader& in) const {
    size_t rank = 0, shorter = 0;  // among the codes of this length; how many codes are shorter
    for (uint32_t length = 1; length <= kLongest; ++length) {
      rank = rank << 1 | in.bits(1);
      if (rank < counts_[length]) return symbols_[shorter + rank];
      rank -= counts_[length];
      shorter += counts_[length];
    }
    return std::nullopt;
  }

 private:
  static constexpr uint32_t kLongest = 20;
  std::array<size_t, kLongest + 1> counts_{};
  std::vector<uint16_t> symbols_;  // in the order of their codes
};

constexpr std::array<uint32_t, 256> kBzip2CrcTable = [] {
  std::array<uint32_t, 256> table{};
  for (uint32_t byte = 0; byte < 256; ++byte) {
    uint32_t crc = byte << 24;
    for (int i = 0; i < 8; ++i) crc = crc << 1 ^ (crc >> 31 != 0 ? 0x04c11db7 : 0);
    table[byte] = crc;
  }
  return table;
}();

uint8_t move_to_front(std::vector<uint8_t>& list, size_t index) {
  const uint8_t value = list[index];
  std::copy_backward(list.data(), list.data() + index, list.data() + index + 1);
  return list[0] = value;
}

class Bzip2Decoder {
 public:
  explicit Bzip2Decoder(ByteSource source) : in_(std::move(source)) {}

  Result<std::string_view> next() {
    out_.clear();
    while (out_.empty() && (largest_block_ != 0 || !in_.at_end())) {
      const bool is_valid = largest_block_ == 0 ? read_stream_header() : left_ == 0 ? read_block() : write_some();
      TRY(in_.status());
      if (!is_valid) return Error(Reason::kInvalid, "the bzip2 data is corrupt");
    }
    TRY(in_.status());
    return std::string_view(out_);
  }

 private:
  static constexpr uint32_t kStreamMagic = 0x425a68;
  static constexpr uint64_t kBlockMagic = 0x314159265359, kEndMagic = 0x177245385090;
  static constexpr size_t kSymbolsPerSelector = 50, kOutputSize = 1 << 17;

  bool read_stream_header() {
    const uint32_t magic = in_.bits(24), level = in_.bits(8) - '0';
    if (magic != kStreamMagic || level < 1 || level > 9) return false;
    largest_block_ = size_t{level} * 100'000;
    stream_crc_ = 0;
    return true;
  }

  bool read_block() {
    uint64_t magic = in_.bits(24);
    magic = magic << 24 | in_.bits(24);
    expected_crc_ = in_.bits(32);
    if (magic == kEndMagic) {
      in_.align();
      largest_block_ = 0;
      return expected_crc_ == stream_crc_;
    }
    const bool is_randomized = in_.bit();  // not written since bzip2 0.9.5
    const uint32_t origin = in_.bits(24);
    if (magic != kBlockMagic || is_randomized || !read_symbols() || origin >= cells_.size()) return false;
    link_cells();
    position_ = cells_[origin] >> 8;
    left_ = cells_.size();
    crc_ = ~0U;
    repeats_ = 0;
    return true;
  }

  std::vector<uint8_t> read_alphabet() {
    std::vector<uint8_t> alphabet;
    const uint32_t rows = in_.bits(16);
    for (uint32_t byte = 0; byte < 256; ++byte)
      if ((rows >> (15 - byte / 16) & 1) != 0 && in_.bit()) alphabet.push_back(static_cast<uint8_t>(byte));
    return alphabet;
  }

  // Which code each group of symbols uses. Empty if they are invalid.
  std::vector<uint8_t> read_selectors(size_t code_count) {
    std::vector<uint8_t> recent(code_count), selectors(in_.bits(15));
    std::iota(recent.begin(), recent.end(), uint8_t{0});
    for (uint8_t& selector : selectors) {
      size_t index = 0;
      while (index < code_count && in_.bit()) ++index;
      if (index == code_count) return {};
      selector = move_to_front(recent, index);
    }
    return selectors;
  }

  // Fills `cells_` with the output of the Burrows-Wheeler transform.
  bool read_symbols() {
    std::vector<uint8_t> recent = read_alphabet();
    std::vector<HuffmanCode> codes(in_.bits(3));
    const std::vector<uint8_t> selectors = read_selectors(codes.size());
    const size_t end_symbol = recent.size() + 1;
    if (recent.empty() || selectors.empty()) return false;
    for (HuffmanCode& code : codes)
      if (!code.read(in_, end_symbol + 1)) return false;
    cells_.clear();
    size_t weight = 1;  // The symbols 0 and 1 are the digits 1 and 2 of a run's length, the lowest first.
    for (size_t i = 0; i < selectors.size() * kSymbolsPerSelector; ++i) {
      const std::optional<uint16_t> symbol = codes[selectors[i / kSymbolsPerSelector]].decode(in_);
      if (!symbol || *symbol == end_symbol) return symbol.has_value();
      const bool is_run = *symbol < 2;
      const size_t count = is_run ? weight << *symbol : 1;
      if (count > largest_block_ - cells_.size()) return false;
      cells_.insert(cells_.end(), count, is_run ? recent[0] : move_to_front(recent, *symbol - 1U));
      weight = is_run ? 2 * weight : 1;
    }
    return false;
  }

  // Inverts the transform: above its byte, each cell gets the index of the cell that follows it in the text.
  void link_cells() {
    std::array<uint32_t, 256> starts{};
    for (const uint32_t cell : cells_) ++starts[cell];
    std::exclusive_scan(starts.begin(), starts.end(), starts.begin(), 0U);
    for (uint32_t i = 0; i < cells_.size(); ++i) cells_[starts[cells_[i] & 0xff]++] |= i << 8;
  }

  // Four equal bytes are followed by the number of further ones.
  bool write_some() {
    for (; left_ > 0 && out_.size() < kOutputSize; --left_) {
      const uint32_t byte = cells_[position_] & 0xff;
      position_ = cells_[position_] >> 8;
      if (repeats_ == 4) {
        out_.append(byte, last_);
        repeats_ = 0;
        continue;
      }
      repeats_ = static_cast<char>(byte) == last_ ? repeats_ + 1 : 1;
      last_ = static_cast<char>(byte);
      out_ += last_;
    }
    for (const char byte : out_) crc_ = crc_ << 8 ^ kBzip2CrcTable[crc_ >> 24 ^ static_cast<uint8_t>(byte)];
    if (left_ > 0) return true;
    stream_crc_ = std::rotl(stream_crc_, 1) ^ ~crc_;
    return ~crc_ == expected_crc_;
  }

  BitReader in_;
  size_t largest_block_ = 0;  // 0: between streams
  std::vector<uint32_t> cells_;
  size_t position_ = 0, left_ = 0;  // the next cell, and how many are not written yet
  uint32_t crc_ = 0, expected_crc_ = 0, stream_crc_ = 0;
  int repeats_ = 0;
  char last_ = 0;
  std::string out_;
};

}  // namespace

ByteSource decompress_bzip2(ByteSource source) {
  return [decoder = std::make_shared<Bzip2Decoder>(std::move(source))] { return decoder->next(); };
}

}  // namespace skerry::runtime
