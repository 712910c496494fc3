// WatchPump: carries the events of a watch from the hub to whoever takes them, without a thread of its own.
//
// The hub's wake-up posts one job, which takes what there is and hands it over. Never two jobs at once.
#pragma once

#include <functional>
#include <memory>
#include <span>

#include "control/registry/watch_hub.h"
#include "kube/api/request.h"
#include "lib/base/executor.h"
#include "lib/base/thread.h"

namespace skerry::apiserver {

class WatchPump : public std::enable_shared_from_this<WatchPump> {
 public:
  // Takes events; false: no more for now, kick() will be called when there is room again.
  using Take = std::function<bool(std::span<const api::WatchEvent>)>;
  // Called once, when the stream is over by an error; an ERROR event.
  using End = std::function<void(const api::WatchEvent&)>;
  // Has a job run soon, on another thread.
  using Post = std::function<void(std::function<void()>)>;

  WatchPump(Post post, Take take, End end) : post_(std::move(post)), take_(std::move(take)), end_(std::move(end)) {}
  ~WatchPump();

  // Once.
  void start(std::unique_ptr<registry::WatchStream> stream);
  // There may be events, or room. Any thread; does not block.
  void kick();
  // Runs f(stream) with no take running; soon, in a job. Dropped after stop().
  void with_stream(std::function<void(registry::WatchStream&)> work);
  // When it returns nothing runs and nothing will (called from inside take or end: nothing further will).
  void stop();

 private:
  void run();
  bool is_stopped();
  void schedule_locked();

  const Post post_;
  const Take take_;
  const End end_;
  Mutex mutex_;  // guards all below; stream_ is used by the running job alone
  ConditionVariable idle_;
  std::unique_ptr<registry::WatchStream> stream_;
  std::vector<std::function<void(registry::WatchStream&)>> work_;
  bool scheduled_ = false, running_ = false, again_ = false, stopped_ = false;
  Thread::Id runner_ = nullptr;
};

api::WatchEvent error_event(const Error& error);

}  // namespace skerry::apiserver
