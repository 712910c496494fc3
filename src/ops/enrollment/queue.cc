#include "ops/enrollment/queue.h"

#include <algorithm>
#include <vector>

#include "lib/base/ip_address.h"

namespace skerry::enrollment {
namespace {

// A locked machine asks every 15 seconds, and has a new fingerprint after each start.
constexpr seconds kLockedLifetime{60};

std::string network_of(const std::string& address) {
  if (!address.starts_with('[')) return address;
  const auto ip = IpAddress::parse(address.substr(1, address.size() - 2));
  return ip && !ip->is_v4() ? ip->first_of(64).str() : address;
}

}  // namespace

void Queue::put(const std::string& fingerprint, Entry entry) {
  const MonoTime now = entry.seen;
  entries_[fingerprint] = std::move(entry);
  if (entries_.size() <= kCapacity || current(now).size() <= kCapacity) return;
  std::map<std::string, std::vector<Entries::iterator>> by_network;
  for (auto one = entries_.begin(); one != entries_.end(); ++one)
    by_network[network_of(one->second.address)].push_back(one);
  const auto largest =
      std::ranges::max_element(by_network, {}, [](const auto& network) { return network.second.size(); });
  entries_.erase(std::ranges::min(largest->second, {}, [](Entries::iterator one) { return one->second.seen; }));
}

const Queue::Entries& Queue::current(MonoTime now) {
  std::erase_if(entries_, [&](const auto& entry) {
    return now - entry.second.seen > (entry.second.identifiers.contains("locked") ? kLockedLifetime : kLifetime);
  });
  return entries_;
}

}  // namespace skerry::enrollment
