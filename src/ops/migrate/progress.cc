#include "ops/migrate/progress.h"

#include <fcntl.h>

#include <algorithm>
#include <iostream>
#include <utility>

#include "lib/base/duration.h"
#include "lib/base/thread.h"
#include "lib/os/files.h"
#include "ops/migrate/record.h"

namespace skerry::migrate {
namespace {

constexpr char kFailureFile[] = "/run/skerry-migrate.error";

}  // namespace

void log_progress(std::string line) {
  std::ranges::replace(line, '\n', ' ');
  std::cerr << line << "\n";
  const os::Fd log(::open(record_path("log").c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600));
  (void)os::write_all(log.get(), line + "\n");
}

void report_failure(const std::string& message) {
  std::cerr << "Error: " << message << "\n";
  (void)os::write_file_atomic(kFailureFile, message, 0600, os::Durability::kProcess);
}

void clear_failure() { (void)os::remove_file(kFailureFile); }

std::string current_failure() { return os::read_file(kFailureFile).value_or(""); }

void StrayK3s::report(const std::string& url) {
  if (std::exchange(reported_, url) == url) return;
  if (url.empty()) return clear_failure();
  report_failure("k3s answers at " + url +
                 " while Skerry runs, so pods may run twice. Stop k3s there, or run `skerry migrate rollback --force` "
                 "on the first server, or on all servers if that is off");
}

Status wait_until(milliseconds timeout, const WaitCheck& check) {
  constexpr seconds kLogInterval{3};
  const SystemClock clock;
  const MonoTime start = clock.mono();
  std::string logged;
  for (MonoTime logged_at = start - kLogInterval + seconds(1);; sleep_for(milliseconds(500))) {
    const std::string reason = TRY(check());
    if (reason.empty()) return {};
    if (clock.mono() - start > timeout)
      return Error(Reason::kTimeout, "after " + format_duration(timeout) + ", " + reason);
    if (reason == logged || clock.mono() - logged_at < kLogInterval) continue;
    log_progress("Waiting: " + (logged = reason));
    logged_at = clock.mono();
  }
}

Status wait_for_host(milliseconds patience, const std::string& remedy, const WaitCheck& check) {
  Status waited = wait_until(patience, check);
  if (waited || !waited.error().is(Reason::kTimeout)) return waited;
  report_failure(waited.error().message + ". " + remedy);
  waited = wait_until(kForever, check);
  clear_failure();
  return waited;
}

}  // namespace skerry::migrate
