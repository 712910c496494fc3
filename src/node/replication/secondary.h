// Secondary: applies what one primary sends, in order, to the local copy.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "node/replication/local_copy.h"
#include "node/replication/messages.h"

namespace skerry::replication {

// The largest range of one kCompare.
inline constexpr uint64_t kCompareBytes = kLargestPayload;

class Secondary {
 public:
  Secondary(std::string node, LocalCopy& copy, Links& links) : node_(std::move(node)), copy_(copy), links_(links) {}

  // Closes the connection after an error, or after a message that it should not have carried.
  void on_message(LinkId link, const Message& message);
  // Closes the connection if the copy has since failed or has seen a later term.
  void check_session();
  // It cannot catch up without losing a block, perhaps outdated, of which the volume has no good version.
  bool has_last_good_block() const { return has_last_good_block_; }

 private:
  Status greet(LinkId link, const Message& hello);
  Status apply(const Message& message);
  Status compare(const Message& request);
  Status mark_partial();
  Status change(const Message& message);
  Status flush(const Message& message);
  Status adopt_history(const Message& message);

  const std::string node_;
  LocalCopy& copy_;
  Links& links_;
  LinkId link_ = 0;
  bool has_last_good_block_ = false;
  bool is_current_ = false;  // The primary has said that it has caught up.
  uint64_t term_ = 0;        // Of the primary at the other end of link_.
};

}  // namespace skerry::replication
