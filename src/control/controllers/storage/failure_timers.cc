#include "control/controllers/storage/failure_timers.h"

#include <algorithm>
#include <utility>

#include "control/controllers/storage/record_plan.h"

namespace skerry::controllers {
namespace {

constexpr milliseconds kTimeToStartFilling{60'000};

}  // namespace

FailureTimers::Deadlines FailureTimers::update(const api::replication::Record& record, const CopyHosts& hosts,
                                               MonoTime now, milliseconds limit) {
  auto known = std::exchange(timers_, {});
  Deadlines deadlines;
  const bool can_reuse = std::ranges::any_of(
      record.copies, [&](const auto& copy) { return copy.removing && !is_copy_failing(copy, hosts); });
  for (const auto& copy : record.copies) {
    // A spare node that the primary cannot reach, as behind a firewall, gives way to the copy that it has replaced.
    const bool is_stalled = can_reuse && !copy.in_sync && !copy.syncing && !is_copy_failing(copy, hosts);
    const bool is_failing = is_stalled || is_copy_failing(copy, hosts);
    if (copy.removing || (copy.in_sync && !is_failing)) continue;
    Timer& timer = timers_[copy.node] = known[copy.node];
    timer.total += now - timer.failing_at.value_or(now);
    timer.failing_at = is_failing ? std::optional(now) : std::nullopt;
    if (!is_failing) continue;
    const milliseconds left =
        (is_stalled ? std::max(limit, kTimeToStartFilling) : limit) - std::chrono::floor<milliseconds>(timer.total);
    if (left.count() <= 0) deadlines.overdue.insert(copy.node);
    else deadlines.next = deadlines.next.count() == 0 ? left : std::min(deadlines.next, left);
  }
  return deadlines;
}

}  // namespace skerry::controllers
