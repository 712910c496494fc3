// NodeEvents: the event recorder that all components of a node share.
//
// Events that the server has not received are stored, and are sent after a restart with their original source and
// times. Each source component has its own rate limit and queue (kube/client/events.h), created with its first event,
// so a flood from one does not suppress the others. After a restart, all stored events are in the kubelet's queue.
//
// Thread-safe.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "kube/client/client.h"
#include "kube/client/event_sink.h"
#include "kube/client/events.h"
#include "lib/base/clock.h"
#include "lib/base/executor.h"
#include "lib/base/thread.h"
#include "lib/base/thread_annotations.h"

namespace skerry::agent {

class NodeEvents final : public client::EventSink {
 public:
  // Begins to send the stored events on `uplink_work`. The functions of `storage` must be thread-safe.
  NodeEvents(client::Client& uplink, Executor& uplink_work, std::string node_name,
             client::EventRecorder::Keeper storage);

  // Stops sending and stores the unsent events. Later events may be lost.
  void stop() EXCLUDES_LOCK(mutex_);

  void record(std::string_view component, const client::ObjectReference& about, std::string_view type,
              std::string_view reason, std::string_view message) override EXCLUDES_LOCK(mutex_);
  // Records an event of the kubelet about this Node, which happened `ago` before the call.
  void record_for_node(std::string_view type, std::string_view reason, std::string_view message, milliseconds ago = {});
  // The queue of the source "kubelet", which pods and volumes use.
  client::EventRecorder& kubelet() { return kubelet_; }

 private:
  // Returns null after stop().
  client::EventRecorder* queue_of(std::string_view component) EXCLUDES_LOCK(mutex_);

  client::Client& uplink_;
  Executor& uplink_work_;
  const std::string node_name_;
  const client::EventRecorder::Keeper save_only_;
  client::EventRecorder kubelet_;

  Mutex mutex_;
  std::map<std::string, client::EventRecorder> others_ GUARDED_BY(mutex_);  // Entries are never removed.
  bool stopped_ GUARDED_BY(mutex_) = false;
};

}  // namespace skerry::agent
