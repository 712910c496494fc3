// RefusedOwners: the workloads whose pods admission has refused. Their queue retries with a back-off of up to 1000 s,
// so they are also enqueued when the cause may have changed: a ResourceQuota, a ServiceAccount or the Namespace. Any
// thread.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "kube/client/cache_set.h"
#include "kube/client/controller.h"
#include "lib/base/thread.h"

namespace skerry::controllers {

class RefusedOwners {
 public:
  // Construct it before the caches start. The queue outlives it.
  RefusedOwners(client::CacheSet& caches, client::Controller& queue);

  // Takes the result of a creation. The owner is remembered if that is Forbidden, and forgotten otherwise.
  void note(const client::Key& owner, const Status& created) EXCLUDES_LOCK(mutex_);
  void forget(const client::Key& owner) EXCLUDES_LOCK(mutex_);

 private:
  void retry_in(const std::string& ns, std::string_view words) EXCLUDES_LOCK(mutex_);

  client::Controller& queue_;
  Mutex mutex_;
  std::map<client::Key, std::string> refusals_ GUARDED_BY(mutex_);
};

}  // namespace skerry::controllers
