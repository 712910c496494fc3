#include "lib/base/thread.h"

#include <pthread.h>

namespace skerry {
namespace {

template <class M>
bool try_to_lock(void* mutex) {
  return static_cast<M*>(mutex)->try_lock();
}

}  // namespace

void Mutex::lock_simulated() { detail::simulator->lock(waiters_, try_to_lock<std::mutex>, &mutex_); }
void SharedMutex::lock_simulated() { detail::simulator->lock(waiters_, try_to_lock<std::shared_mutex>, &mutex_); }
void SharedMutex::lock_shared_simulated() {
  detail::simulator->lock(
      waiters_, [](void* mutex) { return static_cast<std::shared_mutex*>(mutex)->try_lock_shared(); }, &mutex_);
}

Thread::Thread(std::string name, std::function<void()> work) {
  if (detail::simulator) {
    task_ = detail::simulator->start(std::move(name), std::move(work));
    return;
  }
  thread_ = std::thread([name = name.substr(0, 15), work = std::move(work)] {
    pthread_setname_np(pthread_self(), name.c_str());
    work();
  });
}

Thread& Thread::operator=(Thread&& other) noexcept {
  Thread(std::move(other)).swap(*this);
  return *this;
}

void Thread::swap(Thread& other) noexcept {
  thread_.swap(other.thread_);
  std::swap(task_, other.task_);
}

void Thread::join() {
  if (task_) detail::simulator->join(std::exchange(task_, nullptr));
  else if (thread_.joinable()) thread_.join();
}

void sleep_for(std::chrono::nanoseconds time, detail::Where where) {
  if (detail::simulator) detail::simulator->sleep_until(SystemClock().mono() + time, where);
  else std::this_thread::sleep_for(time);
}

}  // namespace skerry
