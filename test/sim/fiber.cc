#include "fiber.h"

#include <cxxabi.h>
#include <sys/mman.h>
#include <ucontext.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <new>
#include <utility>
#include <vector>

#ifdef __has_feature
#if __has_feature(address_sanitizer)
#define __SANITIZE_ADDRESS__ 1
#elif __has_feature(thread_sanitizer)
#define __SANITIZE_THREAD__ 1
#endif
#endif
#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/common_interface_defs.h>
#include <sanitizer/lsan_interface.h>
#endif
#ifdef __SANITIZE_THREAD__
#include <sanitizer/tsan_interface.h>
#endif

namespace skerry::sim {
namespace {

constexpr size_t kStack = 1 << 20, kGuard = 64 << 10;  // pages that are not touched cost nothing
constexpr size_t kKeptStacks = 64;

// Stacks of fibers that have ended, for the next ones: a simulation of a millisecond makes a dozen.
struct Stacks {
  std::vector<char*> free;
  ~Stacks() {
    for (char* stack : free) munmap(stack, kStack);
  }
};
thread_local Stacks t_stacks;
thread_local Fiber* t_entering = nullptr;

char* new_stack() {
  if (!t_stacks.free.empty()) {
    char* stack = t_stacks.free.back();
    t_stacks.free.pop_back();
    return stack;
  }
  void* stack = mmap(nullptr, kStack, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (stack == MAP_FAILED || mprotect(stack, kGuard, PROT_NONE) != 0) throw std::bad_alloc();
  return static_cast<char*>(stack);
}

}  // namespace

Fiber::Fiber(std::function<void()> work) : work_(new std::function<void()>(std::move(work))), stack_(new_stack()) {
#ifdef __SANITIZE_THREAD__
  sanitizer_ = __tsan_create_fiber(0);
#endif
}

Fiber::~Fiber() {
#ifdef __SANITIZE_THREAD__
  __tsan_destroy_fiber(sanitizer_);
#endif
#ifdef __SANITIZE_ADDRESS__
  // What only an unfinished fiber knows is lost on purpose.
  if (work_) __lsan_ignore_object(work_);
  if (!ended_) {
    __lsan_register_root_region(stack_ + kGuard, kStack - kGuard);
    return;
  }
#endif
  if (ended_ && t_stacks.free.size() < kKeptStacks) t_stacks.free.push_back(stack_);
  else munmap(stack_, kStack);
}

void Fiber::PerThread::swap() {
  // caughtExceptions and uncaughtExceptions; on ARM one more.
#ifdef __ARM_EABI_UNWINDER__
  constexpr size_t kSize = 3 * sizeof(void*);
#else
  constexpr size_t kSize = 2 * sizeof(void*);
#endif
  void* here[3];
  void* runtime = abi::__cxa_get_globals();
  std::memcpy(here, runtime, kSize);
  std::memcpy(runtime, exceptions, kSize);
  std::memcpy(exceptions, here, kSize);
  std::swap(error, errno);
}

// Contexts of ucontext.h only begin a fiber: they cost a system call at each switch, jumps do not.
void Fiber::resume() {
  per_thread_.swap();
#ifdef __SANITIZE_ADDRESS__
  __sanitizer_start_switch_fiber(&outer_sanitizer_, stack_ + kGuard, kStack - kGuard);
#endif
#ifdef __SANITIZE_THREAD__
  outer_sanitizer_ = __tsan_get_current_fiber();
#endif
  if (_setjmp(outside_) == 0) {
#ifdef __SANITIZE_THREAD__
    __tsan_switch_to_fiber(sanitizer_, 0);
#endif
    if (started_) std::longjmp(inside_, 1);
    started_ = true;
    ucontext_t context;
    getcontext(&context);
    context.uc_stack.ss_sp = stack_ + kGuard;
    context.uc_stack.ss_size = kStack - kGuard;
    context.uc_link = nullptr;
    t_entering = this;
    makecontext(&context, &Fiber::enter, 0);
    setcontext(&context);
    std::abort();
  }
#ifdef __SANITIZE_ADDRESS__
  __sanitizer_finish_switch_fiber(outer_sanitizer_, nullptr, nullptr);
#endif
  per_thread_.swap();
}

void Fiber::enter() {
  Fiber* self = t_entering;
#ifdef __SANITIZE_ADDRESS__
  __sanitizer_finish_switch_fiber(nullptr, &self->outer_stack_, &self->outer_size_);
#endif
  {
    std::function<void()> work = std::move(*self->work_);
    delete std::exchange(self->work_, nullptr);
    work();
  }
  self->ended_ = true;
#ifdef __SANITIZE_ADDRESS__
  __sanitizer_start_switch_fiber(nullptr, self->outer_stack_, self->outer_size_);
#endif
#ifdef __SANITIZE_THREAD__
  __tsan_switch_to_fiber(self->outer_sanitizer_, 0);
#endif
  std::longjmp(self->outside_, 1);
}

void Fiber::suspend() {
#ifdef __SANITIZE_ADDRESS__
  __sanitizer_start_switch_fiber(&sanitizer_, outer_stack_, outer_size_);
#endif
  if (_setjmp(inside_) == 0) {
#ifdef __SANITIZE_THREAD__
    __tsan_switch_to_fiber(outer_sanitizer_, 0);
#endif
    std::longjmp(outside_, 1);
  }
#ifdef __SANITIZE_ADDRESS__
  __sanitizer_finish_switch_fiber(sanitizer_, &outer_stack_, &outer_size_);
#endif
}

}  // namespace skerry::sim
