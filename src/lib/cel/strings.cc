// Functions of texts. Positions count code points, not bytes.
#include <cmath>

#include "lib/base/decimal.h"
#include "lib/base/strings.h"
#include "lib/cel/format.h"
#include "lib/cel/lexer.h"
#include "lib/cel/library.h"

namespace skerry::cel {
namespace strings {
namespace {

bool begins(char c) { return (c & 0xc0) != 0x80; }

// The byte at which the code point with this number begins; npos behind the end.
size_t byte_at(std::string_view text, int64_t index) {
  for (size_t i = 0; i <= text.size(); ++i)
    if ((i == text.size() || begins(text[i])) && index-- == 0) return i;
  return std::string_view::npos;
}
int64_t index_at(std::string_view text, size_t byte) { return static_cast<int64_t>(code_points(text.substr(0, byte))); }

Value out_of_range(Evaluation& e, int64_t index) { return e.error("index out of range: " + std::to_string(index)); }

Value char_at(Evaluation& e, const Value* a) {
  e.spend(a[0].size() / 4);
  std::string_view text = a[0].text();
  size_t at = a[1].integer() < 0 ? std::string_view::npos : byte_at(text, a[1].integer());
  if (at == std::string_view::npos) return out_of_range(e, a[1].integer());
  size_t end = at + 1;
  while (end < text.size() && !begins(text[end])) ++end;
  return Value::string(text.substr(at, end - at));
}

Value substring(Evaluation& e, const Value* a, int64_t from, int64_t to) {
  e.spend(a[0].size() / 4);
  std::string_view text = a[0].text();
  if (from > to)
    return e.error("invalid substring range. start: " + std::to_string(from) + ", end: " + std::to_string(to));
  size_t begin = from < 0 ? std::string_view::npos : byte_at(text, from);
  if (begin == std::string_view::npos) return out_of_range(e, from);
  size_t end = to == INT64_MAX ? text.size() : byte_at(text, to);
  if (end == std::string_view::npos) return out_of_range(e, to);
  return Value::string(text.substr(begin, end - begin));
}

Value index_of(Evaluation& e, const Value* a, int64_t from) {
  std::string_view text = a[0].text(), what = a[1].text();
  e.spend(text.size() * (1 + what.size() / 16) / 4);
  if (from < 0) return out_of_range(e, from);
  size_t begin = byte_at(text, from);
  if (what.empty()) return Value::integer(begin == std::string_view::npos ? index_at(text, text.size()) : from);
  size_t at = begin == std::string_view::npos ? begin : text.find(what, begin);
  return Value::integer(at == std::string_view::npos ? -1 : index_at(text, at));
}

Value last_index_of(Evaluation& e, const Value* a, int64_t from) {
  std::string_view text = a[0].text(), what = a[1].text();
  e.spend(text.size() * (1 + what.size() / 16) / 4);
  if (from < 0) return out_of_range(e, from);
  size_t begin = from == INT64_MAX ? text.size() : byte_at(text, from);
  if (what.empty())
    return Value::integer(begin == std::string_view::npos ? index_at(text, text.size()) : index_at(text, begin));
  if (begin >= text.size() && from != INT64_MAX) return Value::integer(-1);
  size_t at = text.rfind(what, begin);
  return Value::integer(at == std::string_view::npos ? -1 : index_at(text, at));
}

template <char from, char to, int shift>
Value change_case(Evaluation& e, const Value* a) {
  e.spend(a[0].size() / 4);
  std::string_view text = a[0].text();
  char* out = static_cast<char*>(e.allocate(text.size()));
  for (size_t i = 0; i < text.size(); ++i)
    out[i] = text[i] >= from && text[i] <= to ? static_cast<char>(text[i] + shift) : text[i];
  return Value::string({out, text.size()});
}

Value replace(Evaluation& e, const Value* a, int64_t most) {
  std::string_view rest = a[0].text(), from = a[1].text(), to = a[2].text();
  std::string out;
  // An empty text stands before each code point and at the end.
  for (int64_t n = 0; most < 0 || n < most; ++n) {
    size_t at = from.empty() ? 0 : rest.find(from);
    if (at == std::string_view::npos) break;
    e.hold(4 + at + to.size());
    out.append(rest.substr(0, at)).append(to);
    rest.remove_prefix(at + from.size());
    if (!from.empty()) continue;
    if (rest.empty()) break;
    do out += rest.front(), rest.remove_prefix(1);
    while (!rest.empty() && !begins(rest.front()));
    if (rest.empty() && (most < 0 || n + 1 < most)) {
      out.append(to);
      break;
    }
  }
  e.hold(rest.size());
  return e.string(out.append(rest));
}

Value split(Evaluation& e, const Value* a, int64_t most) {
  std::string_view rest = a[0].text(), by = a[1].text();
  e.spend(rest.size());
  Value out = Value::list(e, 4);
  if (most == 0 || (by.empty() && rest.empty())) return out;
  while (most < 0 || static_cast<int64_t>(out.size()) + 1 < most) {
    size_t at = by.empty() ? byte_at(rest.substr(0, 5), 1) : rest.find(by);
    if (at == std::string_view::npos || (by.empty() && at == rest.size())) break;
    out = out.append(e, Value::string(rest.substr(0, at)));
    rest.remove_prefix(at + by.size());
  }
  return out.append(e, Value::string(rest));
}

Value join(Evaluation& e, const Value* a, std::string_view between) {
  std::string out;
  for (size_t i = 0; i < a[0].size(); ++i) {
    Value v = a[0].at(e, i);
    if (!v.is(Kind::kString)) return e.error("join: invalid input: " + display(e, v));
    e.hold(v.size() + between.size());
    if (i > 0) out += between;
    out += v.text();
  }
  return e.string(out);
}

// Unicode's white space, as Go trims it.
size_t space_at(std::string_view text) {
  if (text.empty()) return 0;
  if (text[0] == ' ' || (text[0] >= 9 && text[0] <= 13)) return 1;
  for (std::string_view s :
       {"\u0085", "\u00a0", "\u1680", "\u2000", "\u2001", "\u2002", "\u2003", "\u2004", "\u2005", "\u2006", "\u2007",
        "\u2008", "\u2009", "\u200a", "\u2028", "\u2029", "\u202f", "\u205f", "\u3000"})
    if (text.starts_with(s)) return s.size();
  return 0;
}

Value trim(Evaluation& e, const Value* a) {
  e.spend(a[0].size() / 4);
  std::string_view text = a[0].text();
  while (size_t n = space_at(text)) text.remove_prefix(n);
  for (bool more = true; more;) {
    more = false;
    for (size_t n = 1; n <= 3 && n <= text.size(); ++n)
      if (space_at(text.substr(text.size() - n)) == n) {
        text.remove_suffix(n);
        more = true;
        break;
      }
  }
  return Value::string(text);
}

Value find(Evaluation& e, const Value* a, int64_t most, bool only_one) {
  std::string why;
  const Regex* regex = e.regex(a[1].text(), why);
  if (regex == nullptr) return e.error("Illegal regex: " + why);
  std::string_view text = a[0].text();
  Value out = Value::list(e, 0);
  size_t at = 0, last_end = std::string_view::npos;
  while (at <= text.size() && (most < 0 || static_cast<int64_t>(out.size()) < most)) {
    const uint64_t each = 1 + regex->steps() / 8;
    e.afford((text.size() - at) * each);
    size_t read = 0;
    auto found = regex->find(text, at, &read);
    e.spend((read - at) * each + 1);
    if (!found) break;
    auto [begin, end] = *found;
    if (only_one) return Value::string(text.substr(begin, end - begin));
    // Go takes no empty match right behind another match.
    if (begin != end || begin != last_end) out = out.append(e, Value::string(text.substr(begin, end - begin)));
    last_end = end;
    at = end;
    if (begin == end) do
        ++at;
      while (at < text.size() && !begins(text[at]));
  }
  return only_one ? Value::string("") : out;
}

const Function kFunctions[] = {
    {"charAt", "string.(int) string", Cost::kOne, char_at},
    {"indexOf", "string.(string) int", Cost::kTraverse,
     [](Evaluation& e, const Value* a) { return index_of(e, a, 0); }},
    {"indexOf", "string.(string, int) int", Cost::kTraverse,
     [](Evaluation& e, const Value* a) { return index_of(e, a, a[2].integer()); }},
    {"lastIndexOf", "string.(string) int", Cost::kTraverse,
     [](Evaluation& e, const Value* a) { return last_index_of(e, a, INT64_MAX); }},
    {"lastIndexOf", "string.(string, int) int", Cost::kTraverse,
     [](Evaluation& e, const Value* a) { return last_index_of(e, a, a[2].integer()); }},
    {"lowerAscii", "string.() string", Cost::kFirstSame, change_case<'A', 'Z', 32>},
    {"upperAscii", "string.() string", Cost::kFirstSame, change_case<'a', 'z', -32>},
    {"replace", "string.(string, string) string", Cost::kReplace,
     [](Evaluation& e, const Value* a) { return replace(e, a, -1); }},
    {"replace", "string.(string, string, int) string", Cost::kReplace,
     [](Evaluation& e, const Value* a) { return replace(e, a, a[3].integer()); }},
    {"split", "string.(string) list<string>", Cost::kSplit,
     [](Evaluation& e, const Value* a) { return split(e, a, -1); }},
    {"split", "string.(string, int) list<string>", Cost::kSplit,
     [](Evaluation& e, const Value* a) { return split(e, a, a[2].integer()); }},
    {"substring", "string.(int) string", Cost::kFirstSame,
     [](Evaluation& e, const Value* a) { return substring(e, a, a[1].integer(), INT64_MAX); }},
    {"substring", "string.(int, int) string", Cost::kFirstSame,
     [](Evaluation& e, const Value* a) { return substring(e, a, a[1].integer(), a[2].integer()); }},
    {"trim", "string.() string", Cost::kFirstSame, trim},
    {"join", "list<string>.() string", Cost::kJoin, [](Evaluation& e, const Value* a) { return join(e, a, ""); }},
    {"join", "list<string>.(string) string", Cost::kJoin,
     [](Evaluation& e, const Value* a) { return join(e, a, a[1].text()); }},
    {"format", "string.(list<dyn>) string", Cost::kFirst, format},
    {"strings.quote", "(string) string", Cost::kQuote,
     [](Evaluation& e, const Value* a) {
       e.hold(a[0].size());
       return e.string(quote(a[0].text()));
     }},
    {"find", "string.(string) string", Cost::kMatch, [](Evaluation& e, const Value* a) { return find(e, a, 1, true); }},
    {"findAll", "string.(string) list<string>", Cost::kMatch,
     [](Evaluation& e, const Value* a) { return find(e, a, -1, false); }},
    {"findAll", "string.(string, int) list<string>", Cost::kMatch,
     [](Evaluation& e, const Value* a) { return find(e, a, a[2].integer(), false); }},
    {"base64.encode", "(bytes) string", Cost::kFirst,
     [](Evaluation& e, const Value* a) { return e.string(base64_encode(a[0].text())); }},
    {"base64.decode", "(string) bytes", Cost::kFirstSame,
     [](Evaluation& e, const Value* a) {
       // As in cel-go, line breaks are ignored and the padding is optional.
       std::string text(a[0].text());
       std::erase_if(text, [](char c) { return c == '\r' || c == '\n'; });
       if (!text.ends_with('=')) text.append((4 - text.size() % 4) % 4, '=');
       const auto decoded = base64_decode(text);
       return decoded ? Value::bytes(e.copy(*decoded)) : e.error("illegal base64 data");
     }},
    {"jsonpatch.escapeKey", "(string) string", Cost::kFirstSame,
     [](Evaluation& e, const Value* a) {
       std::string out;
       for (char c : a[0].text()) out += c == '/' ? "~1" : c == '~' ? "~0" : std::string(1, c);
       return e.string(out);
     }},
};

}  // namespace
}  // namespace strings

std::span<const Function> string_functions() { return strings::kFunctions; }

}  // namespace skerry::cel
