// ServiceAllocator: which cluster IPs and node ports a Service gets.
//
// It chooses what no claim names (control/registry/claims.h). Another write may choose the same at that moment; the
// store takes one of them, and the other is tried again.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "control/registry/claims.h"
#include "control/registry/ip_addresses.h"
#include "lib/base/ip_address.h"
#include "lib/base/random.h"
#include "lib/base/result.h"

namespace skerry::registry {

class ServiceAllocator {
 public:
  // What it looks at. All outlive it.
  struct Sources {
    const Claims& claims;
    const IpAddresses& addresses;
    std::function<std::vector<api::ObjectPtr>()> service_cidrs;  // those that are Ready add their ranges
  };
  // `cidrs`: one range, or one of each family with a comma; BadRequest where one has less than 8 addresses. `kept`:
  // addresses that only one Service may have, there or not: the cluster's own, "10.43.0.10" -> "kube-system/kube-dns".
  static Result<std::unique_ptr<ServiceAllocator>> make(const std::string& cidrs, int first_port, int last_port,
                                                        const std::map<std::string, std::string>& kept,
                                                        Sources sources);

  // What is chosen for one write.
  class Choice {
   public:
    Choice(const ServiceAllocator& allocator, Random& random) : allocator_(allocator), random_(random) {}

    // The cluster's, the primary first: "IPv4", "IPv6".
    std::vector<std::string> families() const;
    // The messages are those of Kubernetes' Invalid causes. `owner`: "namespace/name".
    Result<std::string> any_ip(std::string_view family);
    Status ip(const std::string& ip, const std::string& owner);
    Result<int> any_port();
    Status port(int port, const std::string& owner);

   private:
    const ServiceAllocator& allocator_;
    Random& random_;
    std::set<int> ports_;
  };

 private:
  ServiceAllocator(std::vector<IpRange> own, int first_port, int last_port, Sources sources)
      : own_(std::move(own)), first_port_(first_port), last_port_(last_port), sources_(std::move(sources)) {}
  // The cluster's own first.
  std::vector<IpRange> ranges(std::string_view family) const;
  // Nobody has it, or only `owner` does.
  bool is_free(const IpAddress& ip, const std::string& owner) const;

  const std::vector<IpRange> own_;
  const int first_port_, last_port_;
  const Sources sources_;
  std::map<IpAddress, std::string> kept_;
};

}  // namespace skerry::registry
