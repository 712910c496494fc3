// CacheSet: one Cache per collection, shared by all who read it in one process.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "kube/client/cache.h"
#include "lib/base/thread.h"

namespace skerry::client {

class CacheSet {
 public:
  CacheSet(Client& client, Executor& executor) : client_(client), executor_(executor) {}

  // The cache of a collection, made at the first call. Caches, handlers and indexes are added before start().
  Cache& of(const api::Gvr& gvr);
  void start();
  void stop();
  bool synced() const;  // all of them
  // Calls `f` once: when all there are now are filled, at once if they are.
  void on_synced(std::function<void()> f);

 private:
  Client& client_;
  Executor& executor_;
  mutable Mutex mutex_;  // guards all below
  bool started_ = false;
  std::map<api::Gvr, std::unique_ptr<Cache>> caches_;
};

}  // namespace skerry::client
