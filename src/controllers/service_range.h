// ServiceRange: the ServiceCIDR "kubernetes", which says where the cluster's own Services get their addresses. It is
// made again when it is gone, as in Kubernetes.
#pragma once

#include <string>

#include "controllers/part.h"

namespace skerry::controllers {

class ServiceRange final : public Part {
 public:
  ServiceRange(Context& context, std::vector<std::string> cidrs);
  Result<Outcome> reconcile(const Key& key) override;

 private:
  const std::vector<std::string> cidrs_;
};

}  // namespace skerry::controllers
