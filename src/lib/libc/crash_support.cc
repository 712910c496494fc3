// Lets the crash handler (lib/os/crash_log.h) run in every thread, including those that libraries start.
#include <pthread.h>
#include <signal.h>

#include <cerrno>
#include <new>

#include "lib/os/crash_log.h"

namespace skerry::libc {
namespace {

struct ThreadStart {
  void* (*routine)(void*);
  void* argument;
};

void* run_with_signal_stack(void* allocated) {
  const ThreadStart start = *static_cast<ThreadStart*>(allocated);
  delete static_cast<ThreadStart*>(allocated);
  // At the top of the thread's own stack: it needs no mapping, and no memory until it is used.
  const os::SignalStack stack;
  return start.routine(start.argument);
}

}  // namespace

// NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names
extern "C" {

int __real_pthread_create(pthread_t*, const pthread_attr_t*, void* (*)(void*), void*);
int __real_pthread_sigmask(int, const sigset_t*, sigset_t*);

int __wrap_pthread_create(pthread_t* thread, const pthread_attr_t* attributes, void* (*routine)(void*),
                          void* argument) {
  auto* start = new (std::nothrow) ThreadStart{routine, argument};
  if (start == nullptr) return EAGAIN;
  const int error = __real_pthread_create(thread, attributes, run_with_signal_stack, start);
  if (error != 0) delete start;
  return error;
}

// A fault in a thread that blocks its signal kills the process without running the handler.
int __wrap_pthread_sigmask(int how, const sigset_t* set, sigset_t* before) {
  if (set == nullptr || how == SIG_UNBLOCK) return __real_pthread_sigmask(how, set, before);
  sigset_t allowed = *set;
  for (const int signal : os::kCrashSignals) sigdelset(&allowed, signal);
  return __real_pthread_sigmask(how, &allowed, before);
}

// A static executable registers its unwind tables at start, and the unwinder then sorts them on first use, with malloc
// and under a lock. Unregistered, they are found through the table that the linker has sorted (--eh-frame-hdr), which
// is safe in a signal handler.
void __wrap___register_frame_info(const void*, void*) {}
void* __wrap___deregister_frame_info(const void*) { return nullptr; }
}
// NOLINTEND(bugprone-reserved-identifier)

}  // namespace skerry::libc
