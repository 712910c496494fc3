// LogFile: an audit log on disk: an event a line, in a file that is turned over when it is full.
//
// Made for flash: nothing is synced, so the kernel writes once for many events. A killed skerry loses nothing of what
// was written; a power cut may cost the last half minute. An old file is named by the time it was closed:
// audit-2026-12-24T18-15-31.123.log.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <span>
#include <string>

#include "lib/base/bytes.h"
#include "lib/base/clock.h"
#include "lib/base/result.h"
#include "lib/os/fd.h"

namespace skerry::audit {

struct LogFileOptions {
  std::string path;              // "-": standard output
  int64_t max_bytes = 0;         // of one file; 0: no bound
  size_t max_backups = 0;        // old files that are kept; 0: all
  std::chrono::days max_age{0};  // of old files; 0: any
};

class LogFile {
 public:
  // Makes the folder if it is missing, and goes on with the file that is there.
  static Result<std::unique_ptr<LogFile>> open(LogFileOptions options, const Clock& clock);

  // By one thread at a time. After a failure the file ends with the last whole event.
  Status write(std::span<const Bytes> events);

 private:
  LogFile(LogFileOptions options, const Clock& clock) : options_(std::move(options)), clock_(clock) {}
  Status open_file();
  Status turn_over();
  void remove_old() const;

  const LogFileOptions options_;
  const Clock& clock_;
  std::string folder_, stem_, ending_;  // "/var/log", "audit", ".log"
  os::Fd file_;
  int64_t size_ = 0;
};

}  // namespace skerry::audit
