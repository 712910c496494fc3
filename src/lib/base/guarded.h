// Guarded<T>: a value that can only be reached while its mutex is held.
#pragma once

#include <utility>

#include "lib/base/thread.h"

namespace skerry {

template <class T>
class Guarded {
 public:
  template <class... Args>
  explicit Guarded(Args&&... args) : value_(std::forward<Args>(args)...) {}
  Guarded(const Guarded&) = delete;
  Guarded& operator=(const Guarded&) = delete;

  // Locked access: `auto g = guarded.lock(); g->member`.
  // A `lock()` anywhere in the range of a for loop holds the lock until the loop ends, also if the range is a copy.
  class Access {
   public:
    T* operator->() { return value_; }
    T& operator*() { return *value_; }

   private:
    friend class Guarded;
    Access(Mutex& m, T* v) : lock_(m), value_(v) {}
    std::unique_lock<Mutex> lock_;
    T* value_;
  };
  [[nodiscard]] Access lock() { return Access(mutex_, &value_); }
  [[nodiscard]] Access lock() const { return Access(mutex_, const_cast<T*>(&value_)); }

  // Runs f(value) under the lock and returns what it returns.
  template <class F>
  auto with(F&& f) {
    std::lock_guard l(mutex_);
    return std::forward<F>(f)(value_);
  }

 private:
  mutable Mutex mutex_;
  T value_;
};

}  // namespace skerry
