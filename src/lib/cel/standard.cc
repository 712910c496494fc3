// The functions of the language itself.
#include <charconv>
#include <cmath>

#include "lib/base/decimal.h"
#include "lib/cel/library.h"
#include "lib/cel/time.h"

namespace skerry::cel {
namespace standard {
namespace {

Value no_conversion(Evaluation& e, const Value& from, const char* to) {
  return e.error("type conversion error from '" + std::string(type_name(from)) + "' to '" + to + "'");
}

Value same_value(Evaluation&, const Value* a) { return a[0]; }
Value size(Evaluation& e, const Value* a) {
  if (a[0].is(Kind::kString)) e.spend(a[0].size() / 16);
  return Value::integer(static_cast<int64_t>(a[0].is(Kind::kString) ? code_points(a[0].text()) : a[0].size()));
}

template <class T>
bool whole_number(std::string_view text, T& out) {
  if (text.starts_with('+')) text.remove_prefix(1);
  if (text.starts_with('+') || text.empty()) return false;
  auto [end, fault] = std::from_chars(text.data(), text.data() + text.size(), out);
  return fault == std::errc() && end == text.data() + text.size();
}

Value to_int(Evaluation& e, const Value* a) {
  int64_t out = 0;
  switch (a[0].kind()) {
    case Kind::kUint:
      if (a[0].natural() > INT64_MAX) return Value::error("integer overflow");
      return Value::integer(static_cast<int64_t>(a[0].natural()));
    case Kind::kDouble:
      if (!(a[0].real() > -9223372036854775808.0 && a[0].real() < 9223372036854775808.0))
        return Value::error("integer overflow");
      return Value::integer(static_cast<int64_t>(a[0].real()));
    case Kind::kString:
      return whole_number(a[0].text(), out) ? Value::integer(out) : no_conversion(e, a[0], "int");
    default:  // seconds, or nanoseconds
      return Value::integer(a[0].integer());
  }
}

Value to_uint(Evaluation& e, const Value* a) {
  uint64_t out = 0;
  switch (a[0].kind()) {
    case Kind::kInt:
      if (a[0].integer() < 0) return Value::error("unsigned integer overflow");
      return Value::natural(a[0].natural());
    case Kind::kDouble:
      if (!(a[0].real() >= 0 && a[0].real() < 18446744073709551616.0)) return Value::error("unsigned integer overflow");
      return Value::natural(static_cast<uint64_t>(a[0].real()));
    default:
      return whole_number(a[0].text(), out) ? Value::natural(out) : no_conversion(e, a[0], "uint");
  }
}

Value to_double(Evaluation& e, const Value* a) {
  if (a[0].is(Kind::kInt)) return Value::real(static_cast<double>(a[0].integer()));
  if (a[0].is(Kind::kUint)) return Value::real(static_cast<double>(a[0].natural()));
  std::string_view text = a[0].text(), word = text;
  double sign = text.starts_with('-') ? -1 : 1;
  if (word.starts_with('-') || word.starts_with('+')) word.remove_prefix(1);
  if (word == "NaN" || word == "nan") return Value::real(std::nan(""));
  if (word == "Infinity" || word == "Inf" || word == "inf" || word == "infinity")
    return Value::real(sign * std::numeric_limits<double>::infinity());
  auto out = parse_double(text);
  return out ? Value::real(*out) : no_conversion(e, a[0], "double");
}

Value to_bool(Evaluation& e, const Value* a) {
  for (std::string_view yes : {"true", "True", "TRUE", "t", "T", "1"})
    if (a[0].text() == yes) return Value::boolean(true);
  for (std::string_view no : {"false", "False", "FALSE", "f", "F", "0"})
    if (a[0].text() == no) return Value::boolean(false);
  return no_conversion(e, a[0], "bool");
}

bool is_utf8(std::string_view text) {
  for (size_t i = 0; i < text.size();) {
    auto c = static_cast<unsigned char>(text[i]);
    size_t length = c < 0x80 ? 1 : c < 0xc2 ? 0 : c < 0xe0 ? 2 : c < 0xf0 ? 3 : c < 0xf5 ? 4 : 0;
    if (length == 0 || i + length > text.size()) return false;
    uint32_t code = length == 1 ? c : c & (0x7fu >> length);
    for (size_t k = 1; k < length; ++k) {
      if ((text[i + k] & 0xc0) != 0x80) return false;
      code = code << 6 | (static_cast<unsigned char>(text[i + k]) & 0x3f);
    }
    if ((length == 3 && code < 0x800) || (length == 4 && code < 0x10000) || code > 0x10ffff ||
        (code >= 0xd800 && code < 0xe000))
      return false;
    i += length;
  }
  return true;
}

Value to_string(Evaluation& e, const Value* a) {
  if (a[0].is(Kind::kString)) return a[0];
  if (!a[0].is(Kind::kBytes)) return e.string(display(e, a[0]));
  e.spend(a[0].size());
  if (!is_utf8(a[0].text())) return Value::error("invalid UTF-8 in bytes, cannot convert to string");
  return Value::string(a[0].text());
}

Value to_timestamp(Evaluation& e, const Value* a) {
  if (a[0].is(Kind::kString)) return parse_timestamp(e, a[0].text());
  if (a[0].integer() < kFirstSecond || a[0].integer() > kLastSecond) return Value::error("timestamp overflow");
  return Value::timestamp(a[0].integer(), 0);
}

Value matches(Evaluation& e, const Value* a) {
  std::string why;
  const Regex* regex = e.regex(a[1].text(), why);
  if (regex == nullptr) return e.error(why);
  e.spend(a[0].size() * (1 + regex->steps() / 8));
  return Value::boolean(regex->search(a[0].text()));
}

template <TimePart part>
Value get(Evaluation& e, const Value* a) {
  return time_part(e, a[0], part, "");
}
template <TimePart part>
Value get_in_zone(Evaluation& e, const Value* a) {
  return time_part(e, a[0], part, a[1].text());
}
template <int64_t unit>
Value in_units(Evaluation&, const Value* a) {
  return Value::integer(a[0].integer() / unit);
}

const Function kFunctions[] = {
    {"size", "(string) int", Cost::kOne, size},
    {"size", "(bytes) int", Cost::kOne, size},
    {"size", "(list<A>) int", Cost::kOne, size},
    {"size", "(map<A,B>) int", Cost::kOne, size},
    {"size", "string.() int", Cost::kOne, size},
    {"size", "bytes.() int", Cost::kOne, size},
    {"size", "list<A>.() int", Cost::kOne, size},
    {"size", "map<A,B>.() int", Cost::kOne, size},

    {"type", "(A) type<A>", Cost::kOne, [](Evaluation&, const Value* a) { return Value::type(type_of(a[0])); }},
    {"dyn", "(A) dyn", Cost::kOne, same_value},
    {"bool", "(bool) bool", Cost::kOne, same_value},
    {"bool", "(string) bool", Cost::kOne, to_bool},
    {"bytes", "(bytes) bytes", Cost::kOne, same_value},
    {"bytes", "(string) bytes", Cost::kToBytes, [](Evaluation&, const Value* a) { return Value::bytes(a[0].text()); }},
    {"double", "(double) double", Cost::kOne, same_value},
    {"double", "(int) double", Cost::kOne, to_double},
    {"double", "(uint) double", Cost::kOne, to_double},
    {"double", "(string) double", Cost::kOne, to_double},
    {"int", "(int) int", Cost::kOne, same_value},
    {"int", "(uint) int", Cost::kOne, to_int},
    {"int", "(double) int", Cost::kOne, to_int},
    {"int", "(string) int", Cost::kOne, to_int},
    {"int", "(timestamp) int", Cost::kOne, to_int},
    {"int", "(duration) int", Cost::kOne, to_int},
    {"uint", "(uint) uint", Cost::kOne, same_value},
    {"uint", "(int) uint", Cost::kOne, to_uint},
    {"uint", "(double) uint", Cost::kOne, to_uint},
    {"uint", "(string) uint", Cost::kOne, to_uint},
    {"string", "(string) string", Cost::kOne, same_value},
    {"string", "(bool) string", Cost::kOne, to_string},
    {"string", "(int) string", Cost::kOne, to_string},
    {"string", "(uint) string", Cost::kOne, to_string},
    {"string", "(double) string", Cost::kOne, to_string},
    {"string", "(bytes) string", Cost::kToString, to_string},
    {"string", "(timestamp) string", Cost::kOne, to_string},
    {"string", "(duration) string", Cost::kOne, to_string},
    {"timestamp", "(timestamp) timestamp", Cost::kOne, same_value},
    {"timestamp", "(string) timestamp", Cost::kOne, to_timestamp},
    {"timestamp", "(int) timestamp", Cost::kOne, to_timestamp},
    {"duration", "(duration) duration", Cost::kOne, same_value},
    {"duration", "(string) duration", Cost::kOne,
     [](Evaluation& e, const Value* a) { return parse_duration(e, a[0].text()); }},

    {"contains", "string.(string) bool", Cost::kContains,
     [](Evaluation& e, const Value* a) {
       e.spend(a[0].size() * (1 + a[1].size() / 16) / 16);
       return Value::boolean(a[0].text().find(a[1].text()) != std::string_view::npos);
     }},
    {"startsWith", "string.(string) bool", Cost::kSecond,
     [](Evaluation&, const Value* a) { return Value::boolean(a[0].text().starts_with(a[1].text())); }},
    {"endsWith", "string.(string) bool", Cost::kSecond,
     [](Evaluation&, const Value* a) { return Value::boolean(a[0].text().ends_with(a[1].text())); }},
    {"matches", "string.(string) bool", Cost::kMatch, matches},
    {"matches", "(string, string) bool", Cost::kOne, matches},  // cel-go prices only the method

    {"getFullYear", "timestamp.() int", Cost::kOne, get<TimePart::kYear>},
    {"getFullYear", "timestamp.(string) int", Cost::kOne, get_in_zone<TimePart::kYear>},
    {"getMonth", "timestamp.() int", Cost::kOne, get<TimePart::kMonth>},
    {"getMonth", "timestamp.(string) int", Cost::kOne, get_in_zone<TimePart::kMonth>},
    {"getDayOfYear", "timestamp.() int", Cost::kOne, get<TimePart::kDayOfYear>},
    {"getDayOfYear", "timestamp.(string) int", Cost::kOne, get_in_zone<TimePart::kDayOfYear>},
    {"getDayOfMonth", "timestamp.() int", Cost::kOne, get<TimePart::kDayOfMonth>},
    {"getDayOfMonth", "timestamp.(string) int", Cost::kOne, get_in_zone<TimePart::kDayOfMonth>},
    {"getDate", "timestamp.() int", Cost::kOne, get<TimePart::kDate>},
    {"getDate", "timestamp.(string) int", Cost::kOne, get_in_zone<TimePart::kDate>},
    {"getDayOfWeek", "timestamp.() int", Cost::kOne, get<TimePart::kDayOfWeek>},
    {"getDayOfWeek", "timestamp.(string) int", Cost::kOne, get_in_zone<TimePart::kDayOfWeek>},
    {"getHours", "timestamp.() int", Cost::kOne, get<TimePart::kHours>},
    {"getHours", "timestamp.(string) int", Cost::kOne, get_in_zone<TimePart::kHours>},
    {"getHours", "duration.() int", Cost::kOne, in_units<3'600'000'000'000>},
    {"getMinutes", "timestamp.() int", Cost::kOne, get<TimePart::kMinutes>},
    {"getMinutes", "timestamp.(string) int", Cost::kOne, get_in_zone<TimePart::kMinutes>},
    {"getMinutes", "duration.() int", Cost::kOne, in_units<60'000'000'000>},
    {"getSeconds", "timestamp.() int", Cost::kOne, get<TimePart::kSeconds>},
    {"getSeconds", "timestamp.(string) int", Cost::kOne, get_in_zone<TimePart::kSeconds>},
    {"getSeconds", "duration.() int", Cost::kOne, in_units<1'000'000'000>},
    {"getMilliseconds", "timestamp.() int", Cost::kOne, get<TimePart::kMillis>},
    {"getMilliseconds", "timestamp.(string) int", Cost::kOne, get_in_zone<TimePart::kMillis>},
    {"getMilliseconds", "duration.() int", Cost::kOne, in_units<1'000'000>},
};

}  // namespace
}  // namespace standard

std::span<const Function> standard_functions() { return standard::kFunctions; }

}  // namespace skerry::cel
