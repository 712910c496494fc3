#include "node/runtime/seccomp_filter.h"

#include <linux/seccomp.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>
#include <utility>

namespace skerry::runtime {
namespace {

constexpr uint16_t kBpfLoad = BPF_LD | BPF_W | BPF_ABS, kBpfAnd = BPF_ALU | BPF_AND, kBpfReturn = BPF_RET;
constexpr uint16_t kBpfJump = BPF_JMP, kBpfIfEqual = BPF_JMP | BPF_JEQ, kBpfIfAbove = BPF_JMP | BPF_JGT;
constexpr uint16_t kBpfIfAtLeast = BPF_JMP | BPF_JGE, kBpfIfAnyBit = BPF_JMP | BPF_JSET;
constexpr uint32_t kNumberField = offsetof(seccomp_data, nr), kArchField = offsetof(seccomp_data, arch);
// The default profile takes about 1,300.
constexpr int kMaxFilterRuns = 20000;

bool is_comparison(const sock_filter& step) {
  return step.code == kBpfIfEqual || step.code == kBpfIfAbove || step.code == kBpfIfAtLeast;
}

bool is_conditional_jump(const sock_filter& step) { return is_comparison(step) || step.code == kBpfIfAnyBit; }

// The positions that can run after `at`.
std::vector<uint64_t> next_positions(const SeccompFilter& filter, uint64_t at) {
  const sock_filter& step = filter[at];
  if (step.code == kBpfReturn) return {};
  if (step.code == kBpfJump) return {at + 1 + step.k};
  if (is_conditional_jump(step)) return {at + 1 + step.jt, at + 1 + step.jf};
  return {at + 1};
}

// Such a filter has no state but its accumulator, and every path ends with a return.
bool is_supported_filter(const SeccompFilter& filter) {
  for (size_t at = 0; at < filter.size(); ++at) {
    const uint16_t code = filter[at].code;
    if (code != kBpfLoad && code != kBpfAnd && code != kBpfReturn && code != kBpfJump &&
        !is_conditional_jump(filter[at]))
      return false;
    for (const uint64_t next : next_positions(filter, at))
      if (next >= filter.size()) return false;
  }
  return !filter.empty() && filter.size() <= BPF_MAXINSNS;
}

// Consecutive values of a field that no comparison so far tells apart.
struct FieldRange {
  uint32_t first = 0, last = UINT32_MAX;

  bool compare(const sock_filter& step) {
    if (first <= step.k) last = std::min(last, first == step.k ? step.k : step.k - 1);
    if (step.code == kBpfIfEqual) return first == step.k;
    return step.code == kBpfIfAbove ? first > step.k : first >= step.k;
  }

  // Moves on to all values after the range. Returns false if there are none.
  bool advance() {
    if (last == UINT32_MAX) return false;
    *this = {.first = last + 1};
    return true;
  }
};

// An instruction of the search. It may be a jump into the old filter, whose `k` is then a position there.
struct SearchStep {
  uint16_t code = 0;
  uint8_t jt = 0, jf = 0;
  uint32_t k = 0;
  bool leaves_search = false;

  bool operator==(const SearchStep&) const = default;
};
using SearchCode = std::vector<SearchStep>;

// What runs for the values from `first` up to the next case.
struct SearchCase {
  uint32_t first = 0;
  SearchCode code;
};

// Runs the filter until it returns or loads an argument, and narrows the ranges to the values that take the same path.
std::optional<SearchStep> run_without_arguments(const SeccompFilter& filter, FieldRange& arch, FieldRange& number) {
  FieldRange* loaded = nullptr;
  for (uint32_t at = 0;; ++at) {
    const sock_filter& step = filter[at];
    if (step.code == kBpfReturn) return SearchStep{.code = kBpfReturn, .k = step.k};
    if (step.code == kBpfJump) {
      at += step.k;
    } else if (step.code == kBpfLoad) {
      if (step.k != kArchField && step.k != kNumberField)
        return SearchStep{.code = kBpfJump, .k = at, .leaves_search = true};
      loaded = step.k == kArchField ? &arch : &number;
    } else if (is_comparison(step) && loaded != nullptr) {
      at += loaded->compare(step) ? step.jt : step.jf;
    } else {
      return std::nullopt;  // A mask does not divide the values into few ranges.
    }
  }
}

void add_search_case(std::vector<SearchCase>& cases, uint32_t first, SearchCode code) {
  if (cases.empty() || cases.back().code != code) cases.push_back({first, std::move(code)});
}

SearchCode bisect_cases(std::span<const SearchCase> cases) {
  if (cases.size() == 1) return cases[0].code;
  const size_t middle = cases.size() / 2;
  const SearchCode low = bisect_cases(cases.first(middle)), high = bisect_cases(cases.subspan(middle));
  SearchCode code = {{.code = kBpfIfAtLeast, .k = cases[middle].first}};
  if (low.size() <= UINT8_MAX) {
    code[0].jt = static_cast<uint8_t>(low.size());
  } else {  // Only an unconditional jump reaches further.
    code[0].jf = 1;
    code.push_back({.code = kBpfJump, .k = static_cast<uint32_t>(low.size())});
  }
  code.insert(code.end(), low.begin(), low.end());
  code.insert(code.end(), high.begin(), high.end());
  return code;
}

SearchCode search_field(uint32_t field, const std::vector<SearchCase>& cases) {
  SearchCode code = bisect_cases(cases);
  if (cases.size() > 1) code.insert(code.begin(), {.code = kBpfLoad, .k = field});
  return code;
}

std::optional<SearchCode> make_filter_search(const SeccompFilter& filter) {
  int runs = 0;
  std::vector<SearchCase> architectures;
  FieldRange arch;
  do {
    std::vector<SearchCase> calls;
    FieldRange number;
    do {
      const std::optional<SearchStep> result = run_without_arguments(filter, arch, number);
      if (!result || ++runs > kMaxFilterRuns) return std::nullopt;
      add_search_case(calls, number.first, {*result});
    } while (number.advance());
    add_search_case(architectures, arch.first, search_field(kNumberField, calls));
  } while (arch.advance());
  return search_field(kArchField, architectures);
}

std::vector<bool> reachable_from_search(const SearchCode& search, const SeccompFilter& filter) {
  std::vector<bool> reachable(filter.size());
  for (const SearchStep& step : search)
    if (step.leaves_search) reachable[step.k] = true;
  for (size_t at = 0; at < filter.size(); ++at)
    if (reachable[at])
      for (const uint64_t next : next_positions(filter, at)) reachable[next] = true;
  return reachable;
}

// The search, followed by the parts of the old filter that it leads to. Their jumps can only become shorter.
SeccompFilter link_filter(const SearchCode& search, const SeccompFilter& filter) {
  const std::vector<bool> kept = reachable_from_search(search, filter);
  std::vector<size_t> new_position(filter.size());
  for (size_t at = 0, next = search.size(); at < filter.size(); ++at)
    if (kept[at]) new_position[at] = next++;
  SeccompFilter linked;
  const auto distance_to = [&](size_t old) { return static_cast<uint32_t>(new_position[old] - linked.size() - 1); };
  for (const SearchStep& step : search)
    linked.push_back({step.code, step.jt, step.jf, step.leaves_search ? distance_to(step.k) : step.k});
  for (size_t at = 0; at < filter.size(); ++at) {
    if (!kept[at]) continue;
    sock_filter step = filter[at];
    if (step.code == kBpfJump) step.k = distance_to(at + 1 + step.k);
    if (is_conditional_jump(step)) {
      step.jt = static_cast<uint8_t>(distance_to(at + 1 + step.jt));
      step.jf = static_cast<uint8_t>(distance_to(at + 1 + step.jf));
    }
    linked.push_back(step);
  }
  return linked;
}

}  // namespace

SeccompFilter decode_seccomp_filter(std::string_view bytes) {
  if (bytes.empty() || bytes.size() % sizeof(sock_filter) != 0) return {};
  SeccompFilter filter(bytes.size() / sizeof(sock_filter));
  memcpy(filter.data(), bytes.data(), bytes.size());
  return filter;
}

std::string encode_seccomp_filter(const SeccompFilter& filter) {
  return {reinterpret_cast<const char*>(filter.data()), filter.size() * sizeof(sock_filter)};
}

std::optional<SeccompFilter> shorten_seccomp_filter(const SeccompFilter& filter) {
  const std::optional<SearchCode> search = is_supported_filter(filter) ? make_filter_search(filter) : std::nullopt;
  if (!search) return std::nullopt;
  SeccompFilter shortened = link_filter(*search, filter);
  return shortened.size() < filter.size() ? std::optional(std::move(shortened)) : std::nullopt;
}

}  // namespace skerry::runtime
