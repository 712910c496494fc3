// A SharedMutex and its two locks, for members that are GUARDED_BY it.
#pragma once

#include "lib/base/thread.h"
#include "lib/base/thread_annotations.h"

#define REQUIRES_SHARED_LOCK(mutex) THREAD_ANNOTATION(requires_shared_capability(mutex))

namespace skerry {

class THREAD_ANNOTATION(capability("mutex")) CheckedSharedMutex {
  friend class ReaderLock;
  friend class WriterLock;
  SharedMutex mutex_;
};

class THREAD_ANNOTATION(scoped_lockable) ReaderLock {
 public:
  explicit ReaderLock(CheckedSharedMutex& checked) THREAD_ANNOTATION(acquire_shared_capability(checked))
      : mutex_(checked.mutex_) {
    mutex_.lock_shared();
  }
  ~ReaderLock() THREAD_ANNOTATION(release_capability()) { mutex_.unlock_shared(); }
  ReaderLock(const ReaderLock&) = delete;
  ReaderLock& operator=(const ReaderLock&) = delete;

 private:
  SharedMutex& mutex_;
};

class THREAD_ANNOTATION(scoped_lockable) WriterLock {
 public:
  explicit WriterLock(CheckedSharedMutex& checked) THREAD_ANNOTATION(acquire_capability(checked))
      : mutex_(checked.mutex_) {
    mutex_.lock();
  }
  ~WriterLock() THREAD_ANNOTATION(release_capability()) { mutex_.unlock(); }
  WriterLock(const WriterLock&) = delete;
  WriterLock& operator=(const WriterLock&) = delete;

 private:
  SharedMutex& mutex_;
};

}  // namespace skerry
