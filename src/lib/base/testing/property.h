// Property tests: a check that is repeated with generated input, each round from its own seed.
//
// Rounds use consecutive seeds, from $PROPERTY_SEED (default 1). $PROPERTY_ROUNDS replaces each test's number of
// rounds. A failure prints the seed of its round, so the same input comes first in a run that starts from that seed.
#pragma once

#include <doctest/doctest.h>

#include <cstdint>
#include <cstdlib>
#include <iterator>
#include <string>

#include "lib/base/random.h"

namespace skerry::test_support {

inline uint64_t number_from_environment(const char* name, uint64_t fallback) {
  const char* const text = std::getenv(name);
  return text != nullptr && *text != '\0' ? std::stoull(text) : fallback;
}

// Calls `round(Random&)`. Use REQUIRE in it, so that the test stops at the first input that fails.
template <class Round>
void for_each_seed(uint64_t default_rounds, Round round) {
  const uint64_t first = number_from_environment("PROPERTY_SEED", 1);
  const uint64_t rounds = number_from_environment("PROPERTY_ROUNDS", default_rounds);
  REQUIRE(rounds > 0);
  for (uint64_t i = 0; i < rounds; ++i) {
    const uint64_t seed = first + i;
    INFO("repeat with PROPERTY_SEED=", seed, " PROPERTY_ROUNDS=1");
    SeededRandom random(seed);
    round(random);
  }
}

inline bool one_in(Random& random, uint64_t n) { return random.below(n) == 0; }

template <class Range>
const auto& pick(Random& random, const Range& choices) {
  return choices[random.below(std::size(choices))];
}

}  // namespace skerry::test_support
