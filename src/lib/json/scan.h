// Scan: finding things in JSON text without parsing it. For text that our encoder wrote: valid and compact.
#pragma once

#include <cstddef>
#include <string_view>

namespace skerry::json {

// Behind the value that begins at `at`; npos if the text ends before.
size_t skip_value(std::string_view text, size_t at);

// Where the value of that member of the object that begins at `at` stands; npos: there is none. The value is not looked
// at.
size_t find_value(std::string_view text, std::string_view key, size_t at = 0);

// Walks over the members of the object that begins at `at`:
//   for (Members m(text); m.next();) use(m.key, m.value);
struct Members {
  explicit Members(std::string_view text, size_t at = 0);
  bool next();

  std::string_view key;    // as it is written, without its quotes
  std::string_view value;  // as it is written
  size_t begin = 0;        // where the member stands: from its key's quote
  size_t end = 0;          // to behind its value

 private:
  std::string_view text_;
  size_t at_;
};

// The same for the elements of a list.
struct Elements {
  explicit Elements(std::string_view text, size_t at = 0);
  bool next();

  std::string_view value;

 private:
  std::string_view text_;
  size_t at_;
};

}  // namespace skerry::json
