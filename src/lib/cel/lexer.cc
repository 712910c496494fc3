#include "lib/cel/lexer.h"

namespace skerry::cel {
namespace {

bool digit(char c) { return c >= '0' && c <= '9'; }
bool letter(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_'; }
int hex(char c) {
  if (digit(c)) return c - '0';
  c |= 0x20;
  return c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

class Lexer {
 public:
  Lexer(std::string_view source, Problems& problems) : source_(source), problems_(problems) {}

  std::vector<Token> run() {
    std::vector<Token> out;
    while (skip_space(), at_ < source_.size()) {
      auto begin = at_;
      Token::Kind kind = one();
      if (at_ > begin) {
        out.push_back({kind, source_.substr(begin, at_ - begin), static_cast<uint32_t>(begin)});
        continue;
      }
      do ++at_;
      while (at_ < source_.size() && (source_[at_] & 0xc0) == 0x80);
      problems_.add(static_cast<uint32_t>(begin), "Syntax error: token recognition error at: '" +
                                                      std::string(source_.substr(begin, at_ - begin)) + "'");
    }
    out.push_back({Token::Kind::kEnd, "<EOF>", static_cast<uint32_t>(source_.size())});
    return out;
  }

 private:
  char peek(size_t ahead = 0) const { return at_ + ahead < source_.size() ? source_[at_ + ahead] : '\0'; }

  void skip_space() {
    while (at_ < source_.size()) {
      if (source_.substr(at_).starts_with("//")) at_ = std::min(source_.find('\n', at_), source_.size());
      else if (std::string_view(" \t\r\n\f").find(source_[at_]) != std::string_view::npos) ++at_;
      else return;
    }
  }

  // Moves behind the word that begins here, if there is one.
  Token::Kind one() {
    size_t prefix = 0;
    bool bytes = false;
    if ((peek() | 0x20) == 'b') bytes = true, prefix = 1;
    if ((peek(prefix) | 0x20) == 'r') ++prefix;
    if (char quote = peek(prefix); quote == '"' || quote == '\'') {
      quoted(prefix, quote);
      return bytes ? Token::Kind::kBytes : Token::Kind::kString;
    }
    char c = peek();
    if (letter(c)) {
      size_t begin = at_;
      while (letter(peek()) || digit(peek())) ++at_;
      std::string_view word = source_.substr(begin, at_ - begin);
      bool sign = word == "true" || word == "false" || word == "null" || word == "in";
      return sign ? Token::Kind::kSign : Token::Kind::kName;
    }
    if (digit(c) || (c == '.' && digit(peek(1)))) return number();
    if (c == '`') {
      size_t end = source_.find('`', at_ + 1);
      bool good = end != std::string_view::npos && end > at_ + 1;
      for (size_t i = at_ + 1; good && i < end; ++i)
        good = letter(source_[i]) || digit(source_[i]) ||
               std::string_view(".-/ ").find(source_[i]) != std::string_view::npos;
      if (good) at_ = end + 1;
      return Token::Kind::kQuotedName;
    }
    for (std::string_view sign : {"==", "!=", "<=", ">=", "&&", "||"})
      if (source_.substr(at_).starts_with(sign)) {
        at_ += 2;
        return Token::Kind::kSign;
      }
    if (c != '\0' && std::string_view("<>[]{}().,-!?:+*/%").find(c) != std::string_view::npos) ++at_;
    return Token::Kind::kSign;
  }

  Token::Kind number() {
    if (peek() == '0' && peek(1) == 'x' && hex(peek(2)) >= 0) {
      at_ += 2;
      while (hex(peek()) >= 0) ++at_;
    } else {
      bool real = false;
      while (digit(peek())) ++at_;
      if (peek() == '.' && digit(peek(1))) {
        real = true;
        for (++at_; digit(peek());) ++at_;
      }
      size_t sign = peek(1) == '+' || peek(1) == '-' ? 2 : 1;
      if ((peek() | 0x20) == 'e' && digit(peek(sign))) {
        real = true;
        for (at_ += sign; digit(peek());) ++at_;
      }
      if (real) return Token::Kind::kDouble;
    }
    if ((peek() | 0x20) != 'u') return Token::Kind::kInt;
    ++at_;
    return Token::Kind::kUint;
  }

  void quoted(size_t prefix, char quote) {
    bool raw = prefix > 0 && (peek(prefix - 1) | 0x20) == 'r';
    std::string close(1, quote);
    size_t at = at_ + prefix;
    if (source_.substr(at).starts_with(std::string(3, quote))) close = std::string(3, quote);
    for (at += close.size(); at < source_.size(); ++at) {
      if (source_.substr(at).starts_with(close)) {
        at_ = at + close.size();
        return;
      }
      if (close.size() == 1 && (source_[at] == '\n' || source_[at] == '\r')) return;
      if (source_[at] == '\\' && !raw) ++at;
    }
  }

  std::string_view source_;
  Problems& problems_;
  size_t at_ = 0;
};

}  // namespace

std::vector<Token> read_tokens(std::string_view source, Problems& problems) { return Lexer(source, problems).run(); }

void append_utf8(std::string& out, uint32_t c) {
  auto add = [&](uint32_t byte) { out += static_cast<char>(byte); };
  if (c < 0x80) return add(c);
  if (c < 0x800) {
    add(0xc0 | c >> 6);
  } else {
    if (c < 0x10000) add(0xe0 | c >> 12);
    else add(0xf0 | c >> 18), add(0x80 | (c >> 12 & 0x3f));
    add(0x80 | (c >> 6 & 0x3f));
  }
  add(0x80 | (c & 0x3f));
}

const char* unquote(std::string_view text, bool bytes, std::string& out) {
  if (bytes) text.remove_prefix(1);
  bool raw = (text[0] | 0x20) == 'r';
  if (raw) text.remove_prefix(1);
  size_t quotes = text.size() >= 6 && text[0] == text[1] && text[0] == text[2] ? 3 : 1;
  text = text.substr(quotes, text.size() - 2 * quotes);
  for (size_t i = 0; i < text.size(); ++i) {
    char c = text[i];
    if (c == '\r') {  // every line ends with \n
      out += '\n';
      if (i + 1 < text.size() && text[i + 1] == '\n') ++i;
      continue;
    }
    if (c != '\\' || raw) {
      out += c;
      continue;
    }
    c = text[++i];
    if (size_t plain = std::string_view("abfnrtv\\'\"`?").find(c); plain != std::string_view::npos) {
      out += "\a\b\f\n\r\t\v\\'\"`?"[plain];
      continue;
    }
    size_t digits = (c | 0x20) == 'x' ? 2 : c == 'u' ? 4 : c == 'U' ? 8 : c >= '0' && c <= '3' ? 3 : 0;
    if (digits == 0 || (bytes && digits > 3)) return "unable to unescape string";
    int base = digits == 3 ? 8 : 16;
    if (base == 16) ++i;
    if (i + digits > text.size()) return "unable to unescape string";
    uint32_t code = 0;
    for (size_t end = i + digits; i < end; ++i) {
      int value = hex(text[i]);
      if (value < 0 || value >= base) return "unable to unescape string";
      code = code * static_cast<uint32_t>(base) + static_cast<uint32_t>(value);
    }
    --i;
    if (bytes) out += static_cast<char>(code);
    else if (code > 0x10ffff || (code >= 0xd800 && code < 0xe000)) return "invalid unicode code point";
    else append_utf8(out, code);
  }
  return nullptr;
}

}  // namespace skerry::cel
