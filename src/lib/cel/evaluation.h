// Evaluation: what one run of a program may use up, and the memory in which its values live.
//
// An expression comes from outside and may be written to hurt. Three budgets end it: its cost in Kubernetes' units, the
// steps it really takes (comparing two lists of lists costs little in those units and much time), and its memory. Who
// exceeds one is abandoned by an exception, as no operator of the language may absorb that; Program::run() catches it.
#pragma once

#include <cstddef>
#include <deque>
#include <new>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "lib/base/regex.h"
#include "lib/base/time_zone.h"
#include "lib/cel/value.h"

namespace skerry::cel {

class Authorizer;

struct Limits {
  uint64_t cost = 1'000'000;    // Kubernetes' for one call
  uint64_t steps = 50'000'000;  // a few tenths of a second
  size_t memory = 64 << 20;     // bytes
};

struct Abandoned {
  const char* why;
};

class Evaluation {
 public:
  explicit Evaluation(Limits limits = {}, Authorizer* authorizer = nullptr)
      : limits_(limits), authorizer_(authorizer) {}
  ~Evaluation();
  Evaluation(const Evaluation&) = delete;
  Evaluation& operator=(const Evaluation&) = delete;

  uint64_t cost() const { return cost_; }
  uint64_t steps() const { return steps_; }
  Authorizer* authorizer() const { return authorizer_; }
  // In CEL, an ordering comparison with NaN is an error. From now on it is false, as in IEEE 754.
  void allow_nan_comparisons() { allows_nan_comparisons_ = true; }
  bool allows_nan_comparisons() const { return allows_nan_comparisons_; }

  void charge(uint64_t cost) {
    cost_ = cost > UINT64_MAX - cost_ ? UINT64_MAX : cost_ + cost;
    if (cost_ > limits_.cost) throw Abandoned{"operation cancelled: actual cost limit exceeded"};
  }
  // A run within a run, or the next one, has all of the cost for itself: begins to count at `cost`, and gives what was
  // counted until now. Steps and memory stay what is left for all.
  uint64_t restart_cost(uint64_t cost = 0) { return std::exchange(cost_, cost); }
  void spend(uint64_t steps) {
    steps_ += steps;
    if (steps_ > limits_.steps) throw Abandoned{"operation cancelled: too many steps"};
  }

  // May that many steps be taken?
  void afford(uint64_t steps) const {
    if (steps > limits_.steps || steps_ > limits_.steps - steps) throw Abandoned{"operation cancelled: too many steps"};
  }
  // For texts that are put together outside: before each piece of them.
  void hold(size_t bytes) {
    spend(1 + bytes / 8);
    if (bytes > limits_.memory || used_ > limits_.memory - bytes)
      throw Abandoned{"operation cancelled: too much memory"};
    used_ += bytes;
  }

  // Lives as long as this; no destructor is called.
  void* allocate(size_t bytes) {
    bytes = (bytes + kAlign - 1) / kAlign * kAlign;
    if (bytes > left_) more(bytes);
    char* out = next_;
    next_ += bytes;
    left_ -= bytes;
    return out;
  }
  template <class T, class... Args>
  T* make(Args&&... args) {
    return new (allocate(sizeof(T))) T{std::forward<Args>(args)...};
  }
  std::string_view copy(std::string_view text);

  Value string(std::string_view text) { return Value::string(copy(text)); }
  Value error(std::string_view message) { return Value::error(copy(message)); }

  // The pattern, compiled once in this evaluation; null, and why, if it is none.
  const Regex* regex(std::string_view pattern, std::string& why);
  // A time zone by its name, looked up once in this evaluation.
  const std::optional<TimeZone>& zone(std::string_view name);
  // What the program compiled beforehand for the call that comes next.
  const Regex* prepared = nullptr;

 private:
  static constexpr size_t kAlign = alignof(std::max_align_t);
  void more(size_t bytes);

  const Limits limits_;
  Authorizer* const authorizer_;
  bool allows_nan_comparisons_ = false;
  uint64_t cost_ = 0, steps_ = 0;
  size_t used_ = 0;  // in blocks
  std::deque<std::pair<std::string, Regex>> regexes_;
  std::deque<std::pair<std::string, std::optional<TimeZone>>> zones_;
  void* blocks_ = nullptr;  // a chain
  alignas(kAlign) char first_[1024];
  char* next_ = first_;
  size_t left_ = sizeof first_;
};

}  // namespace skerry::cel
