// JsonIndexScanner: picks the entries of one chart out of a repository's index in JSON, in constant memory.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "lib/json/json.h"

namespace skerry::source {

class JsonIndexScanner {
 public:
  // Gets an object with an entry's version, urls and digest.
  using OnEntry = std::function<void(const Json&)>;

  explicit JsonIndexScanner(std::string chart) : chart_(std::move(chart)) {}
  // The text may be cut anywhere. Only what is passed to `on_entry` is checked to be well-formed.
  Status add(std::string_view bytes, const OnEntry& on_entry);
  bool is_complete_index() const { return has_entries_ && depth_ == 0; }

 private:
  void read_in_string(char c);
  Status read_structure(char c, const OnEntry& on_entry);
  void begin_member();

  const std::string chart_;
  int64_t depth_ = 0;  // of open objects and arrays
  bool in_string_ = false, escaped_ = false;
  bool has_entries_ = false, in_entries_ = false, in_chart_ = false, in_needed_field_ = false;
  std::string last_string_;  // cut off if it is longer than any key of interest
  std::string fields_;       // the needed members of the current entry, as JSON text
};

}  // namespace skerry::source
