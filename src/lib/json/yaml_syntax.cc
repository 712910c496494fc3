#include "lib/json/yaml_syntax.h"

#include <yaml.h>

#include <algorithm>
#include <charconv>
#include <cstdio>
#include <new>
#include <set>
#include <utility>

#include "lib/json/json.h"
#include "lib/json/tree_builder.h"

namespace skerry::json {
namespace {

// libyaml compares each %TAG directive with all earlier ones, and copies its prefix for each use.
constexpr size_t kMaxTagDirectives = 100, kMaxTagDirectiveBytes = 256;

// libyaml, like kubectl, ends a line or a comment at these. yaml-cpp does not.
constexpr std::string_view kUnicodeLineBreaks[] = {"\xc2\x85", "\xe2\x80\xa8", "\xe2\x80\xa9"};

class LibyamlParser {
 public:
  explicit LibyamlParser(std::string_view text) : text_(text) {
    if (!yaml_parser_initialize(&parser_)) throw std::bad_alloc();
    yaml_parser_set_encoding(&parser_, YAML_UTF8_ENCODING);
    yaml_parser_set_input_string(&parser_, reinterpret_cast<const unsigned char*>(text.empty() ? "" : text.data()),
                                 text.size());
  }
  ~LibyamlParser() { yaml_parser_delete(&parser_); }
  LibyamlParser(const LibyamlParser&) = delete;
  LibyamlParser& operator=(const LibyamlParser&) = delete;

  yaml_parser_t* operator->() { return &parser_; }
  yaml_parser_t* get() { return &parser_; }

  // libyaml's marks count characters. This is quick for marks that come in order.
  size_t offset_of(const yaml_mark_t& mark) {
    const auto continues = [&] { return offset_ < text_.size() && (text_[offset_] & 0xc0) == 0x80; };
    for (; index_ < mark.index && offset_ < text_.size(); ++index_)
      for (++offset_; continues();) ++offset_;
    for (; index_ > mark.index; --index_)
      for (--offset_; continues();) --offset_;
    return offset_;
  }

 private:
  yaml_parser_t parser_{};
  std::string_view text_;
  size_t index_ = 0, offset_ = 0;
};

struct LibyamlEvent : yaml_event_t {
  LibyamlEvent() : yaml_event_t{} {}
  ~LibyamlEvent() { yaml_event_delete(this); }
  LibyamlEvent(const LibyamlEvent&) = delete;
  LibyamlEvent& operator=(const LibyamlEvent&) = delete;
};

std::string_view text_of(const yaml_char_t* text) { return text ? reinterpret_cast<const char*>(text) : ""; }

size_t count_lines(std::string_view text) { return static_cast<size_t>(std::ranges::count(text, '\n')); }

void append_double_quoted(std::string& out, std::string_view text) {
  out += '"';
  for (const char c : text) {
    if (c == '"' || c == '\\') {
      out += '\\';
      out += c;
    } else if (c == '\n') {
      out += "\\n";
    } else if (static_cast<unsigned char>(c) < ' ') {
      out += "\\x";
      out += "01"[c >> 4];
      out += "0123456789abcdef"[c & 15];
    } else {
      out += c;
    }
  }
  out += '"';
}

// The code unit of the escape "\uXXXX" at the start of `text`, or 0.
unsigned code_unit_at(std::string_view text) {
  unsigned unit = 0;
  if (text.size() < 6 || !text.starts_with("\\u")) return 0;
  return std::from_chars(text.data() + 2, text.data() + 6, unit, 16).ptr == text.data() + 6 ? unit : 0;
}

void append_with_standard_escapes(std::string& out, std::string_view quoted) {
  while (!quoted.empty()) {
    size_t length = quoted.front() == '\\' ? std::min<size_t>(2, quoted.size()) : 1;
    const unsigned high = code_unit_at(quoted), low = high ? code_unit_at(quoted.substr(6)) : 0;
    if ((high & 0xfc00) == 0xd800 && (low & 0xfc00) == 0xdc00) {
      char escape[12];
      std::snprintf(escape, sizeof escape, "\\U%08x", 0x10000 + ((high & 0x3ff) << 10) + (low & 0x3ff));
      out += escape;
      length = 12;
    } else {
      out += quoted.starts_with("\\'") ? "'" : quoted.substr(0, length);
    }
    quoted.remove_prefix(length);
  }
}

// Returns a copy in which '_' replaces each character that libyaml might stop at, or nothing if there is none. The copy
// has the same tokens as the text, so scanning it shows which scalars these characters are in.
std::optional<std::string> mask_extensions(std::string_view text) {
  std::optional<std::string> masked;
  for (size_t i = 1; (i = text.find_first_of("\\:", i)) != text.npos && i + 1 < text.size(); ++i) {
    const std::string_view rest = text.substr(i);
    const bool escape = rest.starts_with("\\'") || rest.starts_with("\\ud") || rest.starts_with("\\uD");
    const bool colon = rest[0] == ':' && std::string_view(",]}?").find(rest[1]) != text.npos &&
                       std::string_view(" \t\n\"'[]{},").find(text[i - 1]) == text.npos;
    if (!escape && !colon) continue;
    if (!masked) masked = text;
    (*masked)[i] = '_';
  }
  return masked;
}

void replace_text(std::string& text, std::string_view from, std::string_view to) {
  size_t at = text.find(from);
  if (at == text.npos) return;
  std::string out;
  size_t copied = 0;
  for (; at != text.npos; at = text.find(from, copied)) {
    out.append(text, copied, at - copied).append(to);
    copied = at + from.size();
  }
  text = std::move(out.append(text, copied));
}

bool ends_with_line_break(std::string_view text) {
  return text.ends_with('\n') ||
         std::ranges::any_of(kUnicodeLineBreaks, [&](std::string_view end) { return text.ends_with(end); });
}

// For text without scalars of several lines. The limits hold only if yaml-cpp gets the tokens that libyaml has counted.
std::string with_line_feeds(std::string_view text) {
  std::string out(text);
  for (const std::string_view line_break : kUnicodeLineBreaks) replace_text(out, line_break, "\n");
  return out;
}

}  // namespace

void rewrite_yaml_extensions(std::string& text) {
  replace_text(text, "\n\xef\xbb\xbf", "\n");
  if (text.starts_with("---#")) text.insert(3, " ");
  replace_text(text, "\n---#", "\n--- #");
  const std::optional<std::string> masked = mask_extensions(text);
  if (!masked) return;

  LibyamlParser scanner(*masked);
  std::string out;
  size_t copied = 0;
  int depth = 0;  // libyaml's time for each token grows with it
  // What follows a fault stays as it is, and YamlSyntax reports the fault.
  for (yaml_token_t token;
       depth >= 0 && std::cmp_less_equal(depth, kMaxDepth) && yaml_parser_scan(scanner.get(), &token);) {
    const yaml_token_type_t type = token.type;
    const yaml_scalar_style_t style = type == YAML_SCALAR_TOKEN ? token.data.scalar.style : YAML_ANY_SCALAR_STYLE;
    const size_t begin = scanner.offset_of(token.start_mark), end = scanner.offset_of(token.end_mark);
    yaml_token_delete(&token);
    if (type == YAML_STREAM_END_TOKEN) break;
    if (type == YAML_FLOW_SEQUENCE_START_TOKEN || type == YAML_FLOW_MAPPING_START_TOKEN) ++depth;
    if (type == YAML_FLOW_SEQUENCE_END_TOKEN || type == YAML_FLOW_MAPPING_END_TOKEN) --depth;
    const bool is_plain = style == YAML_PLAIN_SCALAR_STYLE;
    if (!is_plain && style != YAML_DOUBLE_QUOTED_SCALAR_STYLE) continue;
    const std::string_view written = std::string_view(text).substr(begin, end - begin);
    if (written == std::string_view(*masked).substr(begin, end - begin)) continue;
    if (is_plain && written.find('\n') != written.npos) continue;
    out.append(text, copied, begin - copied);
    if (is_plain) append_double_quoted(out, written);
    else append_with_standard_escapes(out, written);
    copied = end;
  }
  text = std::move(out.append(text, copied));
}

class YamlSyntax::State {
 public:
  State(std::string_view text, size_t max_values) : text_(text), max_values_(max_values), parser_(text) {}

  int line() const { return static_cast<int>(line_of(copied_)); }

  Result<std::optional<CheckedDocument>> next_document() {
    if (copied_ == 0) TRY(check_directives());
    CheckedDocument document;
    std::set<std::string, std::less<>> anchors;
    size_t values = 0, depth = 0;
    for (;;) {
      LibyamlEvent event;
      if (!yaml_parser_parse(parser_.get(), &event)) return fault();
      const auto line = [&] { return static_cast<int>(line_of(parser_.offset_of(event.start_mark))); };
      const yaml_char_t* anchor = nullptr;
      switch (event.type) {
        case YAML_STREAM_START_EVENT:
          continue;
        case YAML_NO_EVENT:
        case YAML_STREAM_END_EVENT:
          return std::optional<CheckedDocument>();
        case YAML_DOCUMENT_START_EVENT:
          // The indentation of the first line is a part of the document.
          skip_to(text_.substr(0, parser_.offset_of(event.start_mark)).find_last_not_of(' ') + 1);
          document.lines_before = lines_copied_;
          continue;
        case YAML_DOCUMENT_END_EVENT:
          document.text += with_line_feeds(skip_to(parser_.offset_of(event.start_mark)));
          return std::optional(std::move(document));
        case YAML_SEQUENCE_END_EVENT:
        case YAML_MAPPING_END_EVENT:
          --depth;
          continue;
        case YAML_SEQUENCE_START_EVENT:
        case YAML_MAPPING_START_EVENT:
          if (++depth > kMaxDepth) return too_deep_at(line());
          anchor = event.type == YAML_MAPPING_START_EVENT ? event.data.mapping_start.anchor
                                                          : event.data.sequence_start.anchor;
          break;
        case YAML_ALIAS_EVENT:
          if (!anchors.contains(text_of(event.data.alias.anchor)))
            return fault_at(parser_.offset_of(event.start_mark),
                            "unknown anchor referenced. Put a value that starts with '*' in quotes");
          // yaml-cpp would take a ':' after the name for a part of it.
          document.text.append(with_line_feeds(skip_to(parser_.offset_of(event.end_mark)))) += ' ';
          break;
        case YAML_SCALAR_EVENT:
          anchor = event.data.scalar.anchor;
          rewrite_scalar(event, document.text);
          break;
      }
      if (anchor) anchors.emplace(text_of(anchor));
      if (++values > max_values_) return too_many_values_at(line(), max_values_);
    }
  }

 private:
  Status check_directives() const {
    size_t count = 0;
    for (size_t at = 0; (at = text_.find("%TAG", at)) != text_.npos; ++at) {
      if (at > 0 && !ends_with_line_break(text_.substr(0, at))) continue;
      if (++count > kMaxTagDirectives) return fault_at(at, "found too many %TAG directives");
      if (std::min(text_.find('\n', at), text_.size()) - at > kMaxTagDirectiveBytes)
        return fault_at(at, "found a %TAG directive that is too long");
    }
    return {};
  }

  // Returns the text that was passed over.
  std::string_view skip_to(size_t offset) {
    const std::string_view passed = text_.substr(copied_, std::max(offset, copied_) - copied_);
    copied_ += passed.size();
    lines_copied_ += static_cast<int>(count_lines(passed));
    return passed;
  }

  void rewrite_scalar(const yaml_event_t& event, std::string& out) {
    const auto& scalar = event.data.scalar;
    const std::string_view value(reinterpret_cast<const char*>(scalar.value), scalar.length);
    const size_t begin = parser_.offset_of(event.start_mark), end = parser_.offset_of(event.end_mark);
    const std::string_view written = text_.substr(begin, end - begin);
    const bool is_plain = scalar.style == YAML_PLAIN_SCALAR_STYLE;
    const bool is_block = scalar.style == YAML_LITERAL_SCALAR_STYLE || scalar.style == YAML_FOLDED_SCALAR_STYLE;
    const bool has_lines = event.start_mark.line != event.end_mark.line;
    if (!is_plain && !is_block && has_lines) long_quote_ = {begin, end};
    // yaml-cpp reports a null without its text, which kustomize keeps.
    const bool is_null = is_plain && (value == "~" || value == "null" || value == "Null" || value == "NULL");
    const bool has_escapes = !is_plain && written.find('\\') != written.npos;
    if (!is_block && !has_lines && !is_null && !has_escapes && !scalar.anchor) return;

    out += with_line_feeds(skip_to(begin));
    if (scalar.anchor) out.append("&").append(text_of(scalar.anchor)).append(" ");
    if (scalar.tag) out += text_of(scalar.tag).starts_with("tag:yaml.org,2002:") ? standard_tag(scalar.tag) : "!x ";
    else if (is_plain) out += "!<?> ";
    append_double_quoted(out, value);
    out.append(count_lines(skip_to(end)), '\n');
  }

  static std::string standard_tag(const yaml_char_t* tag) {
    const std::string_view name = text_of(tag).substr(text_of(tag).rfind(':') + 1);
    const bool is_word = std::ranges::all_of(name, [](char c) { return c >= 'a' && c <= 'z'; });
    return is_word && !name.empty() ? "!!" + std::string(name) + " " : "!x ";
  }

  // The end of the text counts as its last line.
  size_t line_of(size_t offset) const {
    return count_lines(text_.substr(0, std::min(offset, text_.size() - !text_.empty()))) + 1;
  }

  Error fault_at(size_t offset, const std::string& cause) const {
    offset = std::min(offset, text_.size() - !text_.empty());
    const size_t column = offset - (text_.substr(0, offset).rfind('\n') + 1) + 1;
    return {Reason::kBadRequest, "invalid YAML: line " + std::to_string(line_of(offset)) + ", column " +
                                     std::to_string(column) + ": " + cause};
  }

  // Names the line that the user has to change, which for some faults is not the one where they show.
  Error fault() {
    if (parser_->error == YAML_MEMORY_ERROR) throw std::bad_alloc();
    std::string cause = parser_->problem;
    if (parser_->error == YAML_READER_ERROR) return fault_at(parser_->problem_offset, cause);
    const size_t at = parser_.offset_of(parser_->problem_mark), start = parser_.offset_of(parser_->context_mark);
    const std::string_view context = parser_->context ? parser_->context : "";
    if (context == "while scanning a quoted scalar")
      return fault_at(start, cause + " in line " + std::to_string(line_of(at)) + ": this quote is not closed");
    if (context == "while scanning a simple key") return fault_at(start, cause);
    if (long_quote_.second > 0 && line_of(long_quote_.second - 1) == line_of(at))
      cause += " (after a quote that opens in line " + std::to_string(line_of(long_quote_.first)) + ")";
    else if (context.starts_with("while parsing a flow") && line_of(start) != line_of(at))
      cause += " (the bracket opens in line " + std::to_string(line_of(start)) + ")";
    else if (at < text_.size() && text_[at] == '\t' && cause.find("tab") == cause.npos)
      cause += " (a tab: indent with spaces)";
    return fault_at(at, cause);
  }

  const std::string_view text_;
  const size_t max_values_;
  LibyamlParser parser_;
  size_t copied_ = 0;
  int lines_copied_ = 0;
  std::pair<size_t, size_t> long_quote_;  // where the last quoted scalar of several lines begins and ends
};

YamlSyntax::YamlSyntax(std::string_view text, size_t max_values) : state_(std::make_unique<State>(text, max_values)) {}
YamlSyntax::~YamlSyntax() = default;
Result<std::optional<CheckedDocument>> YamlSyntax::next_document() { return state_->next_document(); }
int YamlSyntax::line() const { return state_->line(); }

}  // namespace skerry::json
