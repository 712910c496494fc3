// Allowance: how much the builds of this thread may make, while it lives. Without one there is no such bound.
//
// Aliases, replacements, patches, vars and labels all multiply: a kilobyte can ask for any amount of memory.
#pragma once

#include "delivery/kustomize/node.h"

namespace skerry::kustomize {

class Allowance {
 public:
  explicit Allowance(uint64_t bytes);
  ~Allowance();
  Allowance(const Allowance&) = delete;
  bool exceeded() const { return exceeded_; }

  static Status spend(uint64_t bytes);
  static Status spend_on_growth(uint64_t weight_before, const Node& node);
  // For what is given back at once: it must only fit into the whole.
  static Status borrow(uint64_t bytes);
  // The most that can be borrowed.
  static uint64_t limit();

 private:
  const uint64_t whole_;
  uint64_t spent_ = 0;
  bool exceeded_ = false;
  Allowance* const outer_;
};

// About its bytes in memory; more than any allowance if it is nested too deeply.
uint64_t weight_of(const Node& node, size_t depth = 0);

}  // namespace skerry::kustomize
