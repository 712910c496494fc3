#include "net/proxy/claims.h"

#include <set>

namespace skerry::proxy {

std::vector<Claims::Share> Claims::set(const std::string& service, const std::string& since,
                                       std::vector<Frontend> wanted) {
  std::map<Address, std::string> before;  // who had what this call touches
  auto note = [&](const Address& a) {
    auto it = claims_.find(a);
    before.try_emplace(a, it == claims_.end() ? service : it->second.begin()->first.service);
  };
  if (auto old = wanted_.find(service); old != wanted_.end())
    for (const Frontend& f : old->second) {
      const Address a = address_of(f);
      note(a);
      auto it = claims_.find(a);
      if (it == claims_.end()) continue;
      std::erase_if(it->second, [&](auto& claim) { return claim.first.service == service; });
      if (it->second.empty()) claims_.erase(it);
    }
  for (size_t i = 0; i < wanted.size(); ++i) {
    const Address a = address_of(wanted[i]);
    note(a);
    const int rank = service.empty() ? 0 : wanted[i].kind >= Frontend::Kind::kExternalIp ? 2 : 1;
    claims_[a].try_emplace({rank, since, service}, i);
  }
  if (wanted.empty()) wanted_.erase(service);
  else wanted_[service] = std::move(wanted);

  std::set<std::string> losers, winners;
  for (auto& [address, owner] : before) {
    auto it = claims_.find(address);
    const std::string& now = it == claims_.end() ? service : it->second.begin()->first.service;
    if (now == owner) continue;
    if (owner != service) losers.insert(owner);
    if (now != service) winners.insert(now);
  }
  std::vector<Share> out;
  for (auto& s : losers) out.push_back(share_of(s));
  out.push_back(share_of(service));
  for (auto& s : winners) out.push_back(share_of(s));
  return out;
}

Claims::Share Claims::share_of(const std::string& service) const {
  Share share{service, {}};
  auto wanted = wanted_.find(service);
  if (wanted == wanted_.end()) return share;
  for (size_t i = 0; i < wanted->second.size(); ++i) {
    const auto& [first, place] = *claims_.at(address_of(wanted->second[i])).begin();
    if (first.service == service && place == i) share.frontends.push_back(wanted->second[i]);
  }
  return share;
}

}  // namespace skerry::proxy
