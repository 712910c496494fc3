// Numbers of Go templates that are more than an int or a float64: literals, and named types such as time.Duration.
#pragma once

#include <optional>
#include <string_view>

#include "lib/gotemplate/go_value.h"

namespace skerry::output::go_template {

// A struct with this entry is a named integer type: it prints as its "String" but counts and compares as that number.
inline constexpr char kUnderlyingEntry[] = "#";

inline bool is_struct(const Value& value) { return value.type() != nullptr && value.type()->is_struct; }
// The number of a named integer; any other value itself.
inline const Value& underlying(const Value& value) {
  const Value* number = is_struct(value) ? value.find(kUnderlyingEntry) : nullptr;
  return number != nullptr ? *number : value;
}

// As strconv.ParseFloat without infinities: also "0x1.8p-1", and "1_000".
std::optional<double> parse_go_float(std::string_view text);

// "2i" or "1+2i" as a complex128, which can be printed and tested for equality. Nothing if it is malformed.
std::optional<std::pair<double, double>> parse_complex(std::string_view text);
Value complex_value(Heap& heap, std::pair<double, double> number);

}  // namespace skerry::output::go_template
