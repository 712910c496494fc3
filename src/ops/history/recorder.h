// Recorder: follows a server's registry, and keeps the flight recorder's journal. Thread-safe.
//
// The registry's thread only queues changes. If the queue overflows, or recording has paused, the recorder compares all
// objects with the record instead, so it never delays a write.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>

#include "control/registry/registry.h"
#include "kube/api/metrics.h"
#include "kube/client/client.h"
#include "lib/base/executor.h"
#include "lib/base/guarded.h"
#include "ops/history/change_writer.h"
#include "ops/history/overload_pause.h"

namespace skerry::history {

struct RecorderOptions {
  JournalOptions journal;
  // The node whose pods are sampled, or "" for all nodes. Without it, samples are empty.
  std::optional<std::string> sampled_node{};
  size_t max_queue_bytes = 16 << 20;
};

class Recorder {
 public:
  // The references outlive the recorder.
  struct Parts {
    registry::Registry& registry;
    const api::Catalog& catalog;
    const Clock& clock;
    std::unique_ptr<client::Client> client;
    api::MetricSources nodes;
  };
  Recorder(RecorderOptions options, Parts parts);
  ~Recorder();

  // Runs `body` once all changes so far are recorded. Nothing is recorded meanwhile.
  Status read(const std::function<Status(Store&, const Journal&)>& body);
  const registry::Registry& registry() const { return parts_.registry; }
  const api::Catalog& catalog() const { return parts_.catalog; }

 private:
  struct Inbox {
    std::optional<Snapshot> snapshot;  // precedes the changes
    std::vector<Change> changes;
    size_t bytes = 0;
    std::optional<MonoTime> overflowed_at;
    bool is_scheduled = false;
  };

  void enqueue(const std::string& resource, const registry::Event& event, const std::string& user);
  void take_snapshot();
  void flush();
  void flush_locked();
  bool waits_for_calm();
  void schedule_maintenance();
  void sample();
  void fetch_log(const PendingLog& pending, int attempts);
  std::string revision_of(const std::string& application) const;

  const RecorderOptions options_;
  const Parts parts_;
  Guarded<Inbox> inbox_;
  OverloadPause pause_;  // guarded by the inbox
  std::atomic<bool> stopping_{false};
  std::atomic<size_t> pending_logs_{0};
  Mutex mutex_;  // guards the next three; taken before the registry's locks and the inbox
  Journal journal_;
  ChangeWriter writer_;
  Executor::TimerId maintenance_ = 0;
  Executor executor_;
};

}  // namespace skerry::history
