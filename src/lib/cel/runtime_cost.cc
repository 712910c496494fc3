#include "lib/cel/runtime_cost.h"

#include <algorithm>
#include <array>

namespace skerry::cel {
namespace {

constexpr uint64_t kListCallCost = 11;       // the call and the new list
constexpr uint64_t kShortestFormatCost = 8;  // a quarter of the length of the pattern of a DNS label

uint64_t traversal_cost(Evaluation& e, const Value& value) {
  if (value.is(Kind::kString) || value.is(Kind::kBytes)) return value.size() / 10;
  if (!value.is(Kind::kList) && !value.is(Kind::kMap)) return 1;
  const Value items = value.is(Kind::kMap) ? value.keys(e) : value;
  uint64_t out = 0;
  for (size_t i = 0; i < items.size(); ++i) {
    const Value item = items.at(e, i);
    out += traversal_cost(e, item);
    if (value.is(Kind::kMap)) out += traversal_cost(e, value.find(e, item).value_or(Value()));
  }
  return out;
}

uint64_t joined_size(Evaluation& e, std::span<const Value> args) {
  const size_t count = args[0].size();
  uint64_t out = args.size() > 1 && count > 0 ? (count - 1) * size_for_cost(e, args[1]) : 0;
  for (size_t i = 0; i < count; ++i) out += size_for_cost(e, args[0].at(e, i));
  return out;
}

uint64_t sorting_cost(Evaluation& e, const Value& list) {
  const uint64_t pairs = uint64_t{list.size()} * list.size();
  const Kind kind = list.size() > 0 ? list.at(e, 0).kind() : Kind::kNull;
  return kListCallCost + 2 * pairs + (kind == Kind::kString || kind == Kind::kBytes ? pairs / 10 : 0);
}

// cel-go finds these costs by the overload, and charges 1 for a call whose overload is chosen at run time.
bool is_priced_by_overload(Cost rule) {
  return rule == Cost::kToBytes || rule == Cost::kToString || rule == Cost::kSquare || rule == Cost::kSquareSecond;
}

}  // namespace

uint64_t runtime_cost(Evaluation& e, Cost rule, std::span<const Value> args, bool dispatched) {
  if (rule == Cost::kOne || (dispatched && is_priced_by_overload(rule))) return 1;
  const auto scaled = [](uint64_t size, double factor) { return Range::exactly(size).scaled(factor).most; };
  const auto size = [&](size_t i) { return size_for_cost(e, args[i]); };
  switch (rule) {
    case Cost::kSecond:
      return scaled(size(0), 0.1);
    case Cost::kTraverse:
      return traversal_cost(e, args[0]);
    case Cost::kJoin:
      return scaled(joined_size(e, args), 0.2);
    case Cost::kSlice: {
      const int64_t from = args[1].integer(), to = args[2].integer();
      const bool valid = from >= 0 && from <= to && static_cast<uint64_t>(to) <= args[0].size();
      return kListCallCost + (valid ? static_cast<uint64_t>(to - from) : 1);
    }
    case Cost::kSquare:
    case Cost::kSquareSecond:
      return sorting_cost(e, args[rule == Cost::kSquare ? 0 : 1]);
    case Cost::kContainsIp:
    case Cost::kContainsIpText:
      return scaled(2 * size(0), 0.1) + (rule == Cost::kContainsIpText ? scaled(size(1), 0.1) : 0);
    case Cost::kContainsCidr:
    case Cost::kContainsCidrText:
      return scaled(2 * size(0), 0.1) + scaled(size(0), 0.1) + 1 +
             (rule == Cost::kContainsCidrText ? scaled(size(1), 0.1) : 0);
    case Cost::kValidate:
      return scaled(size(1) + 1, 0.1) * kShortestFormatCost;
    default:
      break;
  }
  // The others are the estimate for the actual sizes, which depends on at most three arguments.
  std::array<Operand, 3> operands;
  std::array<int64_t, 3> numbers{};
  const size_t count = std::min(args.size(), operands.size());
  for (size_t i = 0; i < count; ++i) {
    operands[i].size = Range::exactly(size(i));
    if (!args[i].is(Kind::kInt)) continue;
    numbers[i] = std::max<int64_t>(args[i].integer(), 0);
    operands[i].number = &numbers[i];
  }
  return cost_of_call(rule, {operands.data(), count}).cost.most;
}

}  // namespace skerry::cel
