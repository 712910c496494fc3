#include "delivery/fleet/site/provisional.h"

#include <algorithm>

#include "delivery/fleet/protocol/report.h"

namespace skerry::fleet {
namespace {

bool may_be_cured_by_sibling(const InstalledApplication& one) {
  if (one.is_untranslated) return true;
  // The owner of a shared object may be about to apply the same change.
  return one.has_failed() ? !one.is_about_health : one.state == kSiteDegraded && one.cause == "SharedObject";
}

std::set<std::string> with_their_waiters(std::set<std::string> names, const Waiters& waiters) {
  for (std::vector<std::string> unvisited(names.begin(), names.end()); !unvisited.empty();) {
    const auto [first, last] = waiters.equal_range(unvisited.back());
    unvisited.pop_back();
    for (auto it = first; it != last; ++it)
      if (names.insert(it->second).second) unvisited.push_back(it->second);
  }
  return names;
}

}  // namespace

std::set<std::string> ProvisionalFailures::review(std::vector<InstalledApplication>& states, const Waiters& waiters) {
  std::set<std::string> failed;
  for (const InstalledApplication& one : states)
    if (may_be_cured_by_sibling(one)) failed.insert(one.name);
  if (failed.empty() || states.size() == 1) return {};
  const std::set<std::string> blocked = with_their_waiters(failed, waiters);
  const auto has_other = [&](std::string_view state) {
    return std::ranges::any_of(
        states, [&](const InstalledApplication& one) { return one.state == state && !blocked.contains(one.name); });
  };
  // The hub may excuse a site for an older failure, so such a site must not keep a new one back.
  const bool is_busy = has_other(kSiteProgressing) && !has_other(kSiteDegraded);
  const bool is_due = failed.size() < retried_count_ || !std::ranges::includes(retried_, failed);
  if (!is_busy && !is_due) return {};
  for (InstalledApplication& one : states)
    if (failed.contains(one.name))
      one = {.name = one.name, .revision = one.revision, .state = kSiteProgressing, .message = one.message};
  if (is_busy) return {};
  retried_.insert(failed.begin(), failed.end());
  retried_count_ = failed.size();
  return failed;
}

}  // namespace skerry::fleet
