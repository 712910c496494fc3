// Searches that look at 16 bytes at a time, with the vector instructions of whichever CPU they are compiled for.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>

namespace skerry {
namespace detail {

static_assert(std::endian::native == std::endian::little);
using ByteBlock = signed char __attribute__((vector_size(16)));

inline ByteBlock load_block(const char* at) {
  ByteBlock block;
  std::memcpy(&block, at, sizeof block);
  return block;
}

// Bit i is set if lane i is. Each lane is all ones or zero.
template <class Lanes>
uint64_t bits_of_lanes(Lanes lanes) {
#ifdef __SSE2__
  using Chars = char __attribute__((vector_size(16)));
  return static_cast<unsigned>(__builtin_ia32_pmovmskb128(std::bit_cast<Chars>(lanes)));
#else
  uint64_t halves[2];
  std::memcpy(halves, &lanes, sizeof halves);
  const auto gather = [](uint64_t half) { return (half & 0x8040201008040201) * 0x0101010101010101 >> 56; };
  return gather(halves[0]) | gather(halves[1]) << 8;
#endif
}

// The index of the first lane that is set, or 16. Each lane is all ones or zero.
template <class Lanes>
inline size_t first_lane(Lanes lanes) {
#ifdef __SSE2__
  const uint64_t bits = bits_of_lanes(lanes);
  return bits != 0 ? static_cast<size_t>(std::countr_zero(bits)) : 16;
#else
  uint64_t halves[2];
  std::memcpy(halves, &lanes, sizeof halves);
  if (halves[0] != 0) return static_cast<size_t>(std::countr_zero(halves[0])) / 8;
  return halves[1] != 0 ? 8 + static_cast<size_t>(std::countr_zero(halves[1])) / 8 : 16;
#endif
}

}  // namespace detail

// Returns the first byte that passes `test`, or `end`. The test is given one signed byte or a vector of them, so it is
// a generic lambda that combines comparisons with | and &. Bytes outside ASCII are negative.
template <class Test>
[[gnu::always_inline]] inline const char* find_byte(const char* at, const char* end, Test test) {
  for (; end - at >= 16; at += 16)
    if (const size_t lane = detail::first_lane(test(detail::load_block(at))); lane < 16) return at + lane;
  while (at != end && !test(static_cast<signed char>(*at))) ++at;
  return at;
}

// Bit i is set if at[i] passes `test`, which is as for find_byte(). All 64 bytes must be readable.
template <class Test>
[[gnu::always_inline]] inline uint64_t mark_64_bytes(const char* at, Test test) {
  const auto marks = [&](int offset) { return detail::bits_of_lanes(test(detail::load_block(at + offset))) << offset; };
  return marks(0) | marks(16) | marks(32) | marks(48);
}

// Returns how many of the first `most` bytes are equal in `a` and `b`, before the first that differs.
inline size_t common_prefix_size(const char* a, const char* b, size_t most) {
  size_t size = 0;
  for (; most - size >= 16; size += 16)
    if (const size_t lane = detail::first_lane(detail::load_block(a + size) != detail::load_block(b + size)); lane < 16)
      return size + lane;
  while (size < most && a[size] == b[size]) ++size;
  return size;
}

}  // namespace skerry
