// Receipts: how a backup peer can tell that a node's disk is older than that node's backup (see peer_guard.h).
//
// A receipt is an empty chunk on the node, among the chunks of the peer's own backup, which all releases can store and
// return. It is written after a generation's data was read, and before its commit. So a disk that has it descends from
// that generation, and an earlier image lacks it.
//
// The peer issues it for an unguarded generation, and records its serial in <dir>/<node>/receipt. A current node writes
// its own, which count when it returns with an earlier release. Thread-safe.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "lib/base/thread.h"
#include "ops/replace/calls.h"
#include "ops/replace/holding.h"

namespace skerry::estate {

class Receipts {
 public:
  // Sends "put", "get" or "forget" for one chunk to the node.
  using Send = std::function<Status(const Holding& self, const Neighbour& node, const char* op, const std::string& id)>;

  Receipts(std::string dir, Send send) : dir_(std::move(dir)), send_(std::move(send)) {}

  // The receipt for the node's present generation on this peer. Empty if it has none.
  std::string expected_id(const std::string& node) const;
  // The IDs of the newest receipts that this host has for its generations on that peer.
  std::string held_for(const std::string& peer) const;
  // NotFound if the node lacks it.
  Status check(const Holding& self, const Neighbour& node);
  Status issue(const Holding& self, const Neighbour& node, const Statement& head);
  int64_t issued_serial(const std::string& node) const;
  // Whether the last issue() could not delete the previous receipt. A node deletes only what it has received since it
  // started, and since this host's last commit to it.
  bool has_noticed_restart(const std::string& node);
  // Call it after a commit for which none was issued. A replacement can have lower serials.
  void withdraw(const std::string& node) const;
  // Commits this host's generation `serial` to the node, and leaves its receipt here. An earlier release deletes the
  // chunks that a commit does not list, so `commit` gets the ID of the node's receipt to add, or an empty string.
  Status commit_to(const Holding& self, const Neighbour& node, int64_t serial,
                   const std::function<Status(const std::string& id)>& commit);

 private:
  struct NodeState {
    // It is held during calls to the node. A single one would deadlock two peers that commit to each other.
    Mutex mutex;
    bool has_had_commit = false, has_restarted = false;
  };
  std::string path_of(const std::string& node) const { return dir_ + "/" + node + "/receipt"; }
  NodeState& state_of(const std::string& node);

  const std::string dir_;
  const Send send_;
  Mutex mutex_;
  std::map<std::string, NodeState> nodes_;
};

bool is_unanswered(const Status& request);
Status send_receipt_request(Caller& caller, const Holding& self, const Neighbour& node, const char* op,
                            const std::string& id);

}  // namespace skerry::estate
