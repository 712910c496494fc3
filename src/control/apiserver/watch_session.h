// WatchSession: one watch on one connection.
#pragma once

#include <atomic>
#include <memory>
#include <optional>

#include "control/apiserver/render.h"
#include "control/apiserver/watch_pump.h"
#include "control/apiserver/work_budget.h"
#include "control/registry/list_snapshot.h"
#include "lib/http/server.h"

namespace skerry::apiserver {

struct WatchPlace {
  Executor& executor;    // for its timers and its end
  WatchPump::Post post;  // for its events
  SharedFrames* frames = nullptr;
  // A reader this far behind gets no more until it has caught up; its events wait in the hub.
  size_t max_pending_bytes = 1 << 20;
};

class WatchSession : public std::enable_shared_from_this<WatchSession> {
 public:
  // Keeps `row` while it lives. `may_hear` is asked before anything is told, and every minute: false ends the watch.
  WatchSession(WatchPlace place, api::ResourcePtr row, Form form, api::TableOptions table, const Clock& clock,
               bool bookmarks, std::function<bool()> may_hear)
      : executor_(place.executor),
        post_(std::move(place.post)),
        max_pending_bytes_(place.max_pending_bytes),
        row_(std::move(row)),
        renderer_(row_.get(), std::move(form), table, clock, place.frames),
        bookmarks_(bookmarks),
        may_hear_(std::move(may_hear)) {}

  std::string content_type() const { return renderer_.content_type(); }

  // Before start(): a bookmark comes only every so many minutes, not with each; 0: only at the end.
  void space_bookmarks(unsigned minutes) { looks_to_bookmark_ = minutes; }

  // Before start(), for a watch that begins with a large list. `memory` is held until that has been sent.
  // TooManyRequests if there is no room.
  Status reserve_for_initial_events(const std::shared_ptr<const registry::ListSnapshot>& initial, bool as_stored,
                                    WorkBudget::ListShare memory);

  // In this order. wake(): what the registry is given.
  std::function<void()> wake();
  // `ended` runs once, on the executor, when the connection is gone or the time is over.
  void start(std::unique_ptr<registry::WatchStream> stream, std::shared_ptr<http::ResponseStream> out,
             std::chrono::seconds timeout, std::function<void()> ended);
  // Ends the response; when it returns nothing runs any more. But if another thread is stopping it already it returns
  // at once: that thread may still be at it. Who has to know that all is over stops the executor afterwards, as Server
  // does.
  void stop();

 private:
  bool take(std::span<const api::WatchEvent> events);
  void look_later();
  void look();

  Executor& executor_;
  WatchPump::Post post_;  // until the pump is made
  const size_t max_pending_bytes_;
  const api::ResourcePtr row_;
  EventRenderer renderer_;                               // used by the pump's job alone
  std::weak_ptr<const registry::ListSnapshot> initial_;  // likewise
  std::optional<WorkBudget::ListShare> initial_memory_;  // likewise
  const bool bookmarks_;
  unsigned looks_to_bookmark_ = 1, looks_ = 0;  // one look follows the other
  const std::function<bool()> may_hear_;
  std::shared_ptr<WatchPump> pump_;
  std::shared_ptr<http::ResponseStream> out_;
  std::chrono::seconds time_left_{};  // at the next look
  std::atomic<Executor::TimerId> look_timer_{0};
  std::atomic<bool> stopped_{false};
  // Shared with the connection's thread, on which a session must not end.
  const std::shared_ptr<std::atomic<bool>> waits_for_room_ = std::make_shared<std::atomic<bool>>(false);
};

}  // namespace skerry::apiserver
