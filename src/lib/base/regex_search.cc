// Runs the steps that regex.cc has compiled.
#include <algorithm>

#include "lib/base/regex.h"
#include "lib/base/regex_text.h"

namespace skerry {

bool Regex::Set::has(uint32_t sign) const {
  if (sign < 128) return ascii[sign];
  auto behind = std::upper_bound(ranges.begin(), ranges.end(), sign,
                                 [](uint32_t s, const auto& range) { return s < range.first; });
  return behind != ranges.begin() && sign <= std::prev(behind)->second;
}

struct Regex::State {
  std::string_view text;
  std::vector<uint32_t> seen;  // by step: the round in which it was added
  uint32_t round = 1;
  std::vector<int> todo = {};
};

// With all that can be reached without a sign, what is preferred first.
void Regex::add(State& state, std::vector<Thread>& to, Thread thread, size_t at) const {
  std::string_view text = state.text;
  state.todo.push_back(thread.step);
  while (!state.todo.empty()) {
    int step = state.todo.back();
    state.todo.pop_back();
    if (step < 0 || state.seen[static_cast<size_t>(step)] == state.round) continue;
    state.seen[static_cast<size_t>(step)] = state.round;
    const Step& s = steps_[static_cast<size_t>(step)];
    if (s.op == Op::kSet || s.op == Op::kMatch) to.push_back({step, thread.begin});
    else if (s.op == Op::kSplit) state.todo.push_back(s.other), state.todo.push_back(s.next);
    else if (regex_text::fits_place(s.op, text, at)) state.todo.push_back(s.next);
  }
}

// `any`: whether it matches is enough.
std::optional<std::pair<size_t, size_t>> Regex::run(std::string_view text, size_t from, bool any, size_t* read) const {
  State state{text, std::vector<uint32_t>(steps_.size())};
  std::vector<Thread> now, then;
  std::optional<std::pair<size_t, size_t>> found;
  for (size_t at = from;;) {
    if (read != nullptr) *read = at;
    if (!found) add(state, now, {start_, at}, at);  // what begins earlier is preferred
    // Nothing may begin here and something later, but for "^".
    if (now.empty() && (found || steps_[static_cast<size_t>(start_)].op == Op::kBegin)) return found;
    auto [sign, length] = at < text.size() ? regex_text::sign_at(text, at) : std::pair<uint32_t, size_t>(0, 0);
    ++state.round;
    for (const Thread& thread : now) {
      const Step& step = steps_[static_cast<size_t>(thread.step)];
      if (step.op == Op::kMatch) {
        found = {thread.begin, at};
        if (any) return found;
        break;  // the rest is less preferred
      }
      if (length > 0 && sets_[step.set].has(sign)) add(state, then, {step.next, thread.begin}, at + length);
    }
    if (length == 0) return found;
    at += length;
    now.swap(then);
    then.clear();
  }
}

}  // namespace skerry
