#include "post.h"

#include <algorithm>
#include <mutex>
#include <utility>

namespace skerry::sim {
namespace {

constexpr size_t kMostLetters = 2000;
constexpr Time kRepeat = 400 * kMillisecond;
std::map<raft::MemberId, Letterbox*> boxes;

}  // namespace

Letterbox::Letterbox(raft::MemberId i, Wire& w) : id(i), wire(w) { boxes[id] = this; }

Post::Post(Letterbox& box) : box_(box) {
  if (!one_in(3)) box_.letters.clear();
  start(*current(), [this] { deliver(); });
}

bool Post::send(raft::MemberId to, raft::Channel channel, Bytes message) {
  if (message->size() > raft::kMaxMessageBytes) fail("a message is too large");
  if (!boxes.contains(to) || (!named_.contains(to) && !heard_.contains(to))) return false;
  Letterbox& box = *boxes[to];
  if (box.letters.size() >= kMostLetters) return false;
  Time due = on_the_way(box_.wire, box.wire);
  if (one_in(box_.disorder_one_in) || one_in(box.disorder_one_in)) {
    if (one_in(2)) return one_in(2);
    due += between(0, one_in(4) ? 3 * kSecond : 50 * kMillisecond);
  } else {
    Time& last = last_due_[{to, channel}];
    due = last = std::max(due, last);
  }
  box.letters.emplace(due, Letterbox::Letter{&box_, channel, std::move(message)});
  wake(&box);
  return true;
}

void Post::deliver() {
  for (auto& letters = box_.letters;;) {
    if (letters.empty() || letters.begin()->first > now()) {
      (void)wait_on(&box_, letters.empty() ? kForever : letters.begin()->first);
      continue;
    }
    auto next = letters.extract(letters.begin());
    const Letterbox::Letter& letter = next.mapped();
    if (is_dropped(letter.from->wire, box_.wire)) {
      next.key() = (now() / kRepeat + 1) * kRepeat;
      if (box_.keeps_dropped && letters.size() < kMostLetters / 8) letters.insert(std::move(next));
      continue;
    }
    heard_.insert(letter.from->id);
    const std::lock_guard lock(calling_);
    if (const Receiver& receiver = receivers_[static_cast<size_t>(letter.channel)])
      receiver(letter.from->id, *letter.bytes);
  }
}

void Post::on_receive(raft::Channel channel, Receiver receiver) {
  const std::lock_guard lock(calling_);
  receivers_[static_cast<size_t>(channel)] = std::move(receiver);
}

void Post::set_peers(std::vector<raft::Peer> peers) {
  named_.clear();
  for (const raft::Peer& peer : peers) named_.insert(peer.id);
}

}  // namespace skerry::sim
