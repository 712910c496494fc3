// PodControl: creates and deletes a controller's pods, with the events that tell of it.
#pragma once

#include <functional>
#include <string>

#include "kube/api/gvr.h"
#include "kube/client/client.h"
#include "kube/client/events.h"
#include "lib/base/executor.h"

namespace skerry::controllers {

struct NewPod {
  Json from;                  // a PodTemplateSpec: labels, annotations, finalizers and spec are its
  std::string name{};         // empty: the server generates one,
  std::string name_prefix{};  // ... that begins like this; empty: with the owner's name and a dash
};
Json make_pod(NewPod pod, const api::Meta& owner, const Json& owner_reference);

// Calls attempt(0) ... attempt(count - 1) in batches of 1, 2, 4, ..., those of a batch at the same time, and stops
// after a batch in which one failed: whatever made it fail would fail the rest as well. Returns how many succeeded and
// the first error.
struct BatchResult {
  int64_t succeeded = 0;
  Status status{};
};
BatchResult slow_start(Executor& executor, size_t count, const std::function<Status(size_t i)>& attempt);
// All of them, whatever fails.
BatchResult try_all(Executor& executor, size_t count, const std::function<Status(size_t i)>& attempt);

// The fields of a pod's DisruptionTarget condition.
struct PodDisruption {
  std::string reason, message, time;
};
// Both fail with Conflict if the pod has changed. The first leaves a pod alone that has terminated.
Result<api::ObjectPtr> mark_pod_failed(client::Client& client, const api::ObjectPtr& pod, const PodDisruption& why);
// Does not wait for the node. A pod that a finalizer keeps is marked as failed, for which its Job and volumes wait.
Status force_delete_pod(client::Client& client, const api::ObjectPtr& pod, const PodDisruption& why);

// What an event about a pod that was made or removed says, or why it was not.
struct PodNews {
  bool made;
  std::string pod;  // may be empty where none was made
  const Error* error = nullptr;
};
using TellPodNews = std::string (*)(const client::ObjectReference& owner, const PodNews& news);
std::string tell_pod_news(const client::ObjectReference& owner, const PodNews& news);

class PodControl {
 public:
  PodControl(client::Client& client, client::EventRecorder& events, TellPodNews tell)
      : client_(client), events_(events), tell_(tell) {}

  // Events SuccessfulCreate / FailedCreate, SuccessfulDelete / FailedDelete about the owner.
  Result<api::ObjectPtr> create(const std::string& ns, Json pod, const client::ObjectReference& owner);
  Status remove(const std::string& ns, const std::string& name, const std::string& uid,
                const client::ObjectReference& owner);

 private:
  client::Client& client_;
  client::EventRecorder& events_;
  const TellPodNews tell_;
};

}  // namespace skerry::controllers
