// UninstalledCharts: finds the CRDs that an uninstalled chart has left in the place of built-in ones.
//
// The chart of Argo Rollouts keeps its CRDs, so they alone do not tell whether its controller is still there. Watches
// exist only while such a CRD does. One thread.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "kube/client/cache.h"

namespace skerry::app {

class UninstalledCharts {
 public:
  // `wake` is called, on any thread, when an answer may have changed.
  UninstalledCharts(client::Client& client, Executor& executor, std::function<void()> wake);

  // kSoon: it seems so; ask again in a few seconds. An installation creates its CRDs before its Deployment.
  enum class LeftOver { kNo, kSoon, kYes };
  // Whether the Helm release or Application that installed `crd` is gone, and the controller's Deployment too.
  Result<LeftOver> is_left_over(const api::Object& crd);
  // Stops the watches that no question has needed since the last call.
  void settle();

 private:
  struct Watched {
    std::unique_ptr<client::Cache> cache;
    bool needed = false;
  };
  Result<bool> exists(const api::Gvr& gvr, const client::CacheOptions& which);

  client::Client& client_;
  Executor& executor_;
  const std::function<void()> wake_;
  std::map<std::string, Watched> watches_;
  std::map<std::string, MonoTime> unused_since_;  // by the CRD's name
};

}  // namespace skerry::app
