#include "lib/json/plain.h"

#include <algorithm>
#include <charconv>
#include <cstring>
#include <utility>

#include "lib/base/byte_search.h"

namespace skerry::json {
namespace {

// Returns the first byte that does not stand for itself in a string, or that is not ASCII.
const char* end_of_plain(const char* at, const char* end) {
  return find_byte(at, end, [](auto c) { return (c < ' ') | (c == '"') | (c == '\\'); });
}

// The escapes of two characters that we write, and what they stand for.
constexpr std::string_view kEscapeLetters = "\"\\nrtbf", kEscapedBytes = "\"\\\n\r\t\b\f";

class Reader {
 public:
  explicit Reader(std::string_view text) : at_(text.data()), end_(at_ + text.size()) {}

  bool read(Json& value) {
    if (!any(value, 0)) return false;
    skip_space();
    return at_ == end_;
  }

 private:
  void skip_space() {
    while (at_ != end_ && *at_ <= ' ' && (*at_ == ' ' || *at_ == '\n' || *at_ == '\r' || *at_ == '\t')) ++at_;
  }
  bool take(char c) {
    if (at_ == end_ || *at_ != c) return false;
    ++at_;
    return true;
  }
  bool take_word(std::string_view word) {
    if (!std::string_view(at_, static_cast<size_t>(end_ - at_)).starts_with(word)) return false;
    at_ += word.size();
    return true;
  }

  bool any(Json& value, int depth) {
    skip_space();
    if (at_ == end_) return false;
    switch (*at_) {
      case '{':
        return object(value, depth + 1);
      case '[':
        return list(value, depth + 1);
      case '"':
        if (const auto plain = plain_string()) return replace(value, *plain), true;
        replace(value, Json::value_t::string);
        return escaped_string(value.get_ref<std::string&>());
      case 't':
        value = true;
        return take_word("true");
      case 'f':
        value = false;
        return take_word("false");
      case 'n':
        value = nullptr;
        return take_word("null");
      default:
        return number(value);
    }
  }

  bool object(Json& value, int depth) {
    if (depth > kMaxDepth) return false;
    ++at_;
    replace(value, Json::value_t::object);
    auto& members = value.get_ref<Json::object_t&>();
    skip_space();
    if (take('}')) return true;
    do {
      skip_space();
      std::string escaped;
      const auto plain = plain_string();
      if (!plain && !escaped_string(escaped)) return false;
      skip_space();
      if (!take(':')) return false;
      // Of a key that comes again the last value counts.
      if (!any(members.emplace_hint(members.end(), plain.value_or(escaped), nullptr)->second, depth)) return false;
      skip_space();
    } while (take(','));
    return take('}');
  }

  bool list(Json& value, int depth) {
    if (depth > kMaxDepth) return false;
    ++at_;
    replace(value, Json::value_t::array);
    auto& elements = value.get_ref<Json::array_t&>();
    skip_space();
    if (take(']')) return true;
    do {
      if (!any(elements.emplace_back(), depth)) return false;
      skip_space();
    } while (take(','));
    return take(']');
  }

  // Assignment would construct, swap and destroy a temporary value.
  template <class From>
  static void replace(Json& value, From from) {
    if (value.is_null()) std::construct_at(&value, from);
    else value = from;
  }

  // Takes a string that has no escapes and is ASCII. Otherwise it takes nothing.
  std::optional<std::string_view> plain_string() {
    if (at_ == end_ || *at_ != '"') return std::nullopt;
    const char *const begin = at_ + 1, *const end = end_of_plain(begin, end_);
    if (end == end_ || *end != '"') return std::nullopt;
    at_ = end + 1;
    return std::string_view(begin, end);
  }

  bool escaped_string(std::string& text) {
    if (!take('"')) return false;
    const char* const begin = at_;
    while (true) {
      const char* const plain = std::exchange(at_, end_of_plain(at_, end_));
      text.append(plain, static_cast<size_t>(at_ - plain));
      if (take('"')) return true;
      const size_t escape = end_ - at_ >= 2 && *at_ == '\\' ? kEscapeLetters.find(at_[1]) : text.npos;
      if (escape == text.npos) break;
      text += kEscapedBytes[escape];
      at_ += 2;
    }
    for (; at_ != end_ && *at_ != '"'; ++at_)
      if (*at_ == '\\' && ++at_ == end_) return false;
    Json value;
    if (!take('"') || !by_library(begin - 1, value) || !value.is_string()) return false;
    text = std::move(value.get_ref<std::string&>());
    return true;
  }

  bool number(Json& value) {
    constexpr size_t kSafeDigits = 18;
    const char* const begin = at_;
    const bool negative = take('-');
    const char* const digits = at_;
    while (at_ != end_ && *at_ >= '0' && *at_ <= '9') ++at_;
    const size_t count = static_cast<size_t>(at_ - digits);
    const bool goes_on = at_ != end_ && (*at_ == '.' || *at_ == 'e' || *at_ == 'E');
    if (goes_on || count == 0 || count > kSafeDigits || (count > 1 && *digits == '0')) {
      constexpr std::string_view kOfNumbers = "0123456789+-.eE";
      while (at_ != end_ && kOfNumbers.find(*at_) != kOfNumbers.npos) ++at_;
      return by_library(begin, value);
    }
    int64_t whole = 0;
    std::from_chars(digits, at_, whole);
    if (negative) value = -whole;
    else value = static_cast<uint64_t>(whole);
    return true;
  }

  // What stands from `begin` to here.
  bool by_library(const char* begin, Json& value) const {
    value = Json::parse(begin, at_, nullptr, false);
    return !value.is_discarded();
  }

  const char* at_;
  const char* const end_;
};

// Writes through a pointer, which is much cheaper than appending each piece to the string.
class Writer {
 public:
  explicit Writer(std::string& out) : out_(out), used_(out.size()) {}
  ~Writer() { out_.resize(used_); }
  Writer(const Writer&) = delete;

  void any(const Json& value) {
    switch (value.type()) {
      case Json::value_t::object:
        return object(*value.get_ptr<const Json::object_t*>());
      case Json::value_t::array:
        return list(*value.get_ptr<const Json::array_t*>());
      case Json::value_t::string:
        return string(*value.get_ptr<const std::string*>());
      case Json::value_t::number_integer:
        return number(value.get<int64_t>());
      case Json::value_t::number_unsigned:
        return number(value.get<uint64_t>());
      case Json::value_t::boolean:
        return put(value.get<bool>() ? "true" : "false");
      case Json::value_t::null:
        return put("null");
      default:
        return by_library(value);
    }
  }

 private:
  char* room_for(size_t bytes) {
    if (out_.size() - used_ < bytes) [[unlikely]]
      out_.resize(used_ + bytes + std::min<size_t>(used_ + bytes, 4096));  // the capacity doubles
    return out_.data() + used_;
  }
  void put(char c) {
    *room_for(1) = c;
    ++used_;
  }
  void put(std::string_view text) {
    std::memcpy(room_for(text.size()), text.data(), text.size());
    used_ += text.size();
  }

  void object(const Json::object_t& members) {
    char before = '{';
    for (const auto& [key, member] : members) {
      put(std::exchange(before, ','));
      string(key);
      put(':');
      any(member);
    }
    if (before == '{') put(before);
    put('}');
  }

  void list(const Json::array_t& elements) {
    char before = '[';
    for (const Json& element : elements) {
      put(std::exchange(before, ','));
      any(element);
    }
    if (before == '[') put(before);
    put(']');
  }

  void string(const std::string& text) {
    const size_t begin = used_;
    put('"');
    for (const char *at = text.data(), *const end = at + text.size();; ++at) {
      const char* const plain = std::exchange(at, end_of_plain(at, end));
      put(std::string_view(plain, at));
      if (at == end) return put('"');
      const size_t escape = kEscapedBytes.find(*at);
      if (escape == text.npos) break;
      put('\\');
      put(kEscapeLetters[escape]);
    }
    used_ = begin;
    by_library(text);
  }

  template <class Number>
  void number(Number value) {
    char text[24];
    put(std::string_view(text, std::to_chars(text, text + sizeof text, value).ptr));
  }

  void by_library(const Json& value) { put(value.dump(-1, ' ', false, Json::error_handler_t::replace)); }

  std::string& out_;
  size_t used_;
};

}  // namespace

bool read_plain(std::string_view text, Json& value) { return Reader(text).read(value); }

void write_plain(const Json& value, std::string& out) { Writer(out).any(value); }

}  // namespace skerry::json
