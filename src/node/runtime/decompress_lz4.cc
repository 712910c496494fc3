// The LZ4 frame and block formats.
#include <memory>

#include "node/runtime/byte_reader.h"
#include "node/runtime/decompress.h"

namespace skerry::runtime {
namespace {

class Lz4Decoder {
 public:
  explicit Lz4Decoder(ByteSource source) : in_(std::move(source)) {}

  Result<std::string_view> next() {
    out_.erase(0, out_.size() - std::min(out_.size(), kWindow));
    const size_t start = out_.size();
    while (out_.size() == start && (in_frame_ || !in_.at_end())) {
      const bool is_valid = in_frame_ ? read_block() : read_frame_header();
      TRY(in_.status());
      if (!is_valid) return Error(Reason::kInvalid, "the LZ4 data is corrupt");
    }
    TRY(in_.status());
    return std::string_view(out_).substr(start);
  }

 private:
  static constexpr size_t kWindow = 1 << 16, kShortestMatch = 4, kChecksumSize = 4;
  static constexpr uint32_t kFrameMagic = 0x184d2204, kSkippableMagic = 0x184d2a50, kStoredBlock = 1U << 31;
  enum Flag : uint8_t { kDictionary = 1, kContentChecksum = 4, kContentSize = 8, kBlockChecksums = 16 };

  uint32_t word() {
    uint32_t value = 0;
    for (int shift = 0; shift < 32; shift += 8) value |= uint32_t{in_.byte()} << shift;
    return value;
  }

  bool read_frame_header() {
    const uint32_t magic = word();
    if ((magic & ~0xfU) == kSkippableMagic) {
      in_.skip(word());
      return true;
    }
    flags_ = in_.byte();
    const int size_code = in_.byte() >> 4 & 7;
    largest_block_ = size_t{1} << (8 + 2 * size_code);
    in_.skip((flags_ & kContentSize) != 0 ? 9 : 1);  // the last byte is the header's checksum
    in_frame_ = true;
    return magic == kFrameMagic && flags_ >> 6 == 1 && (flags_ & kDictionary) == 0 && size_code >= 4;
  }

  bool read_block() {
    const uint32_t header = word();
    if (header == 0) {
      in_frame_ = false;
      if ((flags_ & kContentChecksum) != 0) in_.skip(kChecksumSize);
      return true;
    }
    const size_t size = header & ~kStoredBlock;
    if (size > largest_block_) return false;
    block_.clear();
    in_.append_to((header & kStoredBlock) != 0 ? out_ : block_, size);
    if ((flags_ & kBlockChecksums) != 0) in_.skip(kChecksumSize);
    return expand(block_);
  }

  static size_t take_byte(std::string_view& block) {
    const auto value = static_cast<uint8_t>(block[0]);
    block.remove_prefix(1);
    return value;
  }

  // A length of 15 continues in the following bytes, up to the first that is not 255.
  static size_t take_length(std::string_view& block, size_t length) {
    for (size_t more = length == 15 ? 255 : 0; more == 255 && !block.empty(); length += more) more = take_byte(block);
    return length;
  }

  // A block is a series of literals, each but the last followed by a copy of earlier output.
  bool expand(std::string_view block) {
    const size_t limit = out_.size() + largest_block_;
    while (!block.empty()) {
      const size_t token = take_byte(block), literals = take_length(block, token >> 4);
      if (literals > block.size() || literals > limit - out_.size()) return false;
      out_ += block.substr(0, literals);
      block.remove_prefix(literals);
      if (block.size() < 2) return block.empty();
      size_t distance = take_byte(block);
      distance |= take_byte(block) << 8;
      size_t length = take_length(block, token & 15) + kShortestMatch;
      if (distance == 0 || distance > out_.size() || length > limit - out_.size()) return false;
      // A copy may overlap its own output, which repeats the pattern.
      for (const size_t from = out_.size() - distance; length > 0;) {
        const size_t step = std::min(length, out_.size() - from);
        out_.append(out_, from, step);
        length -= step;
      }
    }
    return true;
  }

  ByteReader in_;
  std::string block_, out_;  // `out_` starts with the window of earlier output
  size_t largest_block_ = 0;
  uint8_t flags_ = 0;
  bool in_frame_ = false;
};

}  // namespace

ByteSource decompress_lz4(ByteSource source) {
  return [decoder = std::make_shared<Lz4Decoder>(std::move(source))] { return decoder->next(); };
}

}  // namespace skerry::runtime
