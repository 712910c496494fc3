#include "lib/cel/format.h"

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <vector>

#include "lib/base/strings.h"
#include "lib/cel/evaluation.h"
#include "lib/cel/time.h"

namespace skerry::cel {
namespace {

constexpr size_t kMaxPrecision = 1000;

// Both as English has them, which is what Kubernetes prints: 1,234.500 and 1.234500×10⁰³.
std::string number(double value, size_t precision, bool scientific) {
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value > 0 ? "∞" : "-∞";
  std::string out(400 + precision, '\0');
  int length = std::snprintf(out.data(), out.size(), scientific ? "%.*e" : "%.*f", static_cast<int>(precision), value);
  out.resize(static_cast<size_t>(length));
  if (!scientific) {
    size_t begin = out[0] == '-' ? 1 : 0;
    for (size_t at = std::min(out.find('.'), out.size()); at > begin + 3;) out.insert(at -= 3, ",");
    return out;
  }
  size_t e = out.find('e');
  std::string exponent = out.substr(e + 1);
  out = out.substr(0, e) + "×10";
  constexpr const char* kRaised[] = {"⁰", "¹", "²", "³", "⁴", "⁵", "⁶", "⁷", "⁸", "⁹"};
  for (char c : exponent) out += c == '-' ? "⁻" : c == '+' ? "" : kRaised[c - '0'];
  return out;
}

std::string in_base(const Value& v, int base, bool upper) {
  bool negative = v.is(Kind::kInt) && v.integer() < 0;
  uint64_t rest = negative ? 0 - v.natural() : v.natural();
  std::string out;
  do out += (upper ? "0123456789ABCDEF" : "0123456789abcdef")[rest % static_cast<uint64_t>(base)];
  while ((rest /= static_cast<uint64_t>(base)) != 0);
  if (negative) out += '-';
  return {out.rbegin(), out.rend()};
}

// Numbers of one kilobyte may stand in a list thousands of times.
void append(Evaluation& e, std::string& out, std::string_view text) {
  e.hold(text.size());
  out += text;
}

// A part of a list or map: as a literal of the language. False for what has none.
bool literal(Evaluation& e, const Value& v, std::string& out);

// `whole`: the value itself is wanted, not a part of another one.
bool text_of(Evaluation& e, const Value& v, std::string& out) {
  e.spend(4);
  switch (v.kind()) {
    case Kind::kList:
      out += '[';
      for (size_t i = 0; i < v.size(); ++i) {
        if (i > 0) out += ", ";
        if (!literal(e, v.at(e, i), out)) return false;
      }
      out += ']';
      return true;
    case Kind::kMap: {
      if (v.declared() != nullptr && v.declared()->kind == Kind::kObject) return false;
      Value keys = v.keys(e);
      std::vector<std::string> entries;
      for (size_t i = 0; i < keys.size(); ++i) {
        std::string& entry = entries.emplace_back();
        Value key = keys.at(e, i);
        if (!literal(e, key, entry)) return false;
        entry += ':';
        if (!literal(e, *v.find(e, key), entry)) return false;
      }
      std::sort(entries.begin(), entries.end());
      out += "{" + join(entries, ", ") + "}";
      return true;
    }
    case Kind::kOpaque:
      return false;
    default:
      append(e, out, display(e, v));
      return true;
  }
}

bool literal(Evaluation& e, const Value& v, std::string& out) {
  switch (v.kind()) {
    case Kind::kString:
      e.hold(v.size());
      out += quote(v.text());
      return true;
    case Kind::kBytes:
      e.hold(v.size());
      out += "b" + quote(v.text());
      return true;
    case Kind::kDouble: {
      char text[400];
      std::snprintf(text, sizeof text, "%.6f", v.real());
      append(e, out, std::isfinite(v.real()) ? text : quote(format_double(v.real())));
      return true;
    }
    case Kind::kTimestamp:
    case Kind::kDuration:
      append(e, out, (v.is(Kind::kDuration) ? "duration(" : "timestamp(") + quote(display(e, v)) + ")");
      return true;
    default:
      return text_of(e, v, out);
  }
}

const char* const kOnlyText =
    "string clause can only be used on strings, bools, bytes, ints, doubles, maps, lists, types, durations, and "
    "timestamps";

// Why the value does not fit the clause; null if it was written.
const char* clause(Evaluation& e, char c, size_t precision, const Value& v, std::string& out) {
  bool whole = v.is(Kind::kInt) || v.is(Kind::kUint);
  std::string_view word = v.is(Kind::kString) ? v.text() : "";
  switch (c) {
    case 's':
      return text_of(e, v, out) ? nullptr : kOnlyText;
    case 'd':
      if (!whole) return "decimal clause can only be used on integers";
      out += display(e, v);
      return nullptr;
    case 'f':
    case 'e': {
      bool special = word == "NaN" || word == "Infinity" || word == "-Infinity";
      if (!v.is(Kind::kDouble) && !special)
        return c == 'f' ? "fixed-point clause can only be used on doubles"
                        : "scientific clause can only be used on doubles";
      double infinity = word.starts_with('-') ? -HUGE_VAL : HUGE_VAL;
      out += number(!special ? v.real() : word == "NaN" ? std::nan("") : infinity, precision, c == 'e');
      return nullptr;
    }
    case 'b':
      if (!whole && !v.is(Kind::kBool)) return "only integers and bools can be formatted as binary";
      out += in_base(v, 2, false);
      return nullptr;
    case 'o':
      if (!whole) return "octal clause can only be used on integers";
      out += in_base(v, 8, false);
      return nullptr;
    default: {
      bool bytes = v.is(Kind::kString) || v.is(Kind::kBytes);
      if (!whole && !bytes) return "only integers, byte buffers, and strings can be formatted as hex";
      if (bytes) e.hold(2 * v.size());
      std::string hex = bytes ? hex_encode(v.text()) : in_base(v, 16, false);
      if (c == 'X') std::transform(hex.begin(), hex.end(), hex.begin(), [](char h) { return h >= 'a' ? h - 32 : h; });
      out += hex;
      return nullptr;
    }
  }
}

}  // namespace

std::string quote(std::string_view text) {
  std::string out = "\"";
  for (char c : text) {
    size_t special = std::string_view("\a\b\f\n\r\t\v\\\"").find(c);
    if (special == std::string_view::npos) out += c;
    else out += '\\', out += "abfnrtv\\\""[special];
  }
  return out + '"';
}

Value format(Evaluation& e, const Value* args) {
  std::string_view text = args[0].text();
  e.hold(text.size());
  std::string out;
  size_t next = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      out += text[i];
      continue;
    }
    if (++i == text.size()) return Value::error("unexpected end of string");
    if (text[i] == '%') {
      out += '%';
      continue;
    }
    if (next >= args[1].size()) return e.error("index " + std::to_string(next) + " out of range");
    size_t precision = 6;
    if (text[i] == '.') {
      precision = 0;
      for (++i; i < text.size() && text[i] >= '0' && text[i] <= '9'; ++i)
        precision = std::min(precision * 10 + static_cast<size_t>(text[i] - '0'), kMaxPrecision + 1);
      if (i == text.size()) return Value::error("could not find end of precision specifier");
      if (precision > kMaxPrecision) return Value::error("precision exceeds maximum allowed precision 1000");
    }
    if (std::string_view("sdfeboxX").find(text[i]) == std::string_view::npos)
      return e.error("could not parse formatting clause: unrecognized formatting clause \"" + std::string(1, text[i]) +
                     "\"");
    Value v = args[1].at(e, next++);
    size_t before = out.size();
    if (const char* why = clause(e, text[i], precision, v, out))
      return e.error("error during formatting: " + std::string(why) + ", was given " + std::string(type_name(v)));
    e.spend((out.size() - before) / 4);
    if (out.size() > 16 << 20) return Value::error("formatted text is too long");
  }
  return e.string(out);
}

}  // namespace skerry::cel
