// For tests: transports within one process, with links that can be cut. Each has a thread that delivers.
//
//     MemoryNetwork network;
//     MemoryTransport a(network, 1), b(network, 2);
//     network.cut(1, 2);
#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "lib/base/thread.h"
#include "store/raft/transport.h"

namespace skerry::raft {

class MemoryTransport;

class MemoryNetwork {
 public:
  // One way.
  void cut(MemberId from, MemberId to) {
    std::lock_guard lock(mutex_);
    cuts_.emplace(from, to);
  }
  // From all, both ways.
  void isolate(MemberId id) {
    cut(id, 0);
    cut(0, id);
  }
  void heal() {
    std::lock_guard lock(mutex_);
    cuts_.clear();
  }
  // Says of each message how often it arrives; called under a lock.
  using Filter = std::function<int(MemberId from, MemberId to, Channel channel, const std::string& message)>;
  void set_filter(Filter filter) {
    std::lock_guard lock(mutex_);
    filter_ = std::move(filter);
  }

 private:
  friend class MemoryTransport;
  Mutex mutex_;  // also of the transports
  std::map<MemberId, MemoryTransport*> transports_;
  std::set<std::pair<MemberId, MemberId>> cuts_;
  Filter filter_;
};

class MemoryTransport final : public Transport {
 public:
  MemoryTransport(MemoryNetwork& network, MemberId id) : network_(network), id_(id) {
    thread_ = Thread("transport", [this] { deliver(); });
    std::lock_guard lock(network_.mutex_);
    network_.transports_[id] = this;
  }
  ~MemoryTransport() override {
    {
      std::lock_guard lock(network_.mutex_);
      network_.transports_.erase(id_);
      stopping_ = true;
    }
    changed_.notify_all();
    thread_.join();
  }

  bool send(MemberId to, Channel channel, Bytes message) override {
    std::lock_guard lock(network_.mutex_);
    if (!std::ranges::count(peers_, to, &Peer::id)) return false;
    const auto found = network_.transports_.find(to);
    const auto& cuts = network_.cuts_;
    if (found == network_.transports_.end() || cuts.contains({id_, to}) || cuts.contains({id_, 0}) ||
        cuts.contains({0, to}))
      return true;
    if (found->second->queue_.size() >= 10'000) return false;
    for (int times = network_.filter_ ? network_.filter_(id_, to, channel, *message) : 1; times > 0; --times)
      found->second->queue_.push_back({id_, channel, message});
    found->second->changed_.notify_all();
    return true;
  }
  void on_receive(Channel channel, Receiver receiver) override {
    std::unique_lock lock(network_.mutex_);
    changed_.wait(lock, [&] { return delivering_ != &receivers_[static_cast<size_t>(channel)]; });
    receivers_[static_cast<size_t>(channel)] = std::move(receiver);
  }
  void set_peers(std::vector<Peer> peers) override {
    std::lock_guard lock(network_.mutex_);
    peers_ = std::move(peers);
  }
  std::vector<Peer> peers() const {
    std::lock_guard lock(network_.mutex_);
    return peers_;
  }

 private:
  struct Letter {
    MemberId from;
    Channel channel;
    Bytes message;
  };

  void deliver() {
    std::unique_lock lock(network_.mutex_);
    for (;;) {
      changed_.wait(lock, [&] { return stopping_ || !queue_.empty(); });
      if (stopping_) return;
      const Letter letter = std::move(queue_.front());
      queue_.pop_front();
      const Receiver& receiver = receivers_[static_cast<size_t>(letter.channel)];
      if (!receiver) continue;
      delivering_ = &receiver;
      lock.unlock();
      receiver(letter.from, *letter.message);
      lock.lock();
      delivering_ = nullptr;
      changed_.notify_all();
    }
  }

  MemoryNetwork& network_;
  const MemberId id_;
  std::vector<Peer> peers_;
  std::deque<Letter> queue_;
  Receiver receivers_[kChannels];
  const Receiver* delivering_ = nullptr;
  bool stopping_ = false;
  ConditionVariable changed_;
  Thread thread_;
};

}  // namespace skerry::raft
