#include "kube/client/link.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "lib/base/backoff.h"
#include "lib/base/log.h"

namespace skerry::client {
namespace {

// A server that starts anew is back soon.
constexpr Backoff kPauses(milliseconds(50), milliseconds(1000));
constexpr size_t kMostKnocks = 8;         // at once: a link with a round trip of seconds needs some of them to connect
constexpr milliseconds kShortKnock{950};  // ends before the kernel sends its first packet again

}  // namespace

milliseconds pause_between_knocks(milliseconds away, milliseconds eager_for, milliseconds longest) {
  return away <= eager_for ? seconds(1) : std::min(seconds(1) + (away - eager_for) / 4, longest);
}

Link::~Link() {
  {
    std::lock_guard l(mutex_);
    stopping_ = true;
    changed_.notify_all();
  }
  thread_.join();
}

Result<uint64_t> Link::enter() const {
  std::lock_guard l(mutex_);
  if (state_ == State::kDown) return why_;
  return outages_;
}

void Link::failed(uint64_t entered, const Error& why) { leave(entered, why, State::kDown); }
void Link::late(uint64_t entered, const Error& why) { leave(entered, why, State::kDoubted); }

void Link::leave(uint64_t entered, const Error& why, State to) {
  std::lock_guard l(mutex_);
  if (state_ >= to || stopping_ || entered != outages_) return;
  state_ = to;
  if (to == State::kDown) ++outages_;
  why_ = why;
  if (!thread_.joinable()) thread_ = Thread("link", [this] { run(); });
  changed_.notify_all();
}

bool Link::up() const {
  std::lock_guard l(mutex_);
  return state_ != State::kDown;
}

void Link::hurry() {
  std::lock_guard l(mutex_);
  hurried_ = true;
  changed_.notify_all();
}

std::unique_ptr<http::StreamClient::Handle> Link::knock(State state) {
  return ways_.knock(
      [this, state] {
        std::lock_guard answered(mutex_);
        if (state_ == state) state_ = State::kUp;
        ++answers_;
        changed_.notify_all();
      },
      [this](const Error& why) {
        std::lock_guard failed(mutex_);
        why_ = why;
      });
}

void Link::run() {
  std::unique_lock l(mutex_);
  for (;;) {
    changed_.wait(l, [&] { return state_ != State::kUp || stopping_; });
    if (state_ == State::kDoubted) decide(l);
    if (stopping_) return;
    if (state_ != State::kDown) continue;
    LOG_DEBUG("client", "the server cannot be reached: " << why_.message);
    knock_until_answered(l);
    if (stopping_) return;
    LOG_DEBUG("client", "the server answers again");
    l.unlock();
    listeners_.tell();
    l.lock();
  }
}

// Afterwards it is up or down, or in doubt anew, as a request was late meanwhile.
void Link::decide(std::unique_lock<Mutex>& l) {
  const uint64_t before = answers_;
  l.unlock();
  auto knocking = knock(State::kDoubted);
  l.lock();
  // Not by the state: another request may have been late since the answer came. That doubt is settled, too.
  changed_.wait_for(l, ways_.patience, [&] { return answers_ != before || state_ != State::kDoubted || stopping_; });
  if (state_ == State::kDoubted) {
    state_ = answers_ != before ? State::kUp : State::kDown;
    if (state_ == State::kDown) ++outages_;
  }
  l.unlock();
  knocking.reset();  // waits for its callback, which takes the mutex
  l.lock();
}

void Link::knock_until_answered(std::unique_lock<Mutex>& l) {
  l.unlock();
  ways_.forget();
  std::deque<std::unique_ptr<http::StreamClient::Handle>> knocks;
  Backoff pause = kPauses;
  milliseconds away{0};
  const auto over = [&] { return state_ != State::kDown || stopping_ || hurried_; };
  l.lock();
  for (size_t count = 0; state_ == State::kDown && !stopping_; ++count) {
    if (std::exchange(hurried_, false)) away = {};
    l.unlock();
    if (knocks.size() >= kMostKnocks) knocks.pop_front();
    knocks.push_back(knock(State::kDown));
    l.lock();
    const milliseconds quick = pause.next(), slow = ways_.pause ? ways_.pause(away) : milliseconds(0);
    const bool spares = slow > seconds(1);
    away += spares ? slow : quick;
    if (changed_.wait_for(l, spares ? kShortKnock : quick, over) || !spares) continue;
    if (count % kMostKnocks != 0) {  // the others get their time, for a slow link
      l.unlock();
      knocks.pop_back();
      l.lock();
    }
    changed_.wait_for(l, slow - kShortKnock, over);
  }
  l.unlock();
  knocks.clear();  // waits for their callbacks, which take the mutex
  l.lock();
}

}  // namespace skerry::client
