// Glob: a pattern with *, **, ?, [a-z] and {a,b}. Matching takes time linear in the text.
#pragma once

#include <optional>

#include "lib/base/regex.h"

namespace skerry::render {

class Glob {
 public:
  enum Star { kWithinSegment, kAcrossSlashes };  // what a single * matches
  // A malformed pattern matches nothing.
  Glob(std::string_view pattern, Star star);
  bool matches(std::string_view text) const { return regex_ && regex_->search(text); }

 private:
  std::optional<Regex> regex_;
};

}  // namespace skerry::render
