// Budget: an amount of memory that requests borrow from for optional speed-ups. The loop's thread only.
#pragma once

#include <cstddef>
#include <memory>

namespace skerry::ingress {

class Budget {
 public:
  // The amount returns when the last copy is destroyed, which may be after the budget.
  using Lease = std::shared_ptr<const void>;

  explicit Budget(size_t amount) : left_(std::make_shared<size_t>(amount)) {}

  size_t left() const { return *left_; }
  // Null if less is left.
  Lease take(size_t amount) {
    if (amount > *left_) return nullptr;
    *left_ -= amount;
    return {left_.get(), [left = left_, amount](const void*) { *left += amount; }};
  }

 private:
  std::shared_ptr<size_t> left_;
};

}  // namespace skerry::ingress
