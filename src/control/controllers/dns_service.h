// DnsService: the Service kube-system/kube-dns, from which charts and tools read the address of the cluster's DNS.
//
// It has no endpoints, because each node answers at that address itself. As in k3s, it is created when the controllers
// start, so that it can be deleted and replaced. A Service of that name that Skerry did not create is left alone.
#pragma once

#include <string>

#include "control/controllers/part.h"

namespace skerry::controllers {

class DnsService final : public Part {
 public:
  // Only the primary address: a dual-stack Service would keep the cluster from dropping its second family.
  DnsService(Context& context, std::string address);
  Result<Outcome> reconcile(const Key& key) override;

 private:
  const std::string address_;
};

}  // namespace skerry::controllers
