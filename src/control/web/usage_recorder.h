// UsageRecorder: fills a UsageHistory from the metrics API, from the first look on until nobody has looked for a day.
// Before that it has no thread and no timer. Thread-safe.
#pragma once

#include <memory>

#include "control/web/usage_history.h"
#include "kube/client/client.h"
#include "lib/base/executor.h"
#include "lib/base/guarded.h"

namespace skerry::web {

class UsageRecorder {
 public:
  // `always`: it records whether somebody looks or not.
  UsageRecorder(std::unique_ptr<client::Client> client, const Clock& clock, bool always);

  // As UsageHistory::text(). Never waits for a node.
  std::string look(const Consumer& who, seconds span);

 private:
  struct State {
    UsageHistory history;
    seconds last_look{};
    bool recording = false;
  };
  seconds now() const;
  void record();

  const std::unique_ptr<client::Client> client_;
  const bool always_;
  Guarded<State> state_;
  Executor executor_;  // last: its thread uses all above
};

}  // namespace skerry::web
