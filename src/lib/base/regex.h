// Regex: regular expressions in time linear in the text.
//
// Patterns and texts come from outside, and std::regex can be made to run for ever or to exhaust the stack. This one
// runs all alternatives at once. What it matches, and which of several matches it takes, is as in Go (RE2).
//
// It knows all of Go's syntax but Unicode's scripts (\p{Greek}); (?i) folds ASCII letters only. Texts are UTF-8.
#pragma once

#include <bitset>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lib/base/result.h"

namespace skerry {

class Regex {
 public:
  // BadRequest with Go's words ("error parsing regexp: missing closing ): `...`").
  static Result<Regex> compile(std::string_view pattern);
  // Does the pattern match somewhere in the text?
  bool search(std::string_view text) const { return run(text, 0, true).has_value(); }
  // The first match that begins at byte `from` or later: where it begins and ends. `read`: how far it had to look.
  std::optional<std::pair<size_t, size_t>> find(std::string_view text, size_t from = 0, size_t* read = nullptr) const {
    return run(text, from, false, read);
  }

  // Each character of a text takes at most this many steps.
  size_t steps() const { return steps_.size(); }
  // What it took to compile and takes to keep, counted in steps: for who bounds many patterns together.
  size_t size() const { return size_; }

 private:
  friend class RegexParser;
  // Characters, as ranges of code points: sorted, apart from each other.
  struct Set {
    std::vector<std::pair<uint32_t, uint32_t>> ranges;
    std::bitset<128> ascii;  // the same, for most characters
    bool has(uint32_t sign) const;
  };
  enum class Op : uint8_t { kSet, kSplit, kBegin, kEnd, kLineBegin, kLineEnd, kWord, kNoWord, kMatch };
  struct Step {
    Op op = Op::kMatch;
    uint32_t set = 0;  // kSet
    int next = -1;
    int other = -1;  // kSplit: tried after `next`
  };
  struct Thread {
    int step;
    size_t begin;  // of the match
  };
  struct State;
  std::optional<std::pair<size_t, size_t>> run(std::string_view text, size_t from, bool any,
                                               size_t* read = nullptr) const;
  void add(State& state, std::vector<Thread>& to, Thread thread, size_t at) const;

  std::vector<Step> steps_;
  std::vector<Set> sets_;
  int start_ = 0;
  size_t size_ = 0;
};

}  // namespace skerry
