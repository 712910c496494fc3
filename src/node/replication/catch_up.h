// CatchUp: makes another copy equal to the primary's, while the primary also forwards its new writes to it.
//
// Only extents that either copy has written since their last common checkpoint can differ. Those are compared block by
// block, and the blocks that differ are sent.
#pragma once

#include <cstdint>
#include <vector>

#include "node/replication/local_copy.h"
#include "node/replication/messages.h"

namespace skerry::replication {

class CatchUp {
 public:
  CatchUp(LocalCopy& copy, Links& links, LinkId link, const Message& welcome);

  // Asks for more hashes if the connection has capacity.
  void advance();
  Status on_hashes(const Message& hashes);
  // All differences have been sent. The other copy has them once it has answered a flush.
  bool is_done() const { return next_offset_ >= end_ && open_requests_ == 0; }

 private:
  LocalCopy& copy_;
  Links& links_;
  const LinkId link_;
  std::vector<bool> may_differ_;  // By extent.
  uint64_t next_offset_ = 0, end_;
  int open_requests_ = 0;
};

}  // namespace skerry::replication
