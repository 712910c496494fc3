#include "life.h"

#include "gitops_life.h"
#include "store_life.h"
#include "world.h"

namespace skerry::sim {

const char* const kMakeTarget = "sim";

void live(uint64_t seed, const std::string& folder) {
  constexpr uint64_t kStoreOneIn = 8;       // seeds are about the store alone
  constexpr uint64_t kGitopsRemainder = 4;  // and as many about GitOps
  constexpr uint64_t kIdleDay = 86400;
  constexpr uint64_t kRebalancingSeeds = 90;  // thousands
  if (seed / 1000 == kRebalancingSeeds) (new World(seed, folder))->live_with_rebalancing();
  else if (seed == kIdleDay) (new World(seed, folder))->idle();
  else if (seed >= kCrowdSeeds) (new World(seed, folder))->live_in_a_crowd(seed / kCrowdSeeds);
  else if (seed % kStoreOneIn == 0) live_of_a_store(folder);
  else if (seed % kStoreOneIn == kGitopsRemainder) live_with_gitops(folder);
  else (new World(seed, folder))->live();  // what is left of it runs until the end
}

}  // namespace skerry::sim
