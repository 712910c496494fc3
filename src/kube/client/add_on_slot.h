// AddOnSlot: lets request threads call an add-on, which exists only while its server leads. Thread-safe.
#pragma once

#include <mutex>
#include <string>
#include <type_traits>
#include <utility>

#include "lib/base/result.h"
#include "lib/base/thread.h"

namespace skerry::client {

template <class T>
class AddOnSlot {
 public:
  // `name` completes the error "... is not running on this server".
  explicit AddOnSlot(std::string name) : name_(std::move(name)) {}

  void set(T& add_on) {
    const std::unique_lock lock(mutex_);
    add_on_ = &add_on;
  }
  // Waits for the calls in progress, so the add-on must first make those return.
  void clear() {
    std::unique_lock lock(mutex_);
    add_on_ = nullptr;
    idle_.wait(lock, [this] { return calls_ == 0; });
  }

  // Returns the Result of `function(add_on)`, or ServiceUnavailable. Calls may run concurrently.
  template <class Function>
  std::invoke_result_t<Function, T&> call(Function function) {
    std::unique_lock lock(mutex_);
    T* const add_on = add_on_;
    if (add_on == nullptr) return Error(Reason::kServiceUnavailable, name_ + " is not running on this server");
    ++calls_;
    lock.unlock();
    const CallEnd end{*this};
    return function(*add_on);
  }

 private:
  struct CallEnd {
    AddOnSlot& slot;
    ~CallEnd() {
      const std::unique_lock lock(slot.mutex_);
      if (--slot.calls_ == 0) slot.idle_.notify_all();
    }
  };

  const std::string name_;
  Mutex mutex_;  // guards the members below
  ConditionVariable idle_;
  T* add_on_ = nullptr;
  size_t calls_ = 0;
};

}  // namespace skerry::client
