// CRC-32 for what is kept on a disk: it tells of damage, not of forgery. And it tells which bit it was, if it was one.
#pragma once

#include <zlib.h>

#include <bit>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace skerry {

// `before`: the sum of what precedes these bytes.
inline uint32_t crc_of(std::string_view bytes, uint32_t before = 0) {
  if (bytes.empty()) return before;  // zlib takes a null pointer for a new beginning
  return static_cast<uint32_t>(::crc32_z(before, reinterpret_cast<const Bytef*>(bytes.data()), bytes.size()));
}

// Makes `bytes` what had the sum `written`, if they differ from that in one bit, or the sum does. Other damage is taken
// for one bit as often as there are bits in 2^32: once in 100,000 times for 5 kB.
inline bool mend_bit(std::string& bytes, uint32_t written, uint32_t before = 0) {
  const uint32_t difference = crc_of(bytes, before) ^ written;
  if (std::popcount(difference) <= 1) return true;
  // What a bit does to the sum depends only on how far from the end it stands.
  uint32_t effect = 1;
  for (uint64_t back = 0; back < uint64_t{bytes.size()} * 8; ++back) {
    effect = effect >> 1 ^ (effect & 1 ? 0xedb88320 : 0);
    if (effect != difference) continue;
    char& byte = bytes[bytes.size() - 1 - static_cast<size_t>(back / 8)];
    byte = static_cast<char>(byte ^ 0x80 >> back % 8);
    return true;
  }
  return false;
}

// A text with its sum in a last line of 32 spaces and tabs. Earlier versions read over white space, and leave it out
// when they write the text anew, so they neither stumble over a sum nor leave one behind that is out of date.
inline std::string with_checksum(std::string text) {
  const uint32_t sum = crc_of(text);
  text += '\n';
  for (int bit = 0; bit < 32; ++bit) text += sum >> bit & 1 ? '\t' : ' ';
  return text;
}

// The text as it was given to with_checksum(); nothing if it is damaged by more than a bit. One that has no such line
// is taken as it is.
inline std::optional<std::string> without_checksum(std::string text) {
  if (text.size() < 33) return text;
  const size_t end = text.size() - 33;
  uint32_t sum = 0;
  int strange = text[end] != '\n';
  for (size_t bit = 0; bit < 32; ++bit) {
    const char c = text[end + 1 + bit];
    if (c == '\t') sum |= uint32_t{1} << bit;
    else if (c != ' ') ++strange;
  }
  if (strange > 1) return text;
  text.resize(end);
  if (!mend_bit(text, sum)) return std::nullopt;
  return text;
}

}  // namespace skerry
