// Reads JSON text without building a tree. One pass notes where each object and array ends, so that a reader can
// step over it.
//
// The text should be valid and have no repeated keys, as all text from dump() does. Other text gives arbitrary values,
// but is safe to read. Nothing here owns the text; view.h does.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "lib/json/json.h"

namespace skerry::json {

// An object or array. Those inside it follow it in the index.
struct IndexEntry {
  uint32_t bytes = 0, descendants = 0;
};

// A value that is absent reads as null. One of another type than is asked for reads as the fallback.
class TextValue {
 public:
  TextValue() = default;

  bool is_null() const { return text_.empty() || text_.starts_with('n'); }
  bool is_object() const { return text_.starts_with('{'); }
  bool is_array() const { return text_.starts_with('['); }
  bool is_string() const { return text_.starts_with('"'); }

  std::string_view text() const { return text_; }  // As it is written.
  // The result refers to the text, or to `buffer` if the string has escapes.
  std::string_view string(std::string& buffer) const {
    if (!is_string()) return {};
    return has_escapes_ ? unescape(buffer) : std::string_view(text_.data() + 1, text_.size() - 2);
  }
  int64_t integer(int64_t fallback = 0) const;  // A fraction is cut off.
  bool boolean(bool fallback = false) const { return text_ == "true" || (fallback && text_ != "false"); }
  TextValue member(std::string_view key) const;
  Json to_json() const;

 private:
  friend class TextIndex;
  friend class TextChildren;
  std::string_view unescape(std::string& buffer) const;

  std::string_view text_;
  const IndexEntry* entry_ = nullptr;  // Of an object or array.
  bool has_escapes_ = false;
};

// The members of an object, or the elements of an array:
//   for (TextChildren child(value); child.next();) use(child.key, child.value);
class TextChildren {
 public:
  TextChildren() = default;
  explicit TextChildren(const TextValue& parent);
  bool next();

  TextValue key, value;

 private:
  friend class TextIndex;
  bool read(TextValue& into);

  const char *at_ = nullptr, *end_ = nullptr;
  const IndexEntry *entry_ = nullptr, *entries_end_ = nullptr;
  bool has_keys_ = false;
};

class TextIndex {
 public:
  // `text` is smaller than 4 GiB, and outlives the index, which outlives its values.
  explicit TextIndex(std::string_view text);
  TextValue root() const&;
  TextValue root() const&& = delete;

 private:
  std::string_view text_;
  std::vector<IndexEntry> entries_;
};

}  // namespace skerry::json
