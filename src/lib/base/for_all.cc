#include "lib/base/for_all.h"

#include <algorithm>
#include <exception>
#include <memory>

namespace skerry {
namespace {

constexpr size_t kMostHelpers = 15;

// Shared with the helpers, of which some may come when all is done.
struct Calls {
  Calls(const std::function<void(size_t)>& w, size_t n) : work(w), count(n) {}

  const std::function<void(size_t)>& work;  // gone when all is done
  const size_t count;
  Mutex mutex;  // guards all below
  ConditionVariable finished;
  size_t next = 0, done = 0;
  std::exception_ptr thrown;

  // False if there is nothing left to begin.
  bool make_one() {
    size_t i;
    {
      std::lock_guard l(mutex);
      if (next == count) return false;
      i = next++;
    }
    std::exception_ptr failure;
    try {
      work(i);
    } catch (...) {
      failure = std::current_exception();
    }
    std::lock_guard l(mutex);
    if (failure && !thrown) thrown = failure;
    if (++done == count) finished.notify_all();
    return true;
  }
};

void help(Executor& executor, const std::shared_ptr<Calls>& calls) {
  executor.post([&executor, calls] {
    if (calls->make_one()) help(executor, calls);
  });
}

}  // namespace

void for_all(Executor& executor, size_t count, const std::function<void(size_t)>& work) {
  auto calls = std::make_shared<Calls>(work, count);
  for (size_t i = 1; i < std::min(count, kMostHelpers + 1); ++i) help(executor, calls);
  while (calls->make_one()) {
  }
  std::unique_lock l(calls->mutex);
  calls->finished.wait(l, [&] { return calls->done == calls->count; });
  if (calls->thrown) std::rethrow_exception(calls->thrown);
}

}  // namespace skerry
