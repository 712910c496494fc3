#include "lib/http/pressure.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <utility>

#include "lib/base/ip_address.h"

namespace skerry::http {
namespace {

struct PartyHolds {
  size_t sum = 0;
  std::vector<size_t> can_go{};  // the next one last
  bool operator<(const PartyHolds& other) const { return sum < other.sum; }
};

struct GroupHolds {
  bool essential = false;
  size_t sum = 0;
  std::vector<PartyHolds> parties{};  // a heap of those that have something to lose
  bool operator<(const GroupHolds& other) const { return essential != other.essential ? essential : sum < other.sum; }
};

double cost(const Holder& holder) {
  return static_cast<double>(holder.holds) * (0.1 + std::chrono::duration<double>(holder.held_for).count());
}

}  // namespace

Party party_at(std::string_view address) {
  auto ip = IpAddress::parse(address);
  if (!ip) return {.name = std::string(address)};
  *ip = ip->unmapped();
  return {.name = ip->str(), .group = ip->is_v4() ? "" : IpRange(ip->first_of(64), 64).str()};
}

std::vector<size_t> choose_to_cut(std::span<const Holder> holders, size_t max) {
  size_t sum = 0;
  for (const Holder& holder : holders) sum += holder.holds;
  std::vector<size_t> by_size(holders.size()), cut;
  std::iota(by_size.begin(), by_size.end(), size_t{0});
  std::sort(by_size.begin(), by_size.end(), [&](size_t a, size_t b) { return holders[a].holds > holders[b].holds; });
  std::vector<bool> gone(holders.size());
  size_t largest = 0;  // a place in by_size
  auto fits = [&] {
    while (largest < by_size.size() && gone[by_size[largest]]) ++largest;
    return largest == by_size.size() || sum - holders[by_size[largest]].holds <= max;
  };
  if (fits()) return cut;

  std::map<std::string_view, std::map<std::string_view, PartyHolds>> by_name;
  std::vector<GroupHolds> groups;
  for (size_t i = 0; i < holders.size(); i++) {
    PartyHolds& party = by_name[holders[i].party.grouped()][holders[i].party.name];
    party.sum += holders[i].holds;
    if (holders[i].can_go) party.can_go.push_back(i);
  }
  for (auto& [group_name, parties] : by_name) {
    GroupHolds group;
    for (auto& [name, party] : parties) {
      group.sum += party.sum;
      if (party.can_go.empty()) continue;
      group.essential = holders[party.can_go.front()].party.essential;
      std::sort(party.can_go.begin(), party.can_go.end(),
                [&](size_t a, size_t b) { return cost(holders[a]) < cost(holders[b]); });
      group.parties.push_back(std::move(party));
    }
    std::make_heap(group.parties.begin(), group.parties.end());
    if (!group.parties.empty()) groups.push_back(std::move(group));
  }
  std::make_heap(groups.begin(), groups.end());
  while (!groups.empty() && !fits()) {
    std::pop_heap(groups.begin(), groups.end());
    GroupHolds& group = groups.back();
    std::pop_heap(group.parties.begin(), group.parties.end());
    PartyHolds& party = group.parties.back();
    const size_t i = party.can_go.back();
    party.can_go.pop_back();
    gone[i] = true;
    sum -= holders[i].holds;
    party.sum -= holders[i].holds;
    group.sum -= holders[i].holds;
    cut.push_back(i);
    if (party.can_go.empty()) group.parties.pop_back();
    else std::push_heap(group.parties.begin(), group.parties.end());
    if (group.parties.empty()) groups.pop_back();
    else std::push_heap(groups.begin(), groups.end());
  }
  return cut;
}

}  // namespace skerry::http
