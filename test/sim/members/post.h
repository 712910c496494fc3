// Post: a raft::Transport between simulated machines that does all that its interface allows. Messages are lost, late
// and out of order, and some reach a process that was started after they were sent.
#pragma once

#include <array>
#include <map>
#include <set>
#include <vector>

#include "../network.h"
#include "lib/base/thread.h"
#include "store/raft/transport.h"

namespace skerry::sim {

// Where a member's messages arrive. It outlives the member's processes.
struct Letterbox {
  Letterbox(raft::MemberId id, Wire& wire);
  struct Letter {
    const Letterbox* from;
    raft::Channel channel;
    Bytes bytes;
  };
  const raft::MemberId id;
  Wire& wire;
  uint64_t disorder_one_in = 0;  // messages from or to it are lost, or overtaken
  bool keeps_dropped = false;    // what a cut stops arrives after it, as over TCP
  std::multimap<Time, Letter> letters;
};

class Post final : public raft::Transport {
 public:
  // Inside the member's process; it lives as long as that.
  explicit Post(Letterbox& box);

  bool send(raft::MemberId to, raft::Channel channel, Bytes message) override;
  void on_receive(raft::Channel channel, Receiver receiver) override;
  void set_peers(std::vector<raft::Peer> peers) override;

 private:
  void deliver();

  Letterbox& box_;
  std::set<raft::MemberId> named_, heard_;
  std::map<std::pair<raft::MemberId, raft::Channel>, Time> last_due_;
  Mutex calling_;
  std::array<Receiver, raft::kChannels> receivers_;
};

}  // namespace skerry::sim
