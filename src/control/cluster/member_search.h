// MemberSearch finds members and the witness on the LAN after their addresses have changed. It needs no quorum.
//
// Answers from the LAN are only hints. A member must still show its peer certificate, and the witness must prove its
// key and have this cluster's record. Nothing is sent while all of them are reachable. One thread, "member-search".
#pragma once

#include <cstdint>

#include "kube/lan_discovery/lan.h"
#include "lib/base/clock.h"
#include "lib/base/thread.h"
#include "store/raft/node.h"
#include "store/raft_transport/tls_transport.h"

namespace skerry::app {

class MemberSearch {
 public:
  // Also answers the searches of the other members.
  MemberSearch(raft::Node& node, peers::TlsTransport& transport, uint16_t peer_port, const Clock& clock);
  ~MemberSearch();

 private:
  void run();
  bool wait_for_next_check();  // false once it stops
  bool misses_server(const raft::Members& members) const;
  void find_servers();
  void find_witness(raft::Member witness, const std::string& failed_address);
  void record_witness(raft::Member witness, const std::string& address);

  raft::Node& node_;
  peers::TlsTransport& transport_;
  const Clock& clock_;
  const lan::Responder responder_;

  Mutex mutex_;  // guards stopping_
  ConditionVariable wake_;
  bool stopping_ = false;
  Thread thread_;  // last: it uses all above
};

}  // namespace skerry::app
