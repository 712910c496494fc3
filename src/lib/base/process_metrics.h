// The process_* series of this process, read from /proc.
#pragma once

#include "lib/base/exposition.h"

namespace skerry {

void write_process_metrics(Exposition& out);
// Only process_start_time_seconds, which /metrics/slis has too.
void write_process_start_time(Exposition& out);

}  // namespace skerry
