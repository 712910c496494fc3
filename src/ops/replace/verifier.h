// Verifier: reads this node's backup back from its peers, which cannot check chunks that they cannot decrypt.
//
// One call at a time.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "lib/base/clock.h"
#include "ops/replace/calls.h"
#include "ops/replace/holding.h"

namespace skerry::estate {

// The IDs of missing or corrupt chunks, by peer.
using DamagedChunks = std::map<std::string, std::set<std::string>>;

// The head of the generation that the peer stores, unless it has none or that is damaged.
Result<std::optional<Statement>> read_head(Caller& caller, const Holding& holding, const Neighbour& peer);
// The manifest of the generation that the peer stores. It is null if it is damaged.
Result<Json> read_manifest(Caller& caller, const Holder& self, const Neighbour& peer);

class Verifier {
 public:
  // Reads the next few chunks of the peer's generation, which has these `parts`, unless a pass has ended recently.
  // Returns whether it has found new damage, and an error if the peer is unreachable or has no intact head.
  // ServerTimeout means that the peer answers, but the transfer of a chunk has failed.
  Result<bool> step(Caller& caller, const Holding& holding, const Neighbour& peer, const Json& parts, MonoTime now);
  // Call it when the peer has stored a new generation. It forgets the damage that this has repaired.
  Status recheck(Caller& caller, const Holding& holding, const Neighbour& peer, const Json& parts);

  const DamagedChunks& damaged() const { return damaged_; }
  // Empty if no damage is known on any of these peers.
  std::string trouble(const std::vector<std::string>& peers) const;

 private:
  struct Pass {
    std::string last_id;  // Chunks are read in the order of their IDs, so a pass continues across generations.
    MonoTime resumes_at{};
  };
  std::map<std::string, Pass> passes_;
  DamagedChunks damaged_;
};

}  // namespace skerry::estate
