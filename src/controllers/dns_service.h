// DnsService: the Service kube-system/kube-dns, from which charts and tools read the address of the cluster's DNS.
//
// It has no endpoints, because each node answers at that address itself. As in k3s, it is created when the controllers
// start, so that it can be deleted and replaced. A Service of that name that Skerry did not create is left alone.
#pragma once

#include <string>
#include <vector>

#include "controllers/part.h"

namespace skerry::controllers {

class DnsService final : public Part {
 public:
  // `addresses`: one for each family, the primary first; at least one.
  DnsService(Context& context, std::vector<std::string> addresses);
  Result<Outcome> reconcile(const Key& key) override;

 private:
  const std::vector<std::string> addresses_;
};

}  // namespace skerry::controllers
