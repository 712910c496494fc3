// HostWatch observes the facts about the host that can change while Skerry runs, and tells its subscribers.
//
// A notification carries no details, so the subscriber checks the host for itself. Handlers run on the watch's one
// thread, once after subscribing and then once for each burst of changes. They must neither subscribe nor unsubscribe.
#pragma once

#include <atomic>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "lib/base/clock.h"
#include "lib/base/thread.h"
#include "lib/os/fd.h"

namespace skerry::os {

class HostWatch {
 public:
  using Handler = std::function<void()>;
  // Dropping it waits for a running handler. It must not outlive the watch.
  using Subscription = std::shared_ptr<void>;

  HostWatch();
  ~HostWatch();

  // The addresses and routes of the caller's network namespace.
  [[nodiscard]] Subscription on_network(Handler handler);
  // Device nodes. The handler runs once more a few seconds later, when udev has made its links.
  [[nodiscard]] Subscription on_devices(Handler handler);
  // The mount table. The handler also runs periodically, because a file system fails without a notification.
  [[nodiscard]] Subscription on_mounts(Handler handler);
  // The contents of small files. They are polled, because they are often links to places that do not exist yet.
  [[nodiscard]] Subscription on_files(std::vector<std::string> paths, Handler handler);
  // Runs the handler only once, when a client first connects to the socket. Its server needs no thread until then.
  [[nodiscard]] Subscription on_first_client(const Fd& listener, Handler handler);

 private:
  struct Source {
    Fd fd{};
    short events = 0;
    std::function<bool(Fd&)> read{};  // Consumes the notifications, and returns whether one of them matters.
    Handler handler;
    seconds period{0}, repeat_after{0};
    MonoTime due{};
    bool was_notified = false;
  };

  Subscription add(Source source);
  void run();
  void wait();
  static void serve(Source& source);

  const Fd wake_;
  std::atomic<bool> stopping_{false};
  Mutex mutex_;  // It is held while a handler runs.
  std::list<Source> sources_ GUARDED_BY(mutex_);
  uint64_t generation_ GUARDED_BY(mutex_) = 0;
  Thread thread_;
};

}  // namespace skerry::os
