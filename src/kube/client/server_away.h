// A server that may be away: which errors say so, how long to wait before the next try, and who is told of its return.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "kube/client/client.h"
#include "lib/base/backoff.h"
#include "lib/base/clock.h"
#include "lib/base/error.h"
#include "lib/base/thread.h"

namespace skerry::client {

// Does this error leave open what the server thinks of the request? Then the same request is sent again later.
bool try_later(const Error& error);

// Short, as a try costs nothing while the server is away (kube/client/link.h), and its return is heard of.
inline constexpr Backoff kTryAgain{milliseconds(250), seconds(10)};

// Calls `heard` each time the server answers again, until this is destroyed. It must only note it.
class OnReturn {
 public:
  OnReturn(Client& client, std::function<void()> heard);
  ~OnReturn();  // waits for a call that runs
  OnReturn(const OnReturn&) = delete;
  OnReturn& operator=(const OnReturn&) = delete;

 private:
  struct Call;
  std::shared_ptr<Call> call_;
};

// The other end: whom a client has to tell (Client::on_return). Thread-safe.
class ReturnListeners {
 public:
  void add(std::weak_ptr<const std::function<void()>> heard);
  void tell() const;

 private:
  mutable Mutex mutex_;
  std::vector<std::weak_ptr<const std::function<void()>>> all_;
};

}  // namespace skerry::client
