#include "lib/os/upkeep.h"

#include <utility>

namespace skerry::os {
namespace {

constexpr std::chrono::minutes kBetweenLooks{10};
constexpr std::chrono::seconds kTryAgain{30};

}  // namespace

Upkeep::Upkeep(const Clock& clock, std::function<bool()> look, std::function<bool()> wanted,
               std::chrono::milliseconds tick)
    : clock_(clock), look_(std::move(look)), wanted_(std::move(wanted)), tick_(tick), thread_("upkeep", [this] {
        run();
      }) {}

Upkeep::~Upkeep() {
  std::lock_guard lock(mutex_);
  stopping_ = true;
  wake_.notify_all();
}

void Upkeep::look_now() {
  std::lock_guard lock(mutex_);
  asked_ = true;
  wake_.notify_all();
}

void Upkeep::run() {
  WallTime looked = clock_.now();
  bool failed = false;  // the last look; then the next is due:
  MonoTime again{};
  while (true) {
    bool due;
    {
      std::unique_lock lock(mutex_);
      wake_.wait_for(lock, tick_, [this] { return asked_ || stopping_; });
      if (stopping_) return;
      due = std::exchange(asked_, false);
    }
    due = due || std::chrono::abs(clock_.now() - looked) >= kBetweenLooks;
    if (!due) due = failed ? clock_.mono() >= again : wanted_ && wanted_();
    if (!due) continue;
    looked = clock_.now();
    failed = !look_();
    again = clock_.mono() + kTryAgain;
  }
}

}  // namespace skerry::os
