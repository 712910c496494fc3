// GroupedRegex: a Regex that also tells what its parentheses matched.
#pragma once

#include "lib/base/regex.h"

namespace skerry {

struct GroupedRegex {
  static Result<GroupedRegex> compile(std::string_view pattern);
  // Of a match that regex.find() gave; the first is all of it. Time and memory: its length times regex.steps().
  std::vector<std::string_view> groups(std::string_view text, std::pair<size_t, size_t> match) const;

  Regex regex;
  std::vector<std::string> names{""};  // of the groups; empty where one has none
};

}  // namespace skerry
