// LazyController: a Controller with a thread of its own, both of which the first key creates. Thread-safe.
#pragma once

#include <memory>

#include "kube/client/controller.h"
#include "lib/base/thread.h"

namespace skerry::upgrade {

class LazyController {
 public:
  LazyController(const char* name, client::Reconciler& reconciler, const Clock& clock)
      : name_(name), reconciler_(reconciler), clock_(clock) {}

  void enqueue(const client::Key& key) {
    const MutexLock lock(mutex_);
    if (stopped_) return;
    if (!controller_) {
      executor_ = std::make_unique<Executor>(1, clock_, name_);
      controller_ = std::make_unique<client::Controller>(name_, reconciler_, *executor_);
      controller_->start();
    }
    controller_->enqueue(key);
  }

  // Waits for a running reconcile.
  void stop() {
    {
      const MutexLock lock(mutex_);
      stopped_ = true;
    }
    if (!controller_) return;
    controller_->stop();
    executor_->stop();
  }

 private:
  const char* const name_;
  client::Reconciler& reconciler_;
  const Clock& clock_;
  Mutex mutex_;
  bool stopped_ GUARDED_BY(mutex_) = false;
  // They change only with the mutex held, and not after stop().
  std::unique_ptr<Executor> executor_;
  std::unique_ptr<client::Controller> controller_;
};

}  // namespace skerry::upgrade
