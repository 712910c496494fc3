#include "lib/gotemplate/go_number.h"

#include <cmath>
#include <cstdlib>

#include "lib/base/decimal.h"
#include "lib/json/go_format.h"

namespace skerry::output::go_template {

std::optional<double> parse_go_float(std::string_view text) {
  const bool negative = text.starts_with('-');
  std::string digits(text.substr(negative || text.starts_with('+') ? 1 : 0));
  std::erase(digits, '_');
  if (digits.empty() || digits[0] == '-' || digits[0] == '+') return std::nullopt;
  std::optional<double> number;
  if (!digits.starts_with("0x") && !digits.starts_with("0X")) {
    number = parse_double(digits);
  } else if (digits.find_first_of("pP") != std::string::npos) {
    char* end = nullptr;
    number = std::strtod(digits.c_str(), &end);
    if (end != digits.data() + digits.size() || !std::isfinite(*number)) return std::nullopt;
  }
  return number && negative ? -*number : number;
}

std::optional<std::pair<double, double>> parse_complex(std::string_view text) {
  if (!text.ends_with('i')) return std::nullopt;
  text.remove_suffix(1);
  if (const auto imaginary = parse_go_float(text)) return std::pair(0.0, *imaginary);
  // A sign may also be that of an exponent; there are at most four.
  for (size_t at = 0; (at = text.find_first_of("+-", at + 1)) != text.npos;) {
    const auto real = parse_go_float(text.substr(0, at)), imaginary = parse_go_float(text.substr(at));
    if (real && imaginary) return std::pair(*real, *imaginary);
  }
  return std::nullopt;
}

Value complex_value(Heap& heap, std::pair<double, double> number) {
  static constexpr NamedType kComplexType{.name = "complex128", .is_struct = true};
  const auto [real, imaginary] = number;
  const Value out = heap.map(&kComplexType);
  out.set("String", Value::string("(" + json::go_float(real) + (std::signbit(imaginary) ? "" : "+") +
                                  json::go_float(imaginary) + "i)"));
  if (real == 0 && imaginary == 0) out.set(kUnderlyingEntry, Value::real(0));  // so that it is false
  return out;
}

}  // namespace skerry::output::go_template
