// Any schedule: it is refused, or its next time is later, and is the last one until then.
#include <cstdint>
#include <cstdlib>

#include "kube/api/cron_schedule.h"

using namespace skerry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  static const TimeZone zone = *TimeZone::from_rule("CET-1CEST,M3.5.0,M10.5.0/3");
  const auto schedule = api::CronSchedule::parse(text);
  if (!schedule) return 0;
  for (const char* before_change : {"2026-03-29T00:30:00Z", "2026-10-25T00:30:00Z"}) {
    const WallTime now = *parse_rfc3339(before_change);
    if (const auto next = schedule->next(now, zone); next && (*next <= now || schedule->last(now, *next, zone) != next))
      abort();
  }
  return 0;
}
