// OwnedPods: the pods that the objects of one kind own, for every controller that makes pods from a template.
//
// Pods get generated names, so acting on an old cache would make twins. What was made and removed is remembered here
// until the cache shows it. Any thread; but each owner is worked on by one at a time, as a queue sees to.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "control/controllers/ages.h"
#include "control/controllers/object_util.h"
#include "control/controllers/part.h"
#include "control/controllers/pod_control.h"
#include "control/controllers/refused_owners.h"
#include "control/controllers/selectors.h"
#include "kube/api/corev1.h"
#include "kube/api/selector.h"
#include "lib/base/thread.h"

namespace skerry::controllers {

class OwnedPods {
 public:
  struct Kind {
    api::Gvr gvr;
    std::string kind;  // "ReplicaSet"
    std::function<api::LabelSelector(const Json& owner)> selector = selector_of;
    std::string finalizer{};  // that adopted pods get, and lose when they are let go
    // May this orphan be adopted? Null: any that is selected.
    bool (*fits)(const api::Meta& owner, const api::Meta& orphan) = nullptr;
    TellPodNews tell = tell_pod_news;
  };
  // The references outlive this. Before the caches are started.
  OwnedPods(Context& context, Kind kind, client::EventRecorder& events, client::Controller& queue);

  // For a cache's handler: who has to look, as the pod is or was theirs, or an orphan that they could adopt.
  std::vector<Key> concerned(const api::ObjectPtr& before, const api::ObjectPtr& after) const;

  struct Found {
    std::vector<api::ObjectPtr> pods;
    std::vector<api::ObjectPtr> leaving;  // they were removed, though the cache shows them alive
    // All that was made is among them. Only then may more be made or removed.
    bool current = false;
  };
  // Adopts and lets go by the owner's selector (claim.h).
  Result<Found> find(const api::Object& owner, const api::LabelSelector& selector);
  // Unix seconds on a clock that agreed with the time since which the pod is ready (ages.h).
  int64_t now_beside_ready(const Key& owner, const api::corev1::Pod& pod);

  // Several at the same time, so that they do not wait for the disk one after the other. Events about the owner tell of
  // each. create() makes them all, or a few and returns the first error where one fails; `pod` is called by several
  // threads.
  BatchResult create(const api::Object& owner, size_t count, const std::function<NewPod(size_t i)>& pod);
  // For another object that the owner's pods need, and that could not be created.
  void note_failed_create(const Key& owner, const Error& error) { refused_.note(owner, error); }
  struct Name {
    std::string name, uid;
  };
  Status remove(const api::Object& owner, const std::vector<Name>& pods);

  // The owner is gone.
  void forget(const Key& owner);

 private:
  struct Memory {
    int64_t created_revision = 0;  // pods up to this revision are to be waited for
    MonoTime created_at{};
    std::set<std::string> removed;  // uids
    Ages ready{seconds(2)};
  };
  bool shows_created(const Key& owner) const;
  Status remove_one(const api::Object& owner, const Name& pod);

  Context& context_;
  const Kind kind_;
  PodControl control_;
  Selectors selectors_;
  RefusedOwners refused_;
  mutable Mutex mutex_;  // guards the rest
  std::map<Key, Memory> memory_;
};

}  // namespace skerry::controllers
