// Guest: somebody outside the agent who gives it pods of its own, and keeps pods of the API from running
// (src/ops/local_api).
#pragma once

#include <string>

#include "kube/api/object.h"

namespace skerry::agent {

class Guest {
 public:
  virtual ~Guest() = default;
  // As PodManager::Takes.
  virtual bool takes(const api::ObjectPtr& before, const api::ObjectPtr& after) = 0;
  // The name of the pod that runs in place of this one; else its own.
  virtual std::string name_here(const std::string& ns, const std::string& name) const = 0;
  // A pod has a status, or nothing is left of one. At each pass; must only note it.
  virtual void pods_changed() = 0;
  virtual void tokens_changed(const std::string& pod_uid) = 0;
  virtual void keep_house() = 0;  // twice a minute
};

}  // namespace skerry::agent
