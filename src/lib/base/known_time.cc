#include "lib/base/known_time.h"

#include <mutex>

namespace skerry::known_time {
namespace {

std::mutex notion_mutex;
std::optional<Notion> notion_at_boot;  // its time: when the monotonic clock began

}  // namespace

void set_notion(Notion notion) {
  notion.time -= SystemClock().mono().time_since_epoch();
  const std::lock_guard lock(notion_mutex);
  notion_at_boot = notion;
}

std::optional<Notion> notion_now() {
  const auto since_boot = SystemClock().mono().time_since_epoch();
  const std::lock_guard lock(notion_mutex);
  if (!notion_at_boot) return std::nullopt;
  return Notion{notion_at_boot->time + since_boot, notion_at_boot->exact};
}

bool is_wrong(WallTime own, const Notion& known) {
  constexpr std::chrono::hours kSlack(1);
  return own < known.time - kSlack || own > known.time + (known.exact ? seconds(kSlack) : seconds(kLongestSleep));
}

bool may_be_within(const Notion& known, WallTime begin, WallTime end) {
  return known.time <= end && (!known.exact || begin <= known.time);
}

WallTime best(WallTime own) {
  const auto known = notion_now();
  return known && is_wrong(own, *known) ? known->time : own;
}

}  // namespace skerry::known_time
