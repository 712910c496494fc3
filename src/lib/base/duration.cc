#include "lib/base/duration.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <optional>

namespace skerry {
namespace {

constexpr uint64_t kSecond = 1'000'000'000, kMinute = 60 * kSecond, kHour = 60 * kMinute;
constexpr uint64_t kMost = uint64_t{1} << 63;  // of a negative one; a positive one ends just before
constexpr std::chrono::hours kDurationLimit(1'000'000);

struct Unit {
  std::string_view name;
  uint64_t nanoseconds;
};
constexpr Unit kUnits[] = {{"ns", 1},         {"us", 1000},   {"\u00b5s", 1000}, {"\u03bcs", 1000},
                           {"ms", 1'000'000}, {"s", kSecond}, {"m", kMinute},    {"h", kHour}};

bool is_digit(char c) { return c >= '0' && c <= '9'; }

// "1.5" of 1500 in units of 1000.
std::string in_units(uint64_t value, uint64_t unit) {
  std::string text = std::to_string(value / unit);
  if (const uint64_t rest = value % unit; rest != 0) {
    std::string fraction = std::to_string(unit + rest).substr(1);
    fraction.erase(fraction.find_last_not_of('0') + 1);
    text += "." + fraction;
  }
  return text;
}

// As package time does it: bytes that are not plain ASCII are escaped.
std::string quoted_bytes(std::string_view text) {
  constexpr const char* kHex = "0123456789abcdef";
  std::string out = "\"";
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte >= 0x80 || byte < ' ') {
      out += {'\\', 'x', kHex[byte >> 4], kHex[byte & 15]};
    } else {
      if (c == '"' || c == '\\') out += '\\';
      out += c;
    }
  }
  return out + '"';
}

struct Amount {
  uint64_t whole = 0, part = 0;
  double scale = 1;  // what `part` has to be divided by
};

// Taken from the front of `rest`; nothing where there is none, or one that is too large.
std::optional<Amount> take_amount(std::string_view& rest) {
  Amount n;
  size_t at = 0, digits = 0;
  for (; at < rest.size() && is_digit(rest[at]); ++at, ++digits) {
    if (n.whole > kMost / 10) return std::nullopt;
    n.whole = n.whole * 10 + static_cast<uint64_t>(rest[at] - '0');
  }
  if (at < rest.size() && rest[at] == '.')
    for (++at; at < rest.size() && is_digit(rest[at]); ++at, ++digits)
      if (n.part < kMost / 10 - 1) n.part = n.part * 10 + static_cast<uint64_t>(rest[at] - '0'), n.scale *= 10;
  if (digits == 0) return std::nullopt;
  rest.remove_prefix(at);
  return n;
}

}  // namespace

std::string format_duration(std::chrono::nanoseconds duration) {
  const int64_t count = duration.count();
  const uint64_t n = count < 0 ? -static_cast<uint64_t>(count) : static_cast<uint64_t>(count);
  const std::string sign = count < 0 ? "-" : "";
  if (n == 0) return "0s";
  if (n < 1000) return sign + std::to_string(n) + "ns";
  if (n < 1'000'000) return sign + in_units(n, 1000) + "\u00b5s";
  if (n < kSecond) return sign + in_units(n, 1'000'000) + "ms";
  const std::string hours = n < kHour ? "" : std::to_string(n / kHour) + "h";
  const std::string minutes = n < kMinute ? "" : std::to_string(n / kMinute % 60) + "m";
  return sign + hours + minutes + in_units(n % kMinute, kSecond) + "s";
}

Result<std::chrono::nanoseconds> parse_exact_duration(std::string_view text) {
  const auto bad = [&](const std::string& what) {
    return Error(Reason::kBadRequest, "time: " + what + "duration " + quoted_bytes(text));
  };
  std::string_view rest = text;
  const bool negative = rest.starts_with('-');
  if (negative || rest.starts_with('+')) rest.remove_prefix(1);
  if (rest == "0") return std::chrono::nanoseconds(0);
  if (rest.empty()) return bad("invalid ");
  uint64_t sum = 0;
  while (!rest.empty()) {
    const auto number = take_amount(rest);
    if (!number) return bad("invalid ");
    const std::string_view name = rest.substr(0, rest.find_first_of(".0123456789"));
    rest.remove_prefix(name.size());
    if (name.empty()) return bad("missing unit in ");
    const auto* unit = std::find_if(std::begin(kUnits), std::end(kUnits), [&](auto& u) { return u.name == name; });
    if (unit == std::end(kUnits)) return bad("unknown unit " + quoted_bytes(name) + " in ");
    if (number->whole > kMost / unit->nanoseconds) return bad("invalid ");
    const auto part = static_cast<double>(number->part) * (static_cast<double>(unit->nanoseconds) / number->scale);
    const uint64_t amount = number->whole * unit->nanoseconds + static_cast<uint64_t>(part);
    if (amount > kMost - sum) return bad("invalid ");
    sum += amount;
  }
  if (negative) return std::chrono::nanoseconds(static_cast<int64_t>(-sum));
  if (sum == kMost) return bad("invalid ");
  return std::chrono::nanoseconds(static_cast<int64_t>(sum));
}

Result<std::chrono::nanoseconds> parse_duration(std::string_view text) {
  return std::clamp<std::chrono::nanoseconds>(TRY(parse_exact_duration(text)), -kDurationLimit, kDurationLimit);
}

std::chrono::seconds limited_seconds(int64_t count) {
  return std::clamp<std::chrono::seconds>(std::chrono::seconds(count), -kDurationLimit, kDurationLimit);
}

}  // namespace skerry
