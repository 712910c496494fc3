#include "control/controllers/storage/failure_timers.h"

#include <algorithm>
#include <utility>

#include "control/controllers/storage/record_plan.h"

namespace skerry::controllers {

FailureTimers::Deadlines FailureTimers::update(const api::replication::Record& record, const CopyHosts& hosts,
                                               MonoTime now, milliseconds limit) {
  auto known = std::exchange(timers_, {});
  Deadlines deadlines;
  for (const auto& copy : record.copies) {
    const bool is_failing = is_copy_failing(copy, hosts);
    if (copy.removing || (copy.in_sync && !is_failing)) continue;
    Timer& timer = timers_[copy.node] = known[copy.node];
    timer.total += now - timer.failing_at.value_or(now);
    timer.failing_at = is_failing ? std::optional(now) : std::nullopt;
    if (!is_failing) continue;
    const milliseconds left = limit - std::chrono::floor<milliseconds>(timer.total);
    if (left.count() <= 0) deadlines.overdue.insert(copy.node);
    else deadlines.next = deadlines.next.count() == 0 ? left : std::min(deadlines.next, left);
  }
  return deadlines;
}

}  // namespace skerry::controllers
