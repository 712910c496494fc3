#include "app/server/background_probe.h"

namespace skerry::app {

uint64_t BackgroundProbe::start() {
  const MutexLock lock(mutex_);
  if (succeeded_ == requested_) unconfirmed_since_ = SystemClock().mono();
  if (finished_ == requested_) {
    thread_.join();
    thread_ = Thread("datastore probe", [this] {
      while (run_once()) {
      }
    });
  }
  return ++requested_;
}

Json BackgroundProbe::wait(uint64_t run, MonoTime deadline) {
  const SystemClock clock;
  MutexLock lock(mutex_);
  while (finished_ < run && clock.mono() < deadline) has_finished_.wait_until(lock.native(), deadline);
  Json result = Json::object();
  if (succeeded_ >= run) return result;
  result["seconds"] = std::chrono::floor<seconds>(clock.mono() - unconfirmed_since_).count();
  if (!error_.empty()) result["error"] = error_;
  return result;
}

// Returns whether another run was requested meanwhile.
bool BackgroundProbe::run_once() {
  MutexLock before(mutex_);
  const uint64_t run = requested_;
  before.unlock();
  const Status checked = check_();

  const MutexLock lock(mutex_);
  finished_ = run;
  error_ = checked ? "" : checked.error().message;
  if (checked) {
    succeeded_ = run;
    unconfirmed_since_ = SystemClock().mono();
  }
  has_finished_.notify_all();
  return requested_ > run;
}

}  // namespace skerry::app
