#include "node/replication/heartbeats.h"

#include <algorithm>
#include <utility>

#include "node/replication/timing.h"

namespace skerry::replication {

bool Heartbeats::is_active(MonoTime now) const { return view_.healthy && now - view_set_at_ < kStallTimeout; }

void Heartbeats::set_view(View view) {
  const MutexLock lock(mutex_);
  std::erase_if(peers_, [&](const auto& entry) {
    const Copy& known = entry.second.copy;
    const auto now = std::ranges::find(view.others, known.node, &Copy::node);
    const bool stays = view.primary && view.term == view_.term && now != view.others.end() && now->id == known.id;
    if (!stays) to_close_.push_back(entry.second.link);
    return !stays;
  });
  if (view.primary)
    for (const Copy& copy : view.others) {
      Peer& peer = peers_[copy.node];
      if (peer.link != 0 && peer.copy.address != copy.address) to_close_.push_back(std::exchange(peer.link, 0));
      peer.copy = copy;
    }
  // The others forget a lease when they hear that the volume is detached.
  if (!view.attached)
    for (auto& [node, peer] : peers_) peer.lease_from.reset();
  view_set_at_ = clock_.mono();
  if (view.attached && !view_.attached) attached_at_ = view_set_at_;
  view_ = std::move(view);
}

void Heartbeats::tick() {
  const MutexLock lock(mutex_);
  const MonoTime now = clock_.mono();
  for (const LinkId link : std::exchange(to_close_, {})) links_.close(link);
  if (!is_active(now)) return;
  for (auto& [node, peer] : peers_) ping(peer, now);
  links_.push();
}

void Heartbeats::ping(Peer& peer, MonoTime now) {
  if (now < peer.ping_due && peer.told_attached == view_.attached) return;
  // A new connection recovers from a partition sooner than TCP's retransmissions do.
  if (now - std::max(peer.connected_at, peer.answered_at.value_or(peer.connected_at)) > kPeerTimeout)
    links_.close(std::exchange(peer.link, 0));
  if (peer.link == 0) {
    peer.link = links_.connect(peer.copy);
    peer.connected_at = now;
  }
  links_.send(peer.link, {.type = MessageType::kPing,
                          .attached = view_.attached,
                          .term = view_.term,
                          .sequence = static_cast<uint64_t>(now.time_since_epoch().count())});
  peer.told_attached = view_.attached;
  peer.ping_due = now + kPingInterval;
}

bool Heartbeats::knows(const std::string& id) const {
  const MutexLock lock(mutex_);
  return std::ranges::count(view_.others, id, &Copy::id) > 0;
}

void Heartbeats::on_message(LinkId link, const std::string& id, const Message& message) {
  const MutexLock lock(mutex_);
  const MonoTime now = clock_.mono();
  const auto from = std::ranges::find(view_.others, id, &Copy::id);
  if (from == view_.others.end()) return links_.close(link);
  if (message.type == MessageType::kPing) return answer(link, *from, message, now);
  const auto peer = peers_.find(from->node);
  if (peer == peers_.end() || peer->second.link != link) return;
  if (message.type == MessageType::kRejected) newer_term_ = std::max(newer_term_, message.term);
  if (message.type == MessageType::kRejected && message.attached) peer->second.refuses_until = now + kRefusalTimeout;
  if (message.type != MessageType::kPong) return;
  peer->second.answered_at = now;
  peer->second.refuses_until = MonoTime::min();
  const MonoTime sent_at{std::chrono::nanoseconds(message.sequence)};
  // A ping of an earlier attachment may have been followed by one that ended its lease.
  if (message.attached && view_.attached && sent_at >= attached_at_) peer->second.lease_from = std::min(sent_at, now);
}

void Heartbeats::answer(LinkId link, const Copy& from, const Message& ping, MonoTime now) {
  if (!is_active(now)) return;
  Message reply = ping;
  reply.payload = {};
  if (ping.term < view_.term) {
    reply = {.type = MessageType::kRejected, .term = view_.term};
  } else {
    reply.type = MessageType::kPong;
    pinged_at_[from.node] = now;
    // An older ping may arrive late, on an earlier connection. But after a reboot the numbers begin again.
    LatestPing& latest = latest_pings_[from.node];
    const bool is_latest = ping.sequence >= latest.sequence || now - latest.received_at >= kTakeover;
    if (is_latest) latest = {.sequence = ping.sequence, .received_at = now};
    if (ping.attached) granted_at_[from.node] = now;
    else if (is_latest) granted_at_.erase(from.node);
  }
  links_.send(link, reply);
  links_.push();
}

void Heartbeats::on_closed(LinkId link) {
  const MutexLock lock(mutex_);
  for (auto& [node, peer] : peers_)
    if (peer.link == link) peer.link = 0;
}

void Heartbeats::assume_lease_was_granted() {
  const MutexLock lock(mutex_);
  granted_at_[""] = clock_.mono();
}

std::optional<MonoTime> Heartbeats::last_answer_of(const std::string& node) const {
  const MutexLock lock(mutex_);
  const auto peer = peers_.find(node);
  return peer == peers_.end() ? std::nullopt : peer->second.answered_at;
}

std::optional<MonoTime> Heartbeats::last_ping_from(const std::string& node) const {
  const MutexLock lock(mutex_);
  const auto at = pinged_at_.find(node);
  return at == pinged_at_.end() ? std::nullopt : std::optional(at->second);
}

bool Heartbeats::has_lease_from(const std::string& node, MonoTime now) const {
  const auto peer = peers_.find(node);
  return peer != peers_.end() && peer->second.lease_from && now - *peer->second.lease_from < kLease;
}

bool Heartbeats::has_lease_from(const std::string& node) const {
  const MutexLock lock(mutex_);
  // The lease must last until the next answers arrive.
  return has_lease_from(node, clock_.mono() + kLease - kPeerTimeout);
}

bool Heartbeats::has_lease(MonoTime now) const {
  return view_.primary && newer_term_ <= view_.term &&
         std::ranges::all_of(view_.required, [&](const std::string& node) { return has_lease_from(node, now); });
}

bool Heartbeats::is_refused() const {
  const MutexLock lock(mutex_);
  return std::ranges::any_of(peers_,
                             [now = clock_.mono()](const auto& peer) { return now < peer.second.refuses_until; });
}

uint64_t Heartbeats::newer_term() const {
  const MutexLock lock(mutex_);
  return newer_term_;
}

bool Heartbeats::has_granted_lease(MonoTime now) const {
  return std::ranges::any_of(granted_at_, [&](const auto& grant) { return now - grant.second < kTakeover; });
}

bool Heartbeats::has_granted_lease() const {
  const MutexLock lock(mutex_);
  return has_granted_lease(clock_.mono());
}

bool Heartbeats::begin_lease() {
  const MutexLock lock(mutex_);
  const MonoTime now = clock_.mono();
  leased_ = !has_granted_lease(now) && has_lease(now);
  return leased_;
}

void Heartbeats::end_lease() {
  const MutexLock lock(mutex_);
  leased_ = expired_ = false;
}

bool Heartbeats::lease_has_expired() {
  const MutexLock lock(mutex_);
  expired_ = expired_ || (leased_ && !has_lease(clock_.mono()));
  return expired_;
}

}  // namespace skerry::replication
