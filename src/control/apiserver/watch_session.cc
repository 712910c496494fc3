#include "control/apiserver/watch_session.h"

namespace skerry::apiserver {
namespace {

constexpr size_t kMaxPendingInitially = 128 << 10;  // while a large list is sent
constexpr std::chrono::seconds kLookEvery{60};

}  // namespace

Status WatchSession::reserve_for_initial_events(const std::shared_ptr<const registry::ListSnapshot>& initial,
                                                bool as_stored, WorkBudget::ListShare memory) {
  // Stored bytes are shared with the collection, and the HTTP server counts half of them for the connection.
  const size_t largest = initial->largest_item_bytes();
  const size_t pending = as_stored ? largest / 2 : kMaxPendingInitially + registry::kInitialBatchBytes + largest;
  TRY(memory.resize(pending + initial->size() * sizeof(api::ObjectPtr)));
  initial_ = initial;
  initial_memory_ = std::move(memory);
  return {};
}

std::function<void()> WatchSession::wake() {
  // The pump refers to the session only weakly: the server's set owns it.
  std::weak_ptr<WatchSession> self = weak_from_this();
  auto take_events = [self](std::span<const api::WatchEvent> events) {
    auto session = self.lock();
    return session && session->take(events);
  };
  auto end = [self](const api::WatchEvent& event) {
    auto session = self.lock();
    if (!session) return;
    session->take({&event, 1});
    session->out_->finish();
  };
  pump_ = std::make_shared<WatchPump>(std::move(post_), take_events, end);
  return [weak = std::weak_ptr(pump_)] {
    if (auto pump = weak.lock()) pump->kick();
  };
}

void WatchSession::start(std::unique_ptr<registry::WatchStream> stream, std::shared_ptr<http::ResponseStream> out,
                         std::chrono::seconds timeout, std::function<void()> ended) {
  out_ = std::move(out);
  time_left_ = timeout;
  look_later();
  out_->on_drain([waits = waits_for_room_, weak = std::weak_ptr(pump_)] {
    if (!waits->exchange(false)) return;
    if (auto pump = weak.lock()) pump->kick();
  });
  Executor& executor = executor_;
  out_->on_close([&executor, ended = std::move(ended)] { executor.post(ended); });
  pump_->start(std::move(stream));
}

void WatchSession::look_later() {
  if (stopped_) return;
  const std::chrono::seconds delay = std::min(time_left_, kLookEvery);
  time_left_ -= delay;
  look_timer_ = executor_.post_after(delay, [self = weak_from_this()] {
    if (const auto session = self.lock(); session && !session->stopped_) session->look();
  });
}

void WatchSession::look() {
  if (!may_hear_()) return out_->finish();
  const bool is_last = time_left_ <= std::chrono::seconds::zero();
  if (is_last || (bookmarks_ && looks_to_bookmark_ > 0 && ++looks_ % looks_to_bookmark_ == 0))
    pump_->with_stream([self = weak_from_this(), is_last](registry::WatchStream& stream) {
      const auto session = self.lock();
      if (!session) return;
      if (session->bookmarks_)
        if (const auto event = stream.bookmark()) session->take({&*event, 1});
      if (is_last) session->out_->finish();
    });
  if (!is_last) look_later();
}

bool WatchSession::take(std::span<const api::WatchEvent> events) {
  if (!may_hear_()) {
    out_->finish();
    return false;
  }
  std::vector<Bytes> parts;
  renderer_.render(events, parts);
  if (!out_->write(parts)) return false;  // closed, or hopelessly slow: on_close follows
  if (initial_.expired()) initial_memory_.reset();
  const size_t max_pending = initial_memory_ ? std::min(kMaxPendingInitially, max_pending_bytes_) : max_pending_bytes_;
  if (out_->pending() < max_pending) return true;
  // Said first, then looked again: a drain in between is either seen here or kicks the pump.
  *waits_for_room_ = true;
  return out_->pending() < max_pending;
}

void WatchSession::stop() {
  if (stopped_.exchange(true)) return;
  executor_.cancel(look_timer_);
  if (pump_) pump_->stop();
  if (out_) out_->finish();
}

}  // namespace skerry::apiserver
