#include "lib/cel/cost.h"

#include <algorithm>
#include <cmath>

namespace skerry::cel {
namespace {

constexpr double kTraversal = 0.1, kPattern = 0.25;
constexpr uint64_t kNewList = 10, kNewObject = 40;
constexpr uint64_t kAuthorization = 350'000;  // two may stand in one expression
constexpr double kLongestNamePattern = 128;

uint64_t plus(uint64_t a, uint64_t b) { return a > UINT64_MAX - b ? UINT64_MAX : a + b; }
uint64_t times(uint64_t a, uint64_t b) { return b != 0 && a > UINT64_MAX / b ? UINT64_MAX : a * b; }
uint64_t scale(uint64_t a, double factor) {
  double out = std::ceil(static_cast<double>(a) * factor);
  return out >= 18446744073709551616.0 ? UINT64_MAX : static_cast<uint64_t>(out);
}
uint64_t pieces(uint64_t whole, uint64_t piece) { return whole / piece + (whole % piece != 0 ? 1 : 0); }
uint64_t at_least_zero(int64_t n) { return static_cast<uint64_t>(std::max<int64_t>(n, 0)); }

CallCost of_size(Range cost, Range result) { return {cost, result, true}; }
CallCost new_list(Range cost, Range result) { return of_size(cost + Range::exactly(kNewList + 1), result); }

// The longest and the shortest that can come out of replacing.
Range replaced(const Range& text, const Range& from, const Range& to) {
  Range count, kept;
  if (from.least == 0) count.most = plus(text.most, 1), kept.most = text.most;
  else if (to.most <= from.least) kept.most = text.most;
  else count.most = pieces(text.most, from.least);
  if (from.most == 0) count.least = plus(text.least, 1), kept.least = text.least;
  else if (from.most <= to.least) kept.least = text.least;
  else count.least = pieces(text.least, from.most);
  return count * to + kept;
}

}  // namespace

Range Range::operator+(const Range& o) const { return {plus(least, o.least), plus(most, o.most)}; }
Range Range::operator*(const Range& o) const { return {times(least, o.least), times(most, o.most)}; }
Range Range::scaled(double factor) const { return {scale(least, factor), scale(most, factor)}; }
Range Range::either(const Range& o) const { return {std::min(least, o.least), std::max(most, o.most)}; }

CallCost cost_of_call(Cost rule, std::span<const Operand> args) {
  const Range one = Range::exactly(1);
  auto size = [&](size_t i) { return i < args.size() ? args[i].size : Range::any(); };
  auto long_elements = [&](size_t i) {
    return args[i].element_kind == Kind::kString || args[i].element_kind == Kind::kBytes;
  };
  switch (rule) {
    case Cost::kFree:
      return {Range()};
    case Cost::kSecond:
      return {size(1).scaled(kTraversal)};
    case Cost::kFirst:
      return {size(0).scaled(kTraversal)};
    case Cost::kFirstSame:
      return of_size(size(0).scaled(kTraversal), size(0));
    case Cost::kFirstTwice:
      return {size(0).scaled(2 * kTraversal)};
    case Cost::kToBytes:
      return of_size(size(0).scaled(kTraversal), {size(0).least, times(size(0).most, 4)});
    case Cost::kToString:
      return of_size(size(0).scaled(kTraversal), {size(0).least / 4, size(0).most});
    case Cost::kQuote:
      return of_size(size(0).scaled(kTraversal), {plus(size(0).least, 2), plus(times(size(0).most, 2), 2)});
    case Cost::kReplace:
      return of_size(size(0).scaled(2 * kTraversal), replaced(size(0), size(1), size(2)));
    case Cost::kSplit: {
      uint64_t most = size(0).most;
      if (args.size() > 2 && args[2].number != nullptr) most = static_cast<uint64_t>(*args[2].number);
      return of_size(size(0).scaled(2 * kTraversal), {0, most});
    }
    case Cost::kJoin: {
      Range all = size(0) * args[0].element;
      auto between = [](uint64_t n) { return n == 0 ? 0 : n - 1; };
      if (args.size() > 1) all = all + size(1) * Range{between(size(0).least), between(size(0).most)};
      return of_size(all.scaled(kTraversal), all);
    }
    case Cost::kConcatenate:
      return of_size((size(0) + size(1)).scaled(kTraversal), size(0) + size(1));
    case Cost::kAppend:
      return of_size(one, size(0) + size(1));
    case Cost::kCompare: {
      uint64_t shorter = std::min(size(0).most, size(1).most);
      return {Range{shorter > 0 ? 1u : 0u, shorter}.scaled(kTraversal)};
    }
    case Cost::kIn:
      return {size(1)};
    case Cost::kContains:
      return {size(0).scaled(kTraversal) * size(1).scaled(kTraversal)};
    case Cost::kMatch:  // one more, so that an empty text does not make an expensive pattern free
      return {(size(0) + one).scaled(kTraversal) * size(1).scaled(kPattern)};
    case Cost::kTraverse:
      if (args[0].element_kind == Kind::kError) return {size(0).scaled(kTraversal)};  // indexOf of a text
      return {size(0) * (long_elements(0) ? one + args[0].element.scaled(kTraversal) : one)};
    case Cost::kSlice: {
      uint64_t from = args[1].number != nullptr ? at_least_zero(*args[1].number) : 0;
      uint64_t to = args[2].number != nullptr ? at_least_zero(*args[2].number) : size(0).most;
      return new_list(Range::exactly(to - from), Range::exactly(to - from));
    }
    case Cost::kRange: {
      Range n = Range::exactly(args[0].number != nullptr ? at_least_zero(*args[0].number) : UINT64_MAX);
      return new_list(n, n);
    }
    case Cost::kWhole:
      return new_list(size(0), size(0));
    case Cost::kFlatten: {
      double depth = args.size() < 2             ? 1
                     : args[1].number != nullptr ? static_cast<double>(at_least_zero(*args[1].number))
                                                 : 18446744073709551615.0;
      return new_list(size(0).scaled(depth), size(0));
    }
    case Cost::kSquare:
    case Cost::kSquareSecond: {
      size_t of = rule == Cost::kSquare ? 0 : 1;
      return new_list((size(of) * size(of)).scaled(long_elements(of) ? 2 + kTraversal : 2), size(of) * size(of));
    }
    case Cost::kSets:
    case Cost::kSetsTwice:
      return {(size(0) * size(1)).scaled(rule == Cost::kSets ? 1 : 2) + one};
    case Cost::kContainsIp:
    case Cost::kContainsIpText:
    case Cost::kContainsCidr:
    case Cost::kContainsCidrText: {
      Range address{4, 16};
      Range cost = (address + address).scaled(kTraversal);
      if (rule == Cost::kContainsCidr || rule == Cost::kContainsCidrText)
        cost = cost + address.scaled(kTraversal) + one;
      bool text = rule == Cost::kContainsIpText || rule == Cost::kContainsCidrText;
      return {text ? cost + size(1).scaled(kTraversal) : cost};
    }
    case Cost::kValidate:
      return {size(1).scaled(kTraversal).scaled(kLongestNamePattern * kPattern)};
    case Cost::kSelector:  // the shortest requirement has two signs; each makes an object and a list
      return {Range::exactly(kNewList) + size(1).scaled(kTraversal) +
              size(1).scaled(0.5).scaled(static_cast<double>(kNewList + kNewObject))};
    case Cost::kAuthorize:
      return {Range::exactly(kAuthorization)};
    default:
      return {one};
  }
}

}  // namespace skerry::cel
