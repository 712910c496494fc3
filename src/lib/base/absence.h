// Absence: marks a thread of a pool as waiting for something outside, such as a webhook. While it exists, the pool runs
// its other work on another thread, so a slow webhook delays only the requests that need it.
#pragma once

#include <utility>

#include "lib/base/thread.h"

namespace skerry {

// A pool, as its threads see it.
class Workplace {
 public:
  // False: too many are away.
  virtual bool leave() = 0;
  virtual void come_back() = 0;

 protected:
  ~Workplace() = default;
};

// Tells Absence which pool the calling thread works for. Pools keep one around each job.
class AtWork {
 public:
  explicit AtWork(Workplace& workplace) : before_(current_) {
    if (!detail::simulator) current_ = &workplace;  // there all threads are one
  }
  ~AtWork() {
    if (!detail::simulator) current_ = before_;
  }
  AtWork(const AtWork&) = delete;

 private:
  friend class Absence;
  static inline constinit thread_local Workplace* current_ = nullptr;
  Workplace* const before_;
};

class Absence {
 public:
  Absence() : from_(detail::simulator ? nullptr : AtWork::current_), allowed_(!from_ || from_->leave()) {}
  ~Absence() {
    if (from_ && allowed_) from_->come_back();
  }
  Absence(const Absence&) = delete;

  // False: too many wait already, and this thread is still counted as working. It should not begin to wait.
  bool allowed() const { return allowed_; }

 private:
  Workplace* const from_;  // null: of no pool
  const bool allowed_;
};

}  // namespace skerry
