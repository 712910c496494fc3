// What a seed is about. main.cc is linked with life.cc as `sim`, and with members/life.cc as `sim-members`.
#pragma once

#include <cstdint>
#include <string>

namespace skerry::sim {

// A seed of n times this, and a little, is the life of a crowd of n nodes.
inline constexpr uint64_t kCrowdSeeds = 1'000'000'000'000;

extern const char* const kMakeTarget;
void live(uint64_t seed, const std::string& folder);

}  // namespace skerry::sim
