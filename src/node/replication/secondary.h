// Secondary: applies what one primary sends, in order, to the local copy.
#pragma once

#include <cstdint>

#include "node/replication/local_copy.h"
#include "node/replication/messages.h"

namespace skerry::replication {

// The largest range of one kCompare.
inline constexpr uint64_t kCompareBytes = kLargestPayload;

class Secondary {
 public:
  Secondary(LocalCopy& copy, Links& links) : copy_(copy), links_(links) {}

  // Closes the connection after an error, or after a message that it should not have carried.
  void on_message(LinkId link, const Message& message);
  // Closes the connection if the copy has since failed or has seen a later term.
  void check_session();

 private:
  Status greet(LinkId link, const Message& hello);
  Status apply(const Message& message);
  Status compare(const Message& request);

  LocalCopy& copy_;
  Links& links_;
  LinkId link_ = 0;
  uint64_t term_ = 0;  // Of the primary at the other end of link_.
};

}  // namespace skerry::replication
