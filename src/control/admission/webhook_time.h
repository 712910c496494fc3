// WebhookTime: how long the calling thread has waited for admission webhooks. Kubernetes' latency objective leaves
// that time out, because the API server is not responsible for it.
#pragma once

#include "lib/base/metric_set.h"

namespace skerry::admission {

class WebhookTime {
 public:
  // The thread waits for webhooks while the object lives.
  WebhookTime() = default;
  ~WebhookTime() { total_s_ += stopwatch_.elapsed_s(); }
  WebhookTime(const WebhookTime&) = delete;
  WebhookTime& operator=(const WebhookTime&) = delete;

  // Since the thread started.
  static double total_s() { return total_s_; }

 private:
  static inline constinit thread_local double total_s_ = 0;
  Stopwatch stopwatch_;
};

}  // namespace skerry::admission
