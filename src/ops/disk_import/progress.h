// Progress: reports the steps of an import, as a bar on a terminal and as occasional lines elsewhere.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include "lib/base/clock.h"
#include "lib/base/result.h"

namespace skerry::disk_import {

// Such as "512 B" or "1.5 GiB".
std::string format_size(uint64_t bytes);

// One line of fewer than `columns` characters. It has a bar if that fits, and never if `columns` is 0, which is no
// limit.
std::string progress_line(const std::string& step, uint64_t done, uint64_t total, milliseconds elapsed, size_t columns);

// Owned by one thread.
class Progress {
 public:
  Progress(int fd, const Clock& clock, const std::atomic<bool>& interrupted);
  ~Progress() { end_line(); }
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  void begin(std::string step, uint64_t total);
  // Fails once the user has interrupted the command.
  Status advance(uint64_t done);
  void finish();
  // Prints a line of its own. The text may come from the cluster, so it is escaped.
  void note(const std::string& text);

 private:
  void show(uint64_t done);
  void end_line();

  const int fd_;
  const Clock& clock_;
  const std::atomic<bool>& interrupted_;
  const bool is_terminal_;
  std::string step_;
  uint64_t total_ = 0;
  MonoTime began_, shown_;
  bool line_is_open_ = false;
};

}  // namespace skerry::disk_import
