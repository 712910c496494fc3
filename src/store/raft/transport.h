// Transport: how the members of a cluster reach each other. Implementations: src/store/raft_transport, and
// memory_transport.h for tests.
//
// Messages arrive whole or not at all. They may be lost, late or out of order; they should seldom be, within a channel.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/bytes.h"

namespace skerry::raft {

// Random, never 0, and never used again: it lies beside the member's log, and who loses that comes back as another.
using MemberId = uint64_t;

// The numbers go over the wire. A full channel must not hold up the others.
enum class Channel : uint8_t {
  kRaft = 0,      // votes, entries, read indexes
  kReplica = 1,   // the state machine's own: forwarded writes, heartbeats
  kSnapshot = 2,  // chunks of a file; at most 1 MB is under way to a member
  kWitness = 3,
};
inline constexpr size_t kChannels = 4;
inline constexpr size_t kMaxMessageBytes = 33 << 20;

struct Peer {
  MemberId id = 0;
  std::string address;  // "host:port", "[v6]:port"
  bool operator==(const Peer&) const = default;
};

class Transport {
 public:
  virtual ~Transport() = default;

  // Never blocks and never calls a receiver: it is called under locks, by any thread. False: the message was dropped
  // (no such peer, or too much waits for it; an empty queue takes a message of any allowed size). True promises
  // nothing.
  virtual bool send(MemberId to, Channel channel, Bytes message) = 0;

  // Called by the transport's threads, with none of its locks held; it does not wait for disks or peers, and may send.
  // `from` may be somebody whom set_peers() has not named: a member that was added while this one was away.
  using Receiver = std::function<void(MemberId from, std::string_view message)>;
  // Null: nobody is called, nor is still being called.
  virtual void on_receive(Channel channel, Receiver receiver) = 0;

  // All others, after each change. Called like send().
  virtual void set_peers(std::vector<Peer> peers) = 0;

  // For a transport that detects clones: all members' addresses as the log has them, and the log's last index. Both are
  // called like send().
  virtual void set_recorded_addresses(const std::vector<Peer>&) {}
  virtual void set_last_index(uint64_t) {}
  // Whether a peer prefers another live machine with this member's identity. Called like send().
  virtual bool is_outranked() const { return false; }
};

}  // namespace skerry::raft
