#include "net/podnet/address_pool.h"

#include <algorithm>
#include <fstream>
#include <set>
#include <unordered_set>

#include "lib/base/strings.h"
#include "lib/os/files.h"

namespace skerry::network {

Result<AddressPool> AddressPool::open(const std::string& path, const IpRange& range) {
  if (range.address.bits() - range.bits < 2)
    return Error(Reason::kInvalid, "a pod network needs at least four addresses, and " + range.str() + " has fewer");
  AddressPool pool;
  pool.path_ = path;
  pool.first_ = range.first().plus(1);
  pool.last_ = range.first().plus(range.last().minus(range.first()) - 1);
  pool.next_ = pool.first_.plus(1);
  std::ifstream in(path);
  std::string line;
  // "<pod uid> <address>"; lines of another range (the node's has changed) are dropped.
  while (std::getline(in, line)) {
    size_t space = line.find(' ');
    if (space == std::string::npos) continue;
    auto ip = IpAddress::parse(line.substr(space + 1));
    if (!ip || !pool.is_for_pods(*ip)) continue;
    pool.taken_[line.substr(0, space)] = *ip;
    if (*ip >= pool.next_) pool.next_ = ip->plus(1);
  }
  return pool;
}

Result<IpAddress> AddressPool::take(const std::string& pod_uid, const std::vector<IpAddress>& reserved) {
  if (auto it = taken_.find(pod_uid); it != taken_.end()) return it->second;
  std::unordered_set<IpAddress> used(reserved.begin(), reserved.end());
  for (auto& [uid, ip] : taken_) used.insert(ip);
  const uint64_t count = last_.minus(first_);
  for (uint64_t i = 0; i < count; ++i) {
    if (next_ > last_ || next_ <= first_) next_ = first_.plus(1);
    const IpAddress candidate = next_;
    next_ = next_.plus(1);
    if (used.contains(candidate)) continue;
    taken_[pod_uid] = candidate;
    auto saved = save();
    if (!saved) {
      taken_.erase(pod_uid);
      return saved.error();
    }
    return candidate;
  }
  return Error(Reason::kTooManyRequests, "no address is left in the pod network of this node");
}

std::vector<IpAddress> AddressPool::spare(size_t count, const std::vector<IpAddress>& reserved) const {
  std::unordered_set<IpAddress> used(reserved.begin(), reserved.end());
  for (auto& [uid, ip] : taken_) used.insert(ip);
  std::vector<IpAddress> found;
  for (uint64_t i = last_.minus(first_); i > 0 && found.size() < count; --i)
    if (!used.contains(first_.plus(i))) found.push_back(first_.plus(i));
  return found;
}

void AddressPool::restore(const std::string& pod_uid, const IpAddress& ip) {
  if (!is_for_pods(ip) || std::ranges::any_of(taken_, [&](auto& e) { return e.first == pod_uid || e.second == ip; }))
    return;
  taken_[pod_uid] = ip;
  (void)save();  // else it is told again
}

Status AddressPool::release(const std::string& pod_uid) { return taken_.erase(pod_uid) > 0 ? save() : Status(); }

Status AddressPool::retain(const std::vector<std::string>& pod_uids) {
  std::set<std::string> keep(pod_uids.begin(), pod_uids.end());
  return std::erase_if(taken_, [&](auto& e) { return !keep.contains(e.first); }) > 0 ? save() : Status();
}

Status AddressPool::save() const {
  // Not synced: what other nodes know of it is restored from the API's pods after a power cut.
  std::string text;
  for (auto& [uid, ip] : taken_) text += uid + " " + ip.str() + "\n";
  return os::write_file_atomic(path_, text, 0600, os::Durability::kProcess);
}

}  // namespace skerry::network
