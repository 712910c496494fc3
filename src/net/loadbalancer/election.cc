#include "net/loadbalancer/election.h"

#include <algorithm>

#include "lib/crypto/sha256.h"

namespace skerry::balancer {
namespace {

constexpr size_t kMostOthers = 1024;
constexpr int kTimesOfNews = 4;

// Another order for each address, so that they spread over the nodes.
std::string rank_of(const std::string& node, const IpAddress& address) { return crypt::sha256(address.bytes() + node); }

}  // namespace

milliseconds Election::skew(const IpAddress& address) const {
  const milliseconds by_rank = kLongestSkew * (255 - static_cast<uint8_t>(rank_of(node_, address)[0])) / 255;
  return is_standby(address) ? kLongestSkew + by_rank : by_rank;
}

std::map<IpAddress, int> Election::stand_for(const std::map<IpAddress, int>& addresses,
                                             const std::set<IpAddress>& on_links, MonoTime now) {
  std::map<IpAddress, int> given_up;
  std::erase_if(seats_, [&](const auto& entry) {
    const auto& [address, seat] = entry;
    const auto still = addresses.find(address);
    if (still != addresses.end() && still->second == seat.link) return false;
    if (seat.state != Seat::State::kWaits) given_up[address] = seat.link;
    return true;
  });
  // A newcomer listens first. One that has the address already is ahead of the other newcomers.
  for (const auto& [address, link] : addresses) {
    if (seats_.contains(address)) continue;
    if (on_links.contains(address)) seats_[address] = {link, Seat::State::kInherited, now + 2 * kBeat};
    else seats_[address] = {link, Seat::State::kWaits, now + kHold + skew(address)};
  }
  return given_up;
}

void Election::hear(int link, const Heartbeat& beat, MonoTime now) {
  if (beat.node == node_) return;  // by another of our links
  const bool is_peer = beat.node.starts_with(kServerPrefix) == node_.starts_with(kServerPrefix);
  if (is_peer && (others_.size() < kMostOthers || others_.contains(beat.node)))
    others_[beat.node] = {now + std::max(beat.hold, kHold), true};
  for (const IpAddress& address : beat.addresses) {
    const auto found = seats_.find(address);
    if (found == seats_.end() || found->second.link != link) continue;
    Seat& seat = found->second;
    const bool given_up = beat.hold.count() == 0;
    const bool preempts = beat.standby && !is_standby(address);
    const bool wins =
        preempts || (beat.standby == is_standby(address) && rank_of(beat.node, address) < rank_of(node_, address));
    if (seat.state == Seat::State::kHolds && (given_up || wins))
      seat.news = kTimesOfNews;  // the neighbours may have believed the other
    else if (given_up || !preempts) seat = {link, Seat::State::kWaits, now + beat.hold + skew(address)};
  }
}

void Election::expect(const std::string& node, MonoTime now) {
  if (node != node_ && others_.size() < kMostOthers) others_.emplace(node, Peer{now + kHold});
}

MonoTime Election::advance(MonoTime now) {
  MonoTime next = MonoTime::max();
  for (auto& [address, seat] : seats_) {
    if (seat.state == Seat::State::kHolds) continue;
    if (seat.due <= now) seat = {seat.link, Seat::State::kHolds, now, kTimesOfNews};
    else next = std::min(next, seat.due);
  }
  return next;
}

bool Election::has_company(MonoTime now) const {
  return std::ranges::any_of(others_, [&](const auto& other) { return other.second.alive_until > now; });
}

Silence Election::silence(MonoTime now) const {
  Silence found;
  for (const auto& [name, peer] : others_) {
    if (peer.alive_until > now) continue;
    found.silent.insert(name);
    if (peer.heard) found.dead.insert(name);
  }
  return found;
}

}  // namespace skerry::balancer
