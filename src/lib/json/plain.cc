#include "lib/json/plain.h"

#include <array>
#include <charconv>
#include <utility>

namespace skerry::json {
namespace {

// The bytes that stand in a string for themselves.
constexpr std::array<bool, 256> kPlain = [] {
  std::array<bool, 256> plain{};
  for (size_t c = 0x20; c < 0x80; ++c) plain[c] = c != '"' && c != '\\';
  return plain;
}();

bool is_plain(char c) { return kPlain[static_cast<unsigned char>(c)]; }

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
    while (at_ != end_ && (*at_ == ' ' || *at_ == '\n' || *at_ == '\r' || *at_ == '\t')) ++at_;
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
      case '"': {
        std::string text;
        if (!string(text)) return false;
        value = std::move(text);
        return true;
      }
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
    value = Json::value_t::object;
    auto& members = value.get_ref<Json::object_t&>();
    skip_space();
    if (take('}')) return true;
    do {
      skip_space();
      std::string key;
      if (!string(key)) return false;
      skip_space();
      if (!take(':')) return false;
      // Of a key that comes again the last value counts.
      if (!any(members.emplace_hint(members.end(), std::move(key), nullptr)->second, depth)) return false;
      skip_space();
    } while (take(','));
    return take('}');
  }

  bool list(Json& value, int depth) {
    if (depth > kMaxDepth) return false;
    ++at_;
    value = Json::value_t::array;
    auto& elements = value.get_ref<Json::array_t&>();
    skip_space();
    if (take(']')) return true;
    do {
      if (!any(elements.emplace_back(), depth)) return false;
      skip_space();
    } while (take(','));
    return take(']');
  }

  bool string(std::string& text) {
    if (!take('"')) return false;
    const char* const begin = at_;
    while (at_ != end_ && is_plain(*at_)) ++at_;
    if (at_ == end_) return false;
    if (*at_ == '"') {
      text.assign(begin, at_++);
      return true;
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

void write_string(const std::string& text, std::string& out) {
  for (char c : text)
    if (!is_plain(c)) {
      out += Json(text).dump(-1, ' ', false, Json::error_handler_t::replace);
      return;
    }
  out += '"';
  out += text;
  out += '"';
}

template <class Number>
void write_number(Number number, std::string& out) {
  char text[24];
  out.append(text, std::to_chars(text, text + sizeof text, number).ptr);
}

}  // namespace

bool read_plain(std::string_view text, Json& value) { return Reader(text).read(value); }

void write_plain(const Json& value, std::string& out) {
  switch (value.type()) {
    case Json::value_t::object: {
      char before = '{';
      for (const auto& [key, member] : value.get_ref<const Json::object_t&>()) {
        out += std::exchange(before, ',');
        write_string(key, out);
        out += ':';
        write_plain(member, out);
      }
      if (before == '{') out += before;
      out += '}';
      return;
    }
    case Json::value_t::array: {
      char before = '[';
      for (const Json& element : value.get_ref<const Json::array_t&>()) {
        out += std::exchange(before, ',');
        write_plain(element, out);
      }
      if (before == '[') out += before;
      out += ']';
      return;
    }
    case Json::value_t::string:
      return write_string(value.get_ref<const std::string&>(), out);
    case Json::value_t::number_integer:
      return write_number(value.get<int64_t>(), out);
    case Json::value_t::number_unsigned:
      return write_number(value.get<uint64_t>(), out);
    case Json::value_t::boolean:
      out += value.get<bool>() ? "true" : "false";
      return;
    case Json::value_t::null:
      out += "null";
      return;
    default:
      out += value.dump(-1, ' ', false, Json::error_handler_t::replace);
  }
}

}  // namespace skerry::json
