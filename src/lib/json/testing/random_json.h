// Generators of JSON values for property tests. They favour the values that encoders and parsers get wrong.
#pragma once

#include <bit>
#include <cmath>
#include <cstdint>
#include <string>
#include <string_view>

#include "lib/base/testing/property.h"
#include "lib/json/json.h"

namespace skerry::test_support {

// Valid UTF-8, possibly empty.
inline std::string awkward_string(Random& random) {
  using namespace std::string_view_literals;
  // clang-format off
  static constexpr std::string_view kPieces[] = {
      // White space and line breaks.
      " ", " ", "  ", "\t", "\n", "\n", "\n\n", "\r", "\r\n", "\u0085", "\u00a0", "\u2028", "\u2029",
      // YAML's indicators, and the escapes of JSON Pointer.
      ":", ": ", "#", " #", "-", "- ", "?", "? ", "'", "\"", "\\", "{", "}", "[", "]", ",", "&", "*", "!", "!!str", "|",
      ">", "%", "@", "`", "---", "...", "<<", "=", "~", "/", "~0", "~1",
      // Text that resembles another type.
      "null", "Null", "true", "yes", "No", "on", "OFF", "y", "n", "0", "1", "007", "08", "0x1F", "0o7", "0b1", "1_000",
      "+", ".", "1.5", "e3", "1e400", ".inf", ".NaN", "12:30", "2001-12-14", "T21:59:43Z", "18446744073709551616",
      // Control characters, and characters of two to four bytes.
      "\0"sv, "\x01", "\x04", "\x1b", "\x7f", "\u0080", "\u00e4", "\u0105", "\u20ac", "\ufeff", "\ufffd", "\uffff",
      "\U0001f600", "a", "word", "several plain words that reach the column where lines are folded"};
  // clang-format on
  std::string text;
  const uint64_t most = one_in(random, 12) ? 80 : 5;
  for (uint64_t left = random.below(most); left > 0; --left) text += pick(random, kPieces);
  return text;
}

// Small numbers, and the neighbours of powers of two, are likely.
inline int64_t awkward_integer(Random& random) {
  const uint64_t bits = random.below(64);
  const uint64_t magnitude = one_in(random, 2) ? (uint64_t{1} << bits) - random.below(2) : random.next() >> bits;
  return static_cast<int64_t>(one_in(random, 3) ? 0 - magnitude : magnitude);
}

// Finite, and not a whole number that an encoder would write as an integer.
inline double awkward_fraction(Random& random) {
  while (true) {
    const double value =
        one_in(random, 2) ? std::bit_cast<double>(random.next()) : static_cast<double>(awkward_integer(random)) / 1000;
    if (std::isfinite(value) && (value != std::trunc(value) || std::fabs(value) >= 1e21)) return value;
  }
}

enum class Nulls { kAllowed, kNone };

inline Json random_json(Random& random, int depth, Nulls nulls = Nulls::kAllowed);

inline Json random_json_object(Random& random, int depth, Nulls nulls = Nulls::kAllowed) {
  // With few keys, two objects often have one in common.
  static constexpr std::string_view kKeys[] = {"a", "b", "c", "0", "-", ""};
  Json object = Json::object();
  for (uint64_t left = random.below(5); left > 0; --left) {
    const std::string key = one_in(random, 2) ? awkward_string(random) : std::string(pick(random, kKeys));
    object[key] = random_json(random, depth - 1, nulls);
  }
  return object;
}

// At most `depth` levels of arrays and objects.
inline Json random_json(Random& random, int depth, Nulls nulls) {
  if (depth > 0 && !one_in(random, 3)) {
    if (!one_in(random, 3)) return random_json_object(random, depth, nulls);
    Json array = Json::array();
    for (uint64_t left = random.below(4); left > 0; --left) array.push_back(random_json(random, depth - 1, nulls));
    return array;
  }
  switch (random.below(8)) {
    case 0:
      return nulls == Nulls::kAllowed ? Json() : Json("null");
    case 1:
      return one_in(random, 2);
    case 2:
      return awkward_integer(random);
    case 3:
      return awkward_fraction(random);
    default:
      return awkward_string(random);
  }
}

}  // namespace skerry::test_support
