// Overlay shows local objects in place of the server's to all readers of one collection of the node mirror. It is how
// the service proxy, DNS and the ingress get EndpointSlices that match the pods that really run on this node.
//
// The objects are held in memory only. While one hides the server's, a change by the server reaches handlers as an
// update from the local object to itself, so that the owner of the overlay can check whether it is still needed.
//
// All methods are thread-safe. put() and erase() run the collection's handlers, so a handler must not call them.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "kube/api/gvr.h"
#include "kube/api/object.h"
#include "lib/base/thread.h"
#include "node/sync/mirror.h"

namespace skerry::onsite {

class Overlay final : private agent::CollectionOverlay {
 public:
  Overlay(agent::Mirror& mirror, api::Gvr gvr);
  // Handlers are not notified, so stop the readers of the collection first.
  ~Overlay() override;

  // Shows `object` at `key`, whether or not the server has an object there.
  void put(const std::string& key, const api::ObjectPtr& object) EXCLUDES_LOCK(mutex_);
  // Shows the server's object at `key` again, if there is one.
  void erase(const std::string& key) EXCLUDES_LOCK(mutex_);

  std::vector<std::string> keys() const;
  bool empty() const;

 private:
  api::ObjectPtr find(const std::string& key) const override;
  void apply(std::vector<api::ObjectPtr>& objects) const override;

  agent::Mirror& mirror_;
  const api::Gvr gvr_;
  mutable Mutex mutex_;  // Taken after the mirror's locks.
  std::map<std::string, api::ObjectPtr> objects_ GUARDED_BY(mutex_);
};

}  // namespace skerry::onsite
