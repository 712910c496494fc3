#include "node/runtime/seccomp_filter.h"

#include <doctest/doctest.h>

#include <random>

#include "node/runtime/test_seccomp_run.h"

namespace skerry::runtime {
namespace {

constexpr uint16_t kLoadWord = BPF_LD | BPF_W | BPF_ABS;

// Jumps anywhere forward, with constants below `limit`. Like libseccomp, it masks only arguments.
SeccompFilter random_filter(std::mt19937& random, uint32_t size, uint32_t limit) {
  const auto below = [&](uint32_t bound) { return static_cast<uint32_t>(random() % bound); };
  SeccompFilter filter = {{kLoadWord, 0, 0, 4}};
  while (filter.size() < size) {
    const auto left = static_cast<uint32_t>(size - filter.size());
    const auto distance = [&] { return static_cast<uint8_t>(below(std::min(left, 256U))); };
    const uint32_t kind = below(40);
    if (kind < 3) filter.push_back({kLoadWord, 0, 0, 0});
    else if (kind < 4) filter.push_back({kLoadWord, 0, 0, below(2) * 12 + 4});
    else if (kind < 5) filter.push_back({BPF_JMP | BPF_JA, 0, 0, below(std::min(left, 8U))});
    else if (kind < 6) filter.push_back({BPF_RET, 0, 0, below(3)});
    else if (kind < 8) filter.push_back({BPF_JMP | BPF_JGT, distance(), 0, below(limit)});
    else if (kind < 10) filter.push_back({BPF_JMP | BPF_JGE, 0, distance(), below(limit)});
    else filter.push_back({BPF_JMP | BPF_JEQ, distance(), 0, below(limit)});
  }
  filter.push_back({BPF_RET, 0, 0, 3});
  return filter;
}

// Each call below `calls` is compared in turn. Runs of `run` calls have the same result, and the first tests an
// argument.
SeccompFilter linear_filter(uint32_t calls, uint32_t run) {
  SeccompFilter filter = {
      {kLoadWord, 0, 0, 0},          {BPF_JMP | BPF_JEQ, 0, 5, 0}, {kLoadWord, 0, 0, 16}, {BPF_ALU | BPF_AND, 0, 0, 6},
      {BPF_JMP | BPF_JSET, 0, 1, 3}, {BPF_RET, 0, 0, 7},           {BPF_RET, 0, 0, 8}};
  for (uint32_t number = 1; number < calls; ++number)
    filter.insert(filter.end(), {{BPF_JMP | BPF_JEQ, 0, 1, number}, {BPF_RET, 0, 0, number / run}});
  filter.push_back({BPF_RET, 0, 0, 9999});
  return filter;
}

int count_different_results(const SeccompFilter& a, const SeccompFilter& b, uint32_t architectures, uint32_t calls) {
  int differences = 0;
  // Each range starts at UINT32_MAX.
  for (uint32_t arch = 0; arch <= architectures + 1; ++arch)
    for (uint32_t number = 0; number <= calls + 1; ++number)
      for (const uint64_t argument : {0, 1, 2, 5, 11}) {
        const seccomp_data call = testing::system_call(arch - 1, number - 1, argument);
        differences += testing::run_filter(a, call).result != testing::run_filter(b, call).result ? 1 : 0;
      }
  return differences;
}

}  // namespace

TEST_CASE("seccomp filter: a shortened random filter gives the same results") {
  int shortened_filters = 0;
  for (uint32_t seed = 0; seed < 400; ++seed) {
    CAPTURE(seed);
    std::mt19937 random(seed);
    const SeccompFilter filter = random_filter(random, 20 + seed, 12);
    const auto shortened = shorten_seccomp_filter(filter);
    if (!shortened) continue;
    ++shortened_filters;
    CHECK(count_different_results(filter, *shortened, 12, 12) == 0);
  }
  CHECK(shortened_filters > 100);
}

TEST_CASE("seccomp filter: the steps grow with the logarithm of the ranges, also beyond the reach of a short jump") {
  const SeccompFilter filter = linear_filter(1500, 3);
  const auto shortened = shorten_seccomp_filter(filter);
  REQUIRE(shortened);
  CHECK(shortened->size() > 2 * UINT8_MAX);
  CHECK(count_different_results(filter, *shortened, 0, 1500) == 0);
  for (uint32_t number = 0; number <= 1500; ++number)
    CHECK(testing::run_filter(*shortened, testing::system_call(0, number, 0)).steps < 20);
}

TEST_CASE("seccomp filter: one that is invalid, unusual or already short is refused") {
  const auto with_step = [](size_t at, sock_filter step) {
    SeccompFilter filter = linear_filter(100, 50);
    filter[std::min(at, filter.size() - 1)] = step;
    return filter;
  };
  CHECK(shorten_seccomp_filter(with_step(0, {kLoadWord, 0, 0, 0})));
  CHECK_FALSE(shorten_seccomp_filter(with_step(0, {BPF_JMP | BPF_JEQ, 0, 0, 0})));  // Nothing is loaded.
  CHECK_FALSE(shorten_seccomp_filter(with_step(1, {BPF_ALU | BPF_AND, 0, 0, 1})));  // It masks the call's number.
  CHECK_FALSE(shorten_seccomp_filter(with_step(3, {BPF_ST, 0, 0, 0})));
  CHECK_FALSE(shorten_seccomp_filter(with_step(3, {BPF_JMP | BPF_JA, 0, 0, UINT32_MAX})));
  CHECK_FALSE(shorten_seccomp_filter(with_step(SIZE_MAX, {kLoadWord, 0, 0, 0})));  // It does not return.
  CHECK_FALSE(shorten_seccomp_filter({{BPF_RET, 0, 0, 0}}));
  CHECK_FALSE(shorten_seccomp_filter(decode_seccomp_filter("incomplete")));
}

}  // namespace skerry::runtime
