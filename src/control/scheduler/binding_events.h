// BindingEvents: writes the event "Scheduled" of each pod that was bound. Thread-safe.
//
// An EventRecorder writes one event for each commit of the store and drops what piles up, while many bindings share a
// commit. So these are written several at a time, and a caller who finds the queue full writes the oldest one itself.
// They need no folding, because each is about another pod. One that cannot be written is left to the recorder, which
// retries.
#pragma once

#include <deque>
#include <map>
#include <string>

#include "kube/client/controller.h"
#include "kube/client/events.h"
#include "lib/base/guarded.h"

namespace skerry::scheduler {

class BindingEvents final : public client::Reconciler {
 public:
  static constexpr size_t kMostWaiting = 256;

  // `recorders`: by profile. The references outlive this.
  BindingEvents(client::Client& client, Executor& executor, std::map<std::string, client::EventRecorder>& recorders);
  void stop() { writers_.stop(); }

  void record(const std::string& profile, const api::Object& pod, const std::string& node);

  // Writes the oldest event. A key is a writer's number.
  Result<client::Outcome> reconcile(const client::Key& key) override;

 private:
  struct Binding {
    std::string profile, message;
    client::ObjectReference pod;
    WallTime at;
  };
  // Returns how many events still wait.
  size_t write_oldest();

  client::Client& client_;
  const Clock& clock_;
  std::map<std::string, client::EventRecorder>& recorders_;
  Guarded<std::deque<Binding>> waiting_;
  client::Controller writers_;
};

}  // namespace skerry::scheduler
