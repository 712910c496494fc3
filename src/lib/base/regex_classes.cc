#include "lib/base/regex_classes.h"

#include <algorithm>

namespace skerry::regex_classes {
namespace {

struct Named {
  std::string_view name;
  Ranges ranges;
};
const std::vector<Named>& posix_classes() {
  static const std::vector<Named> all = {
      {"alnum", {{'0', '9'}, {'A', 'Z'}, {'a', 'z'}}},
      {"alpha", {{'A', 'Z'}, {'a', 'z'}}},
      {"ascii", {{0, 0x7f}}},
      {"blank", {{'\t', '\t'}, {' ', ' '}}},
      {"cntrl", {{0, 0x1f}, {0x7f, 0x7f}}},
      {"digit", {{'0', '9'}}},
      {"graph", {{'!', '~'}}},
      {"lower", {{'a', 'z'}}},
      {"print", {{' ', '~'}}},
      {"punct", {{'!', '/'}, {':', '@'}, {'[', '`'}, {'{', '~'}}},
      {"space", {{'\t', '\r'}, {' ', ' '}}},
      {"upper", {{'A', 'Z'}}},
      {"word", {{'0', '9'}, {'A', 'Z'}, {'_', '_'}, {'a', 'z'}}},
      {"xdigit", {{'0', '9'}, {'A', 'F'}, {'a', 'f'}}},
  };
  return all;
}

}  // namespace

Ranges tidy(Ranges ranges) {
  std::sort(ranges.begin(), ranges.end());
  Ranges out;
  for (const auto& [low, high] : ranges) {
    if (!out.empty() && low <= out.back().second + 1) out.back().second = std::max(out.back().second, high);
    else out.emplace_back(low, high);
  }
  return out;
}

Ranges others(const Ranges& ranges) {
  Ranges out;
  uint32_t next = 0;
  for (const auto& [low, high] : tidy(ranges)) {
    if (low > next) out.emplace_back(next, low - 1);
    next = high + 1;
  }
  if (next <= kLastSign) out.emplace_back(next, kLastSign);
  return out;
}

Ranges posix_class(std::string_view name) {
  for (const Named& n : posix_classes())
    if (n.name == name) return n.ranges;
  return {};
}

Ranges unicode_class(std::string_view name) {
  if (name == "Any") return {{0, kLastSign}};
  if (name.empty()) return {};
  const auto runs = category_runs();
  Ranges out;
  for (size_t i = 0; i < runs.size(); ++i)
    if (std::string_view(runs[i].category).starts_with(name))
      out.emplace_back(runs[i].first, i + 1 < runs.size() ? runs[i + 1].first - 1 : kLastSign);
  return tidy(std::move(out));
}

}  // namespace skerry::regex_classes
