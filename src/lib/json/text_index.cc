#include "lib/json/text_index.h"

#include <charconv>
#include <cmath>

#include "lib/base/byte_search.h"
#include "lib/json/structure.h"

namespace skerry::json {
namespace {

constexpr size_t kUsualIndexEntries = 120;

bool is_token_separator(char c) { return c == ',' || c == ':' || static_cast<signed char>(c) <= ' '; }

}  // namespace

std::string_view TextValue::unescape(std::string& buffer) const {
  Json value = to_json();
  buffer = value.is_string() ? std::move(value.get_ref<std::string&>()) : std::string();
  return buffer;
}

int64_t TextValue::integer(int64_t fallback) const {
  int64_t whole = 0;
  const auto [end, error] = std::from_chars(text_.begin(), text_.end(), whole);
  if (error == std::errc::invalid_argument) return fallback;
  if (error == std::errc() && end == text_.end()) return whole;
  const Json value = to_json();
  const bool fits = value.is_number_float() && std::abs(value.get<double>()) < 0x1p63;
  return fits ? value.get<int64_t>() : fallback;
}

TextValue TextValue::member(std::string_view key) const {
  if (!is_object()) return {};
  std::string buffer;
  for (TextChildren child(*this); child.next();)
    if (child.key.string(buffer) == key) return child.value;
  return {};
}

Json TextValue::to_json() const {
  if (is_null()) return {};
  Result<Json> value = parse_json(text_);
  return value ? std::move(*value) : Json();
}

TextChildren::TextChildren(const TextValue& parent) {
  if (parent.entry_ == nullptr) return;
  at_ = parent.text_.begin() + 1;
  end_ = parent.text_.end();
  entry_ = parent.entry_ + 1;
  entries_end_ = entry_ + parent.entry_->descendants;
  has_keys_ = parent.is_object();
}

[[gnu::always_inline]] inline bool TextChildren::read(TextValue& into) {
  const char *at = at_, *const end = end_;
  while (at != end && is_token_separator(*at)) ++at;
  if (at == end) return false;
  const char* const begin = at;
  into = {};
  if (*at == '"') {
    while ((at = find_byte(at + 1, end, kEndsPlainText)) != end && *at == '\\' && ++at != end) into.has_escapes_ = true;
    if (at == end) return false;
    ++at;
  } else if (opens_container(*at)) {
    if (entry_ == entries_end_ || entry_->bytes > static_cast<size_t>(end - at)) return false;
    into.entry_ = entry_;
    at += entry_->bytes;
    entry_ += entry_->descendants + 1;
  } else {
    while (at != end && !is_token_separator(*at) && *at != '}' && *at != ']') ++at;
  }
  into.text_ = {begin, at};
  at_ = at;
  return at != begin;
}

bool TextChildren::next() { return (!has_keys_ || read(key)) && read(value); }

TextIndex::TextIndex(std::string_view text) : text_(text) {
  constexpr uint32_t kNone = UINT32_MAX;
  entries_.reserve(kUsualIndexEntries);
  // While a container is open, its entry holds its offset and the index of its parent.
  uint32_t open = kNone;
  find_outside_strings(text, 0, kIsBracket, [&](size_t offset) {
    const auto count = static_cast<uint32_t>(entries_.size()), at = static_cast<uint32_t>(offset);
    if (opens_container(text[offset])) {
      entries_.push_back({at, std::exchange(open, count)});
    } else if (open != kNone) {
      IndexEntry& entry = entries_[open];
      entry.bytes = at + 1 - entry.bytes;
      open = std::exchange(entry.descendants, count - open - 1);
    }
    return open == kNone;
  });
  if (open != kNone) entries_.clear();
}

TextValue TextIndex::root() const& {
  TextChildren top;
  top.at_ = text_.begin();
  top.end_ = text_.end();
  top.entry_ = entries_.data();
  top.entries_end_ = entries_.data() + entries_.size();
  return top.next() ? top.value : TextValue();
}

}  // namespace skerry::json
