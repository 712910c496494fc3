// Turns a piece of a container's log file into OTLP log records. Pure.
#pragma once

#include <string_view>

#include "ops/telemetry/signal.h"

namespace skerry::telemetry {

// A longer line is sent in pieces.
inline constexpr size_t kLogChunkBytes = 256 << 10;

struct LogLines {
  Message records{};        // for put_resource_logs()
  size_t consumed = 0;      // bytes of the chunk
  uint32_t unreadable = 0;  // lines that are not in CRI's format
};
// A set of streams.
inline constexpr unsigned kStdout = 1, kStderr = 2;
// It joins the parts of a line. An unfinished line at the end is left for later, unless `takes_all`.
LogLines encode_log_lines(std::string_view chunk, bool takes_all, unsigned excluded = 0);

}  // namespace skerry::telemetry
