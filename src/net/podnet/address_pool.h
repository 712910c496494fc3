// AddressPool: which pod has which address of this node's range. Kept in one small file, replaced atomically.
//
// Addresses are handed out in turn, so that one that was just freed is not used again soon. Not thread-safe.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "lib/base/result.h"
#include "net/podnet/links.h"

namespace skerry::network {

class AddressPool {
 public:
  // The first address of the range is the bridge's; the network's own and the last one are never given out.
  static Result<AddressPool> open(const std::string& path, const IpRange& range);

  // The pod's address, the same one again; a new one is none of `reserved`. TooManyRequests when all are taken.
  Result<IpAddress> take(const std::string& pod_uid, const std::vector<IpAddress>& reserved = {});
  // Gives a pod without an address this one, if it is of the range and free.
  void restore(const std::string& pod_uid, const IpAddress& ip);
  // Up to `count` free addresses, the highest first. They stay free.
  std::vector<IpAddress> spare(size_t count, const std::vector<IpAddress>& reserved) const;
  bool is_for_pods(const IpAddress& ip) const { return ip > first_ && ip <= last_; }
  Status release(const std::string& pod_uid);
  Status retain(const std::vector<std::string>& pod_uids);
  const std::map<std::string, IpAddress>& taken() const { return taken_; }
  const IpAddress& gateway() const { return first_; }

 private:
  Status save() const;
  std::string path_;
  IpAddress first_, last_, next_;
  std::map<std::string, IpAddress> taken_;
};

}  // namespace skerry::network
