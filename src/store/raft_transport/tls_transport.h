// TlsTransport: raft::Transport over mutual TLS, on a port of its own. README.md tells how.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "lib/base/clock.h"
#include "lib/base/result.h"
#include "lib/os/fd.h"
#include "store/raft/transport.h"
#include "store/raft_transport/credentials.h"

namespace skerry::peers {

// A listening socket. `address`: "0.0.0.0", "::" (both families) or one of this machine. `port` 0: any.
Result<os::Fd> listen_for_peers(const std::string& address, uint16_t port);

class TlsTransport : public raft::Transport {
 public:
  struct Options {
    Credentials credentials;
    std::string address;  // where others reach this one; it is told to those whom it dials
    // What is sent and not acknowledged for so long ends its connection: a new one does not wait for TCP's pauses,
    // which double. A peer that says nothing for so long counts as silent.
    milliseconds silence{3000};
    std::string machine{};  // See os::running_machine_id().
  };
  // It runs at once; what arrives for a channel without a receiver is dropped. `clock` outlives it.
  static Result<std::unique_ptr<TlsTransport>> start(os::Fd listener, Options options, const Clock& clock);

  // All are thread-safe, and none blocks.
  virtual void set_address(std::string address) = 0;
  // Another address to try for that peer. It need not be trustworthy: the handshake proves who is there.
  virtual void suggest(raft::MemberId id, std::string address) = 0;
  // He is no member any more, for certain: he is told so, now and whenever he comes again.
  virtual void refuse(raft::MemberId id) = 0;

  // This machine is a duplicate. It falls silent, or the other one could be told to stop too.
  virtual void retire() = 0;

  struct Report {
    std::vector<raft::MemberId> heard;      // lately; all greet each other every second
    std::vector<raft::MemberId> strangers;  // those of them whom set_peers() has not named
    raft::MemberId removed_by = 0;          // who has said that this one is no member any more
    raft::MemberId reset = 0;               // a peer who, when last dialled, had gone on as another incarnation
    bool is_duplicate = false;              // Another machine is this member, so this one has to stop.
    uint64_t bytes_sent = 0, bytes_received = 0;
    uint64_t dropped = 0;  // messages
    uint64_t refused = 0;  // connections
  };
  virtual Report report() const = 0;
  // The machines that this one has told to stop since the last call.
  virtual std::vector<raft::Peer> take_duplicates() = 0;
  virtual MonoTime last_heard(raft::MemberId id) const = 0;  // MonoTime::min() if never
};

}  // namespace skerry::peers
