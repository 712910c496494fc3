#include "lib/json/scan.h"

#include "lib/base/byte_search.h"
#include "lib/json/structure.h"

namespace skerry::json {
namespace {

constexpr size_t npos = std::string_view::npos;

// `at` is on a '"'; the index behind the closing one.
inline size_t skip_string(std::string_view s, size_t at) {
  const char* const end = s.data() + s.size();
  for (const char* next = s.data() + at + 1;; next += 2) {
    next = find_byte(next, end, kEndsPlainText);
    if (next != end && *next == '"') return static_cast<size_t>(next - s.data()) + 1;
    if (end - next < 2) return npos;
  }
}

// Where the first member or element of what begins at `at` stands; npos if nothing does.
size_t first_of(std::string_view s, size_t at, char open) { return at < s.size() && s[at] == open ? at + 1 : npos; }

}  // namespace

size_t skip_value(std::string_view s, size_t at) {
  if (at >= s.size()) return npos;
  if (s[at] == '"') return skip_string(s, at);
  if (!opens_container(s[at])) {
    const auto ends_word = [](auto c) { return (c == ',') | (c == '}') | (c == ']'); };
    const char* const behind = find_byte(s.begin() + at, s.end(), ends_word);
    return behind == s.end() ? npos : static_cast<size_t>(behind - s.begin());
  }
  size_t depth = 0;
  const size_t last = find_outside_strings(s, at, kIsBracket, [&](size_t index) {
    depth = opens_container(s[index]) ? depth + 1 : depth - 1;
    return depth == 0;
  });
  return last == npos ? npos : last + 1;
}

size_t find_value(std::string_view s, std::string_view key, size_t at) {
  at = first_of(s, at, '{');
  while (at < s.size() && s[at] == '"') {  // npos is beyond any size
    const size_t colon = skip_string(s, at);
    if (colon == npos || colon >= s.size() || s[colon] != ':') return npos;
    if (s.substr(at + 1, colon - at - 2) == key) return colon + 1;
    const size_t end = skip_value(s, colon + 1);
    if (end == npos || end >= s.size() || s[end] != ',') return npos;
    at = end + 1;
  }
  return npos;
}

Members::Members(std::string_view text, size_t at) : text_(text), at_(first_of(text, at, '{')) {}

bool Members::next() {
  if (at_ == npos || at_ >= text_.size() || text_[at_] != '"') return false;
  const size_t colon = skip_string(text_, at_);
  if (colon == npos || colon >= text_.size() || text_[colon] != ':') return false;
  const size_t behind = skip_value(text_, colon + 1);
  if (behind == npos) return false;
  begin = at_;
  end = behind;
  key = text_.substr(begin + 1, colon - begin - 2);
  value = text_.substr(colon + 1, end - colon - 1);
  at_ = end < text_.size() && text_[end] == ',' ? end + 1 : npos;
  return true;
}

Elements::Elements(std::string_view text, size_t at) : text_(text), at_(first_of(text, at, '[')) {}

bool Elements::next() {
  if (at_ == npos || at_ >= text_.size() || text_[at_] == ']') return false;
  const size_t end = skip_value(text_, at_);
  if (end == npos) return false;
  value = text_.substr(at_, end - at_);
  at_ = end < text_.size() && text_[end] == ',' ? end + 1 : npos;
  return true;
}

}  // namespace skerry::json
