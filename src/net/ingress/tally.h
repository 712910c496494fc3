// Tally: the requests to one Service, second by second, for api::kLongestRequestWindow. Thread-safe.
#pragma once

#include <atomic>
#include <list>

#include "kube/api/traffic.h"
#include "lib/base/clock.h"
#include "lib/base/guarded.h"

namespace skerry::ingress {

class Tally {
 public:
  // They enclose each request and each relayed connection.
  void begin(MonoTime now) {
    ++open_;
    last_begun_ = now;
  }
  void end() { --open_; }

  void add(int status, MonoTime asked, MonoTime now) {
    auto slices = slices_.lock();
    if (slices->empty() || now - slices->back().begun >= seconds(1)) slices->push_back({now, {}});
    while (now - slices->front().begun > api::kLongestRequestWindow) slices->pop_front();
    slices->back().counts.add(status, now - asked);
  }

  // Nothing from before that time; up to a second after it may be missing.
  api::RequestCounts since(MonoTime time) const {
    api::RequestCounts sum{.open = open_, .was_used = last_begun_.load() >= time};
    auto slices = slices_.lock();
    for (const Slice& slice : *slices)
      if (slice.begun >= time) sum.add(slice.counts);
    return sum;
  }

 private:
  struct Slice {
    MonoTime begun;
    api::RequestCounts counts;
  };
  Guarded<std::list<Slice>> slices_;
  std::atomic<int64_t> open_{0};
  std::atomic<MonoTime> last_begun_{MonoTime::min()};
};

}  // namespace skerry::ingress
