// CatchUp: makes another copy equal to the primary's, while the primary also forwards its new writes to it.
//
// Only extents that either copy has written since their last common checkpoint can differ. Those are compared block by
// block, and the blocks that differ are sent. Where the primary's block may be the wrong one, the Verifier decides
// first.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "node/replication/verifier.h"

namespace skerry::replication {

class CatchUp {
 public:
  CatchUp(LocalCopy& copy, Verifier& verifier, Links& links, LinkId link, const Message& welcome);

  // Asks for more hashes if the connection has capacity.
  void advance();
  Status on_hashes(const Message& hashes, Currency currency);
  // All differences have been sent. The other copy has them once it has answered a flush.
  bool is_done() const { return next_offset_ >= end_ && open_requests_ == 0; }
  // A damaged block was not sent, so the other copy would serve an outdated one.
  bool is_incomplete() const { return is_stale_ && has_skipped_block_; }

 private:
  void send_differences(const Blocks& own, std::string_view hashes);

  LocalCopy& copy_;
  Verifier& verifier_;
  Links& links_;
  const LinkId link_;
  const bool has_current_protocol_;
  std::vector<bool> may_differ_;  // By extent.
  uint64_t next_offset_ = 0, end_;
  int open_requests_ = 0;
  bool is_stale_ = false, has_skipped_block_ = false;
  std::map<uint64_t, std::string>
      deferred_;  // The hashes of open requests that wait for the Verifier, by their offset.
};

}  // namespace skerry::replication
