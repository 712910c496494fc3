#include "kube/api/index_set.h"

#include <algorithm>
#include <utility>

#include "lib/base/strings.h"

namespace skerry::api {
namespace {

using Range = std::pair<int64_t, int64_t>;

std::string go_quoted(std::string_view text) { return "\"" + std::string(text) + "\""; }

Result<int64_t> parse_index(std::string_view text, int64_t end) {
  const auto index = parse_int(text);
  if (!index) return Error(Reason::kInvalid, "cannot convert string to integer for index: " + go_quoted(text));
  if (*index >= end) return Error(Reason::kInvalid, "too large index: " + go_quoted(text));
  return *index;
}

Status check_order(int64_t previous, int64_t current) {
  if (previous < current) return {};
  return Error(Reason::kInvalid,
               "non-increasing order, previous: " + std::to_string(previous) + ", current: " + std::to_string(current));
}

Result<Range> parse_range(std::string_view text, int64_t end) {
  const auto parts = split(text, '-');
  if (parts.size() > 2)
    return Error(Reason::kInvalid, "the fragment " + go_quoted(text) +
                                       " violates the requirement that an index interval can have at most two parts "
                                       "separated by '-'");
  const int64_t first = TRY(parse_index(parts[0], end));
  if (parts.size() == 1) return Range(first, first);
  const int64_t last = TRY(parse_index(parts[1], end));
  TRY(check_order(first, last));
  return Range(first, last);
}

}  // namespace

Result<IndexSet> IndexSet::parse(std::string_view text, int64_t end) {
  IndexSet set;
  if (text.empty()) return set;
  int64_t previous = -1;
  for (auto part : split(text, ',')) {
    const auto [first, last] = TRY(parse_range(part, end));
    TRY(check_order(previous, first));
    set.add(first, last);
    previous = last;
  }
  return set;
}

IndexSet IndexSet::read(std::string_view text, int64_t end) {
  IndexSet set;
  for (auto part : split(text, ','))
    if (auto range = parse_range(part, INT64_MAX); range && range->first < end)
      set.add(range->first, std::min(range->second, end - 1));
  return set;
}

void IndexSet::add(int64_t first, int64_t last) {
  auto next = ranges_.upper_bound(first);
  if (next != ranges_.begin()) {
    auto before = std::prev(next);
    if (before->second >= first - 1) {
      first = before->first;
      last = std::max(last, before->second);
      ranges_.erase(before);
    }
  }
  while (next != ranges_.end() && next->first <= last + 1) {
    last = std::max(last, next->second);
    next = ranges_.erase(next);
  }
  ranges_[first] = last;
}

void IndexSet::add(const IndexSet& others) {
  for (auto& [first, last] : others.ranges_) add(first, last);
}

int64_t IndexSet::size() const {
  int64_t sum = 0;
  for (auto& [first, last] : ranges_) sum += last - first + 1;
  return sum;
}

bool IndexSet::has(int64_t index) const {
  auto next = ranges_.upper_bound(index);
  return next != ranges_.begin() && std::prev(next)->second >= index;
}

int64_t IndexSet::common(const IndexSet& other) const {
  int64_t sum = 0;
  auto a = ranges_.begin(), b = other.ranges_.begin();
  while (a != ranges_.end() && b != other.ranges_.end()) {
    sum += std::max<int64_t>(0, std::min(a->second, b->second) - std::max(a->first, b->first) + 1);
    if (a->second < b->second) ++a;
    else ++b;
  }
  return sum;
}

int64_t IndexSet::first_common(const IndexSet& other) const {
  for (auto [first, last] : ranges_) {
    if (other.has(first)) return first;
    if (auto next = other.ranges_.upper_bound(first); next != other.ranges_.end() && next->first <= last)
      return next->first;
  }
  return -1;
}

std::vector<int64_t> IndexSet::missing(size_t count, int64_t end) const {
  std::vector<int64_t> found;
  int64_t next = 0;
  const auto take_until = [&](int64_t limit) {
    for (; next < limit && found.size() < count; ++next) found.push_back(next);
  };
  for (auto& [first, last] : ranges_) {
    take_until(std::min(first, end));
    if (found.size() == count) return found;
    next = last + 1;
  }
  take_until(end);
  return found;
}

std::string IndexSet::text() const {
  std::string text;
  for (auto& [first, last] : ranges_) {
    if (!text.empty()) text += ',';
    text += std::to_string(first);
    if (last > first) text += (last == first + 1 ? "," : "-") + std::to_string(last);
  }
  return text;
}

}  // namespace skerry::api
