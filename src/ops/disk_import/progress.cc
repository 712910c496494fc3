#include "ops/disk_import/progress.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <utility>

#include "lib/base/duration.h"
#include "lib/base/terminal_text.h"
#include "lib/os/files.h"

namespace skerry::disk_import {
namespace {

constexpr milliseconds kBarInterval{200}, kLineInterval{10'000};
constexpr size_t kShortestBar = 10, kLongestBar = 40;
// The figures get this much room, so that the bar keeps its length while they change.
constexpr size_t kFiguresColumns = 55;

bool can_redraw(int fd) {
  const char* term = std::getenv("TERM");
  return ::isatty(fd) == 1 && (term == nullptr || std::string_view(term) != "dumb");
}

size_t terminal_columns(int fd) {
  winsize size{};
  return ::ioctl(fd, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : 80;
}

}  // namespace

std::string format_size(uint64_t bytes) {
  if (bytes < 1024) return std::to_string(bytes) + " B";
  double amount = static_cast<double>(bytes) / 1024;
  const char* unit = "KMGTPE";
  for (; amount >= 1000; amount /= 1024) ++unit;
  char text[32];
  std::snprintf(text, sizeof text, "%.1f %ciB", amount, *unit);
  return text;
}

std::string progress_line(const std::string& step, uint64_t done, uint64_t total, milliseconds elapsed,
                          size_t columns) {
  done = std::min(done, total);
  const double share = total == 0 ? 1 : static_cast<double>(done) / static_cast<double>(total);
  std::string figures =
      std::to_string(static_cast<int>(share * 100)) + "% " + format_size(done) + "/" + format_size(total);
  if (done > 0 && elapsed.count() > 0) {
    const double rate = static_cast<double>(done) * 1000 / static_cast<double>(elapsed.count());
    const auto left = static_cast<int64_t>(std::min(static_cast<double>(total - done) / rate + 1, 999 * 3600.0));
    figures += ", " + format_size(static_cast<uint64_t>(rate)) + "/s";
    if (done < total) figures += ", " + format_duration(seconds(left)) + " left";
  }
  std::string line = step + " ";
  if (const size_t used = line.size() + kFiguresColumns + 4; columns >= used + kShortestBar) {
    const size_t length = std::min(columns - used, kLongestBar);
    const auto filled = static_cast<size_t>(share * static_cast<double>(length));
    line += "[" + std::string(filled, '#') + std::string(length - filled, '-') + "] ";
  }
  return (line + figures).substr(0, columns == 0 ? std::string::npos : columns - 1);
}

Progress::Progress(int fd, const Clock& clock, const std::atomic<bool>& interrupted)
    : fd_(fd), clock_(clock), interrupted_(interrupted), is_terminal_(can_redraw(fd)) {}

void Progress::begin(std::string step, uint64_t total) {
  end_line();
  step_ = std::move(step);
  total_ = total;
  began_ = clock_.mono();
  show(0);
}

Status Progress::advance(uint64_t done) {
  if (interrupted_) return Error(Reason::kUnknown, "interrupted");
  if (clock_.mono() - shown_ >= (is_terminal_ ? kBarInterval : kLineInterval)) show(done);
  return {};
}

void Progress::finish() {
  show(total_);
  end_line();
}

void Progress::note(const std::string& text) {
  end_line();
  (void)os::write_all(fd_, escape_for_terminal(text) + "\n");
}

void Progress::show(uint64_t done) {
  shown_ = clock_.mono();
  const auto elapsed = std::chrono::duration_cast<milliseconds>(shown_ - began_);
  const std::string line = progress_line(step_, done, total_, elapsed, is_terminal_ ? terminal_columns(fd_) : 0);
  (void)os::write_all(fd_, is_terminal_ ? "\r" + line + "\x1b[K" : line + "\n");
  line_is_open_ = is_terminal_;
}

void Progress::end_line() {
  if (std::exchange(line_is_open_, false)) (void)os::write_all(fd_, "\n");
}

}  // namespace skerry::disk_import
