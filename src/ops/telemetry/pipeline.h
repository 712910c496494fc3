// Pipeline: a machine's queue with its senders, which all sources of telemetry share. Thread-safe.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>

#include "lib/base/executor.h"
#include "lib/base/guarded.h"
#include "ops/telemetry/relay.h"
#include "ops/telemetry/sender.h"

namespace skerry::telemetry {

struct Settings {
  std::string directory{};
  uint64_t queue_bytes = 0;
  Endpoint otlp{}, remote_write{};
  std::set<std::string> sources{};  // those of telemetry-collect that have a backend
  Labels labels{};                  // for items that lack them
  milliseconds send_interval{0}, scrape_interval{0};
  uint16_t otlp_port = 0;
  FindServer find_server{};  // for kThroughHub
};

class Pipeline {
 public:
  // The clock outlives it.
  Pipeline(Settings settings, const UplinkLimits& limits, const Clock& clock);
  ~Pipeline();
  Pipeline(const Pipeline&) = delete;
  Pipeline& operator=(const Pipeline&) = delete;

  const Settings& settings() const { return settings_; }
  Queue& queue() { return queue_; }

  // For a source that keeps the data if this fails.
  Status push(Signal signal, const Message& message);
  // For one that does not. A failure is counted.
  void push_or_drop(Signal signal, const Message& message);

  // What is not being delivered, and what was lost in the last hour. Empty if all is well.
  std::string fault();
  // In Prometheus' text format.
  std::string metrics();

 private:
  struct Faults {
    std::string checkpoint{}, push{}, loss{};
    MonoTime lost_at{};
  };

  void maintain();
  void note_loss(Faults& faults);

  const Settings settings_;
  const Clock& clock_;
  Queue queue_;
  std::unique_ptr<Sender> otlp_, remote_write_;  // Null without that backend.
  Guarded<Faults> faults_;
  Executor timer_;
};

}  // namespace skerry::telemetry
