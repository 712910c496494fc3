#include "lib/gotemplate/go_template_lex.h"

#include <algorithm>

#include "lib/json/go_format.h"
#include "lib/json/unquote.h"

namespace skerry::output::go_template {
namespace {

using ItemType = Item::Type;

bool is_space(char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; }

class Lexer {
 public:
  Lexer(std::string_view text, size_t most) : most_(most), in_(text) {}

  std::vector<Item> run() {
    while (text()) {
    }
    if (!failed_) add(ItemType::kEnd, in_.size(), "");
    return std::move(items_);
  }

 private:
  void add(ItemType type, size_t pos, std::string value) {
    line_ += static_cast<int>(std::count(in_.begin() + static_cast<long>(counted_),
                                         in_.begin() + static_cast<long>(std::max(counted_, pos)), '\n'));
    counted_ = std::max(counted_, pos);
    items_.push_back({type, pos, std::move(value), line_});
  }
  bool fail(std::string message) {
    failed_ = true;
    add(ItemType::kError, at_, std::move(message));
    return false;
  }
  bool at(std::string_view prefix) const { return in_.substr(at_).starts_with(prefix); }
  bool trim_before_right() const { return at_ + 1 < in_.size() && is_space(in_[at_]) && in_[at_ + 1] == '-'; }
  // At "}}" or " -}}".
  bool at_right() const { return at("}}") || (trim_before_right() && in_.substr(at_ + 2).starts_with("}}")); }
  char32_t peek() const { return at_ < in_.size() ? json::decode_utf8(in_, at_).value : 0xffffffff; }
  void step() {
    if (at_ < in_.size()) at_ += json::decode_utf8(in_, at_).length;
  }
  bool at_terminator() const {
    if (at_ >= in_.size() || is_space(in_[at_])) return true;
    static constexpr std::string_view kTerminators = ".,|:)(";
    return kTerminators.find(in_[at_]) != std::string_view::npos || at("}}");
  }
  std::string taken(size_t start) const { return std::string(in_.substr(start, at_ - start)); }

  // Text up to the next action, and the action.
  bool text() {
    if (items_.size() > most_) return fail("the template is too long");
    size_t start = at_;
    size_t left = in_.find("{{", at_);
    if (left == std::string_view::npos) {
      if (start < in_.size()) add(ItemType::kText, start, std::string(in_.substr(start)));
      at_ = in_.size();
      return false;
    }
    bool trim = left + 3 < in_.size() && in_[left + 2] == '-' && is_space(in_[left + 3]);
    size_t end = left;
    if (trim)
      while (end > start && is_space(in_[end - 1])) --end;
    if (end > start) add(ItemType::kText, start, std::string(in_.substr(start, end - start)));
    at_ = left + 2;
    size_t inside = at_ + (trim ? 2 : 0);
    if (in_.substr(inside).starts_with("/*")) {
      at_ = inside;
      size_t close = in_.find("*/", at_);
      if (close == std::string_view::npos) return fail("unclosed comment");
      at_ = close + 2;
      if (!at_right()) return fail("comment ends before closing delimiter");
      right();
      return true;
    }
    add(ItemType::kLeft, left, "{{");
    at_ = inside;
    parens_ = 0;
    while (true) {
      if (at_right()) {
        if (parens_ != 0) return fail("unclosed left paren");
        size_t pos = at_ + (at("}}") ? 0 : 2);
        add(ItemType::kRight, pos, "}}");
        right();
        return true;
      }
      if (!inside_action()) return false;
    }
  }

  // Over the right delimiter and the space it trims.
  void right() {
    bool trim = !at("}}");
    at_ += trim ? 4 : 2;
    if (trim)
      while (at_ < in_.size() && is_space(in_[at_])) ++at_;
  }

  bool inside_action() {
    if (items_.size() > most_) return fail("the template is too long");
    if (at_ >= in_.size()) return fail("unclosed action");
    size_t start = at_;
    char c = in_[at_];
    if (is_space(c)) {
      while (at_ < in_.size() && is_space(in_[at_]) && !at_right()) ++at_;
      if (at_ > start) add(ItemType::kSpace, start, taken(start));
      return true;
    }
    char next = at_ + 1 < in_.size() ? in_[at_ + 1] : 0;
    auto one = [&](ItemType type) {
      ++at_;
      add(type, start, taken(start));
      return true;
    };
    switch (c) {
      case '=':
        return one(ItemType::kAssign);
      case ':':
        if (next != '=') {
          ++at_;
          return fail("expected :=");
        }
        at_ += 2;
        add(ItemType::kDeclare, start, ":=");
        return true;
      case '|':
        return one(ItemType::kPipe);
      case '"':
        return quoted('"', ItemType::kString, "unterminated quoted string");
      case '\'':
        return quoted('\'', ItemType::kRune, "unterminated character constant");
      case '`': {
        size_t end = in_.find('`', at_ + 1);
        if (end == std::string_view::npos) return fail("unterminated raw quoted string");
        at_ = end + 1;
        add(ItemType::kRawString, start, taken(start));
        return true;
      }
      case '(':
        ++parens_;
        return one(ItemType::kLeftParen);
      case ')':
        if (--parens_ < 0) return fail("unexpected right paren");
        return one(ItemType::kRightParen);
      case '$':
        return name(ItemType::kVariable);
    }
    bool digit_next = next >= '0' && next <= '9';
    if (c == '.' && !(digit_next && at_ + 1 < in_.size())) return name(ItemType::kField);
    if (c == '.' || c == '+' || c == '-' || (c >= '0' && c <= '9')) return number();
    char32_t rune = peek();
    if (json::is_identifier_char(rune)) return identifier();
    if (rune < 0x7f && rune > 0x20) return one(ItemType::kChar);
    step();
    return fail("unrecognized character in action: " + json::describe_char(rune));
  }

  bool quoted(char quote, ItemType type, const char* unterminated) {
    size_t start = at_++;
    while (true) {
      if (at_ >= in_.size() || in_[at_] == '\n') return fail(unterminated);
      char c = in_[at_++];
      if (c == quote) break;
      if (c == '\\' && at_ < in_.size() && in_[at_] != '\n') ++at_;
    }
    add(type, start, taken(start));
    return true;
  }

  // ".x" or "$x"; "." and "$" alone.
  bool name(ItemType type) {
    size_t start = at_++;
    if (at_terminator()) {
      add(type == ItemType::kField ? ItemType::kDot : type, start, taken(start));
      return true;
    }
    while (at_ < in_.size() && json::is_identifier_char(peek())) step();
    if (!at_terminator()) return fail("bad character " + json::describe_char(peek()));
    add(type, start, taken(start));
    return true;
  }

  bool identifier() {
    size_t start = at_;
    while (at_ < in_.size() && json::is_identifier_char(peek())) step();
    if (!at_terminator()) return fail("bad character " + json::describe_char(peek()));
    std::string word = taken(start);
    static constexpr std::pair<std::string_view, ItemType> kWords[] = {
        {"block", ItemType::kBlock},
        {"break", ItemType::kBreak},
        {"continue", ItemType::kContinue},
        {"define", ItemType::kDefine},
        {"else", ItemType::kElse},
        {"end", ItemType::kEndWord},
        {"if", ItemType::kIf},
        {"range", ItemType::kRange},
        {"nil", ItemType::kNil},
        {"template", ItemType::kTemplate},
        {"with", ItemType::kWith},
        {"true", ItemType::kBool},
        {"false", ItemType::kBool},
    };
    ItemType type = ItemType::kIdentifier;
    for (const auto& [text, keyword] : kWords)
      if (text == word) type = keyword;
    add(type, start, word);
    return true;
  }

  bool number() {
    const size_t start = at_;
    if (!scan_number()) return fail("bad number syntax: " + json::go_quote(taken(start)));
    if (at("+") || at("-"))  // a complex number: 1+2i
      if (!scan_number() || in_[at_ - 1] != 'i') return fail("bad number syntax: " + json::go_quote(taken(start)));
    add(ItemType::kNumber, start, taken(start));
    return true;
  }

  bool scan_number() {
    auto run = [&](std::string_view digits) {
      while (at_ < in_.size() && digits.find(in_[at_]) != std::string_view::npos) ++at_;
    };
    auto accept = [&](std::string_view any) {
      bool yes = at_ < in_.size() && any.find(in_[at_]) != std::string_view::npos;
      if (yes) ++at_;
      return yes;
    };
    accept("+-");
    std::string_view digits = "0123456789_";
    if (accept("0")) {
      if (accept("xX")) digits = "0123456789abcdefABCDEF_";
      else if (accept("oO")) digits = "01234567_";
      else if (accept("bB")) digits = "01_";
    }
    run(digits);
    if (accept(".")) run(digits);
    if (digits.size() == 11 ? accept("eE") : digits.size() == 23 && accept("pP")) {
      accept("+-");
      run("0123456789_");
    }
    accept("i");
    if (at_ >= in_.size() || !json::is_identifier_char(peek())) return true;
    step();
    return false;
  }

  size_t most_;
  std::string_view in_;
  size_t at_ = 0;
  int parens_ = 0;
  int line_ = 1;
  size_t counted_ = 0;
  bool failed_ = false;
  std::vector<Item> items_;
};

}  // namespace

std::string Item::to_string() const {
  if (type == Type::kEnd) return "EOF";
  if (type == Type::kError) return value;
  if (type >= Type::kBlock || type == Type::kNil) return "<" + value + ">";
  if (value.size() > 10) return json::go_quote(value.substr(0, 10)) + "...";
  return json::go_quote(value);
}

std::vector<Item> lex(std::string_view text, size_t most) { return Lexer(text, most).run(); }

}  // namespace skerry::output::go_template
