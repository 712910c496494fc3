// Feeder: passes bytes that arrive in callbacks to a consumer that pulls from a Source, as libarchive does.
//
// The consumer has its own thread, but runs only while a call of feed() or finish() waits for it. It can therefore
// share state with the caller without a lock, and nothing is copied or queued. Use it from one thread at a time.
#pragma once

#include <functional>
#include <optional>
#include <string_view>

#include "lib/archive/stream.h"
#include "lib/base/result.h"
#include "lib/base/thread.h"

namespace skerry::archive {

class Feeder {
 public:
  using Consumer = std::function<Status(Source)>;

  explicit Feeder(Consumer consumer);
  ~Feeder();
  Feeder(const Feeder&) = delete;
  Feeder& operator=(const Feeder&) = delete;

  // Waits until the consumer asks for more. Once the consumer has returned, it drops the bytes and returns its result.
  Status feed(std::string_view bytes);
  // Ends the input and returns the consumer's result.
  Status finish();

 private:
  Status hand_over(std::string_view bytes) EXCLUDES_LOCK(mutex_);
  std::string_view next_piece() EXCLUDES_LOCK(mutex_);
  void run_consumer() EXCLUDES_LOCK(mutex_);

  const Consumer consumer_;
  Mutex mutex_;
  ConditionVariable changed_;
  std::optional<std::string_view> piece_ GUARDED_BY(mutex_);  // not yet taken; an empty one is the end, and stays
  bool consumer_waits_ GUARDED_BY(mutex_) = false;
  std::optional<Status> result_ GUARDED_BY(mutex_);
  Thread thread_;  // started by the first call
};

}  // namespace skerry::archive
