// Strings and paths.
#include <algorithm>
#include <bitset>
#include <cstring>

#include "delivery/helm/functions.h"
#include "lib/base/strings.h"
#include "lib/json/go_format.h"
#include "lib/json/unquote.h"

namespace skerry::helm {
namespace {

constexpr size_t kNowhere = std::string_view::npos;

// In linear time, which string_view::find is not.
size_t place_in(std::string_view text, std::string_view part) {
  if (part.empty() || text.empty()) return part.empty() ? 0 : kNowhere;
  const auto* found = static_cast<const char*>(memmem(text.data(), text.size(), part.data(), part.size()));
  return found == nullptr ? kNowhere : static_cast<size_t>(found - text.data());
}

size_t within(int64_t place, std::string_view text) {
  return static_cast<size_t>(std::clamp<int64_t>(place, 0, std::ssize(text)));
}

// Capitals of the Latin, Greek, Cyrillic and Armenian alphabets. Where `to_small` is 1, the cases alternate.
struct CapitalRange {
  char32_t first, last;
  int to_small;
};
constexpr CapitalRange kCapitalRanges[] = {{'A', 'Z', 32},
                                           {0xc0, 0xd6, 32},
                                           {0xd8, 0xde, 32},
                                           {0x100, 0x12e, 1},
                                           {0x132, 0x136, 1},
                                           {0x139, 0x147, 1},
                                           {0x14a, 0x176, 1},
                                           {0x178, 0x178, -121},
                                           {0x179, 0x17d, 1},
                                           {0x1a0, 0x1a4, 1},
                                           {0x1af, 0x1af, 1},
                                           {0x1cd, 0x1db, 1},
                                           {0x1de, 0x1ee, 1},
                                           {0x1f8, 0x21e, 1},
                                           {0x386, 0x386, 38},
                                           {0x388, 0x38a, 37},
                                           {0x38c, 0x38c, 64},
                                           {0x38e, 0x38f, 63},
                                           {0x391, 0x3a1, 32},
                                           {0x3a3, 0x3ab, 32},
                                           {0x400, 0x40f, 80},
                                           {0x410, 0x42f, 32},
                                           {0x460, 0x480, 1},
                                           {0x48a, 0x4be, 1},
                                           {0x4d0, 0x52e, 1},
                                           {0x531, 0x556, 48},
                                           {0x1e00, 0x1e94, 1},
                                           {0x1ea0, 0x1efe, 1},
                                           // These share their other case with a letter above.
                                           {0x130, 0x130, 'i' - 0x130},
                                           {'I', 'I', 0x131 - 'I'},
                                           {0x3a3, 0x3a3, 31}};

char32_t other_case(char32_t c, bool to_small) {
  if (c < 0x80) return (to_small ? c >= 'A' && c <= 'Z' : c >= 'a' && c <= 'z') ? c ^ 32U : c;
  for (const CapitalRange& range : kCapitalRanges) {
    const auto step = static_cast<char32_t>(range.to_small);
    const char32_t capital = to_small ? c : c - step;
    if (capital >= range.first && capital <= range.last && (step != 1 || (capital - range.first) % 2 == 0))
      return to_small ? c + step : capital;
  }
  return c;
}
bool is_capital(char32_t c) { return other_case(c, true) != c; }
bool is_small(char32_t c) { return other_case(c, false) != c || c == 0xdf; }
bool is_figure(char32_t c) { return c >= '0' && c <= '9'; }
bool is_white(char32_t c) {
  return c == ' ' || (c >= '\t' && c <= '\r') || c == 0x85 || c == 0xa0 || (c >= 0x2000 && c <= 0x200a) ||
         c == 0x2028 || c == 0x2029 || c == 0x202f || c == 0x205f || c == 0x3000;
}
bool is_symbol(char32_t c) { return std::u32string_view(U"$+<=>^`|~€").find(c) != kNowhere; }
bool is_connector(char32_t c) { return c == '-' || c == '_' || is_white(c); }

// What becomes of a character that stands behind `before`; 0: it is left out.
char32_t as_capital(char32_t c, char32_t = 0) { return other_case(c, false); }
char32_t as_small(char32_t c, char32_t = 0) { return other_case(c, true); }
char32_t as_swapped(char32_t c, char32_t) { return is_capital(c) ? as_small(c) : as_capital(c); }
char32_t as_title(char32_t c, char32_t before) { return json::is_identifier_char(before) ? c : as_capital(c); }
char32_t as_untitled(char32_t c, char32_t before) { return is_white(before) ? as_small(c) : c; }
char32_t unless_white(char32_t c, char32_t) { return is_white(c) ? 0 : c; }
char32_t if_initial(char32_t c, char32_t before) { return is_white(before) && !is_white(c) ? c : 0; }

std::string map_characters(std::string_view text, char32_t (*change)(char32_t c, char32_t before)) {
  std::string out;
  char32_t before = ' ';
  for (size_t i = 0; i < text.size();) {
    const json::CodePoint c = json::decode_utf8(text, i);
    if (const char32_t made = change(c.value, std::exchange(before, c.value))) json::append_utf8(out, made);
    i += c.length;
  }
  return out;
}

std::u32string characters_of(std::string_view text) {
  std::u32string out;
  for (size_t i = 0; i < text.size(); i += json::decode_utf8(text, i).length) out += json::decode_utf8(text, i).value;
  return out;
}

std::string_view trim_white(std::string_view text) {
  while (!text.empty() && is_white(json::decode_utf8(text, 0).value))
    text.remove_prefix(json::decode_utf8(text, 0).length);
  while (!text.empty()) {
    size_t last = text.size() - 1;
    while (last > 0 && text.size() - last < 3 && (text[last] & 0xc0) == 0x80) --last;
    const json::CodePoint c = json::decode_utf8(text, last);
    if (!is_white(c.value) || last + c.length != text.size()) break;
    text.remove_suffix(c.length);
  }
  return text;
}

std::string camel_case(const std::u32string& text) {
  std::string out;
  const auto first = static_cast<size_t>(std::ranges::find_if_not(text, is_connector) - text.begin());
  bool shouting = false;  // the word has had only capitals
  for (size_t i = 0; i < text.size(); ++i) {
    if (i > first && is_connector(text[i]) && i + 1 < text.size() && !is_connector(text[i + 1])) continue;
    const bool begins = i == 0 || is_connector(text[i - 1]);
    shouting = (begins || shouting) && is_capital(text[i]);
    json::append_utf8(out, begins ? as_capital(text[i]) : shouting ? as_small(text[i]) : text[i]);
  }
  return out;
}

// "HTTPServer" is "http_server". Figures stay with the word before them, unless small letters follow: "http_2xx".
std::string snake_case(const std::u32string& text, char connector) {
  std::string out;
  bool behind_figures = false;
  for (size_t i = 0; i < text.size(); ++i) {
    const char32_t c = text[i], before = i > 0 ? text[i - 1] : U' ';
    bool begins = false;
    if (is_capital(c)) begins = is_small(before) || is_figure(before) || (is_capital(before) && is_small(text[i + 1]));
    else if (is_figure(c) && !behind_figures && is_small(as_small(before)))
      begins = is_small(text[std::min(text.find_first_not_of(U"0123456789", i), text.size())]);
    if ((is_symbol(c) && is_small(as_small(before))) || (is_symbol(before) && is_small(as_small(c)))) begins = true;
    behind_figures = is_figure(c) || (behind_figures && is_small(c));
    if (begins) out += connector;
    json::append_utf8(out, is_connector(c) ? static_cast<char32_t>(connector) : as_small(c));
  }
  return out;
}

Result<Value> indented(const Call& c, std::string out) {
  if (c.number(0) < 0) return chart_error("strings: negative Repeat count");
  for (std::string_view line : split_text(c.heap, c.text(1), "\n")) {
    if (!c.heap.spend(static_cast<uint64_t>(c.number(0)))) return over_budget();
    out.append(static_cast<size_t>(c.number(0)), ' ').append(line) += '\n';
  }
  out.pop_back();
  return result_of(std::move(out));
}

Result<Value> repeated(const Call& c) {
  if (c.number(0) < 0) return chart_error("strings: negative Repeat count");
  const auto count = static_cast<uint64_t>(c.number(0));
  if (!c.heap.work(count / 16) || !c.heap.spend(count * c.text(1).size())) return over_budget();
  std::string out;
  for (uint64_t i = 0; i < count; ++i) out += c.text(1);
  return result_of(std::move(out));
}

// Of those that are not nil, each in `quote`s.
std::string joined_texts(Heap& heap, std::span<const Value> values, std::string_view between, char quote = 0) {
  std::string out;
  bool first = true;
  for (const Value& value : values) {
    if (!heap.work(1)) break;
    if (value.nothing()) continue;
    const std::string text = value.text();
    if (!heap.spend(text.size() + between.size())) break;
    if (!std::exchange(first, false)) out += between;
    out += quote == '"' ? json::go_quote(text) : quote != 0 ? quote + text + quote : text;
  }
  return out;
}

std::string_view trim_these(std::string_view these, std::string_view text) {
  std::bitset<256> cut;
  for (unsigned char c : these) cut[c] = true;
  while (!text.empty() && cut[static_cast<unsigned char>(text.front())]) text.remove_prefix(1);
  while (!text.empty() && cut[static_cast<unsigned char>(text.back())]) text.remove_suffix(1);
  return text;
}

std::string_view truncated(int64_t size, std::string_view text) {
  return size < 0 ? text.substr(within(std::ssize(text) + size, text)) : text.substr(0, within(size, text));
}

Result<Value> substring(const Call& c) {
  const std::string& text = c.text(2);
  const size_t begin = within(c.number(0), text), end = c.number(1) < 0 ? text.size() : within(c.number(1), text);
  if (c.number(0) > static_cast<int64_t>(end)) return chart_error("runtime error: slice bounds out of range");
  return result_of(text.substr(begin, end - begin));
}

std::string abbreviated(int64_t from, int64_t width, const std::string& text) {
  if (width < (from > 0 ? 7 : 4) || std::ssize(text) <= width) return text;
  const size_t room = within(width - 3, text), begin = std::min(within(from, text), text.size() - room);
  return begin <= 4 ? text.substr(0, room) + "..." : "..." + abbreviated(0, width - 3, text.substr(begin));
}

std::string wrapped(Heap& heap, int64_t columns, std::string_view newline, std::string_view text, bool cut_words) {
  const size_t width = std::max<size_t>(1, within(columns, text));
  std::string out;
  while (text.size() > width && heap.spend(newline.size())) {
    if (text[0] == ' ') {
      text.remove_prefix(1);
      continue;
    }
    size_t end = text.rfind(' ', width);
    if (end == kNowhere) end = cut_words ? width : text.find(' ', width);
    if (end == kNowhere) break;
    out.append(text.substr(0, end)).append(newline);
    text.remove_prefix(end + (text[end] == ' '));
  }
  return out.append(text);
}

Value numbered_parts(Heap& heap, const std::vector<std::string_view>& parts) {
  Value out = heap.map(&kStringMap);
  for (size_t i = 0; i < parts.size() && heap.spend(64 + parts[i].size()); ++i)
    out.set("_" + std::to_string(i), Value::string(std::string(parts[i])));
  return out;
}

Result<Value> path_base(const Call& c) { return result_of(base_name(c.text(0))); }
Result<Value> path_folder(const Call& c) {
  return result_of(clean_path(c.text(0).substr(0, c.text(0).rfind('/') + 1)));
}
Result<Value> path_cleaned(const Call& c) { return result_of(clean_path(c.text(0))); }
Result<Value> path_is_absolute(const Call& c) { return result_of(c.text(0).starts_with('/')); }
Result<Value> path_extension(const Call& c) {
  const size_t at = c.text(0).find_last_of("./");
  return result_of(at != kNowhere && c.text(0)[at] == '.' ? c.text(0).substr(at) : "");
}

constexpr Function kTextFunctions[] = {
    {"nindent", "is", GIVES(indented(c, "\n"))},
    {"indent", "is", GIVES(indented(c, ""))},
    {"quote", "a*", GIVES(joined_texts(c.heap, c.args, " ", '"'))},
    {"squote", "a*", GIVES(joined_texts(c.heap, c.args, " ", '\''))},
    {"cat", "a*", GIVES(joined_texts(c.heap, c.args, " "))},
    {"join", "sa", GIVES(joined_texts(c.heap, c[1].is_list() ? c[1].items() : c.args.subspan(1), c.text(0)))},
    {"toString", "a", GIVES(to_text(c[0]))},
    {"trunc", "is", GIVES(truncated(c.number(0), c.text(1)))},
    {"substr", "iis", substring},
    {"trim", "s", GIVES(trim_white(c.text(0)))},
    {"hello", "", GIVES(std::string("Hello!"))},
    {"trimAll", "ss", GIVES(trim_these(c.text(0), c.text(1)))},
    {"trimall", "ss", GIVES(trim_these(c.text(0), c.text(1)))},
    {"trimPrefix", "ss", GIVES(c.text(1).substr(c.text(1).starts_with(c.text(0)) ? c[0].size() : 0))},
    {"trimSuffix", "ss", GIVES(c.text(1).substr(0, c[1].size() - (c.text(1).ends_with(c.text(0)) ? c[0].size() : 0)))},
    {"contains", "ss", GIVES(place_in(c.text(1), c.text(0)) != kNowhere)},
    {"hasPrefix", "ss", GIVES(c.text(1).starts_with(c.text(0)))},
    {"hasSuffix", "ss", GIVES(c.text(1).ends_with(c.text(0)))},
    {"replace", "sss", GIVES(replace_all(c.heap, c.text(2), c.text(0), c.text(1)))},
    {"repeat", "is", repeated},
    {"upper", "s", GIVES(map_characters(c.text(0), as_capital))},
    {"lower", "s", GIVES(map_characters(c.text(0), as_small))},
    {"title", "s", GIVES(map_characters(c.text(0), as_title))},
    {"untitle", "s", GIVES(map_characters(c.text(0), as_untitled))},
    {"swapcase", "s", GIVES(map_characters(c.text(0), as_swapped))},
    {"nospace", "s", GIVES(map_characters(c.text(0), unless_white))},
    {"initials", "s", GIVES(map_characters(c.text(0), if_initial))},
    {"camelcase", "s", GIVES(camel_case(characters_of(c.text(0))))},
    {"snakecase", "s", GIVES(snake_case(characters_of(c.text(0)), '_'))},
    {"kebabcase", "s", GIVES(snake_case(characters_of(c.text(0)), '-'))},
    {"abbrev", "is", GIVES(abbreviated(0, c.number(0), c.text(1)))},
    {"abbrevboth", "iis", GIVES(abbreviated(c.number(0), c.number(1), c.text(2)))},
    {"wrap", "is", GIVES(wrapped(c.heap, c.number(0), "\n", c.text(1), false))},
    {"wrapWith", "iss", GIVES(wrapped(c.heap, c.number(0), c.text(1).empty() ? "\n" : c.text(1), c.text(2), true))},
    {"plural", "ssi", GIVES(c[c.number(2) == 1 ? 0 : 1])},
    {"splitList", "ss", GIVES(string_list(c.heap, split_text(c.heap, c.text(1), c.text(0))))},
    {"split", "ss", GIVES(numbered_parts(c.heap, split_text(c.heap, c.text(1), c.text(0))))},
    {"splitn", "sis", GIVES(numbered_parts(c.heap, split_text(c.heap, c.text(2), c.text(0), c.number(1))))},
    {"base", "s", path_base},
    {"osBase", "s", path_base},
    {"dir", "s", path_folder},
    {"osDir", "s", path_folder},
    {"clean", "s", path_cleaned},
    {"osClean", "s", path_cleaned},
    {"ext", "s", path_extension},
    {"osExt", "s", path_extension},
    {"isAbs", "s", path_is_absolute},
    {"osIsAbs", "s", path_is_absolute},
};

}  // namespace

Functions text_functions() { return kTextFunctions; }

std::vector<std::string_view> split_text(Heap& heap, std::string_view text, std::string_view by, int64_t most) {
  std::vector<std::string_view> out;
  if (most == 0 || (text.empty() && by.empty())) return out;
  while (std::ssize(out) + 1 != most && heap.spend(2 * sizeof text)) {
    const size_t end = by.empty() ? json::decode_utf8(text, 0).length : place_in(text, by);
    if (end >= text.size()) break;
    out.push_back(text.substr(0, end));
    text.remove_prefix(end + by.size());
  }
  out.push_back(text);
  return out;
}

std::string replace_all(Heap& heap, std::string_view text, std::string_view what, std::string_view by) {
  std::string out(what.empty() ? by : "");
  for (std::string_view part : split_text(heap, text, what)) {
    if (!heap.spend(by.size())) return "";
    out.append(part).append(by);
  }
  if (!what.empty()) out.resize(out.size() - by.size());
  return out;
}

std::string_view base_name(std::string_view path) {
  if (path.empty()) return ".";
  path = path.substr(0, path.find_last_not_of('/') + 1);
  return path.empty() ? "/" : path.substr(path.rfind('/') + 1);
}

}  // namespace skerry::helm
