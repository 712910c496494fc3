// EventRecorder: tells core/v1 Events ("Pulled", "FailedScheduling", ...) as Kubernetes' components do.
//
// Each is folded with its like when it happens (kube/client/event_correlator.h) and keeps the times at which it
// happened, whenever the server hears of it: while it is away they wait, and so they do where it takes them more slowly
// than they come. What waits is bounded: beyond 1,000 events or 1 MB, the oldest one of the reason that has the most of
// them goes, so that a flood of one kind costs the others nothing.
//
// Threads: record() from anywhere, never waits and never fails; sends on the executor given, one after the other.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kube/client/client.h"
#include "kube/client/controller.h"
#include "kube/client/event_correlator.h"
#include "kube/client/server_away.h"
#include "lib/base/bytes.h"
#include "lib/base/clock.h"
#include "lib/base/executor.h"
#include "lib/base/thread.h"

namespace skerry::client {

struct ObjectReference {  // core/v1 ObjectReference
  std::string api_version, kind, ns, name, uid, resource_version, field_path;
};
ObjectReference reference_to(const api::Gvr& gvr, std::string_view kind, const api::Object& object);

class EventRecorder final : public Reconciler {
 public:
  static constexpr size_t kMostEvents = 1000, kMostBytes = 1 << 20;

  // Who keeps what waits for the next life of this process. Called with a lock held: must not call the recorder.
  struct Keeper {
    std::function<std::vector<std::string>()> load;  // the events that save() was given
    // `name` is "namespace/name". No event: it need not be kept any more.
    std::function<void(const std::string& name, std::optional<std::string> event)> save;
  };

  // `component` and `host` are the events' source. Without a keeper what waits ends with the recorder.
  EventRecorder(Client& client, Executor& executor, std::string component, std::string host = "", Keeper keeper = {});
  ~EventRecorder() override;  // stop()
  void stop();

  // type: "Normal" or "Warning". `ago`: how long before it happened.
  void record(const ObjectReference& about, std::string_view type, std::string_view reason, std::string_view message,
              std::chrono::milliseconds ago = {});

  // Sends the event that has waited longest. There is one key.
  Result<Outcome> reconcile(const Key& key) override;

 private:
  struct Entry {
    std::string ns, name, reason;
    Bytes event;          // encoded
    bool repeat = false;  // the server has it with a lower count
    Bytes saved;          // what the keeper has of it
  };
  using Place = std::list<Entry>::iterator;
  Place find(const Entry& entry);
  void add(Entry entry);
  void remove(Place place);
  void make_room();
  void save_all();

  Client& client_;
  const Clock& clock_;
  const Keeper keeper_;
  Controller controller_;
  std::optional<OnReturn> on_return_;

  Mutex mutex_;  // guards all below
  EventCorrelator correlator_;
  std::list<Entry> waiting_;               // the oldest first
  std::map<std::string, size_t> reasons_;  // how many of them have each
  size_t bytes_ = 0;                       // of their events
  uint64_t dropped_ = 0;                   // since the last that was sent
  Backoff retry_ = kTryAgain;
};

}  // namespace skerry::client
