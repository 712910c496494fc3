// ExecTickets: a CRI client gets a URL for its exec, which works once, for a minute, and only from this machine.
// Thread-safe.
#pragma once

#include <deque>
#include <string>

#include "lib/base/clock.h"
#include "lib/base/thread.h"
#include "lib/http/server.h"

namespace skerry::cri {

class ExecTickets {
 public:
  static constexpr const char* kPath = "/cri/exec/";

  explicit ExecTickets(const Clock& clock) : clock_(clock) {}

  // Takes a request of the kubelet API, and returns the path that stands for it.
  std::string issue(std::string path, std::string query) EXCLUDES_LOCK(mutex_);
  Status check(const http::Request& request) EXCLUDES_LOCK(mutex_);
  // Returns the request that the ticket stands for.
  Result<http::Request> redeem(http::Request request) EXCLUDES_LOCK(mutex_);

 private:
  struct Ticket {
    std::string digest, path, query;
    MonoTime expires;
  };
  Result<std::deque<Ticket>::iterator> find(const http::Request& request) REQUIRES_LOCK(mutex_);

  const Clock& clock_;
  Mutex mutex_;
  std::deque<Ticket> tickets_ GUARDED_BY(mutex_);
};

}  // namespace skerry::cri
