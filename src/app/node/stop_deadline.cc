#include "app/node/stop_deadline.h"

#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <cstring>
#include <set>
#include <thread>

#include "lib/base/clock.h"
#include "lib/base/log.h"
#include "lib/base/shutdown.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"

namespace skerry::app {
namespace {

// Docker and other supervisors send SIGKILL after 10 s.
constexpr seconds kStopDeadline{8};
constexpr milliseconds kStopDeadlinePoll{100};

constinit std::atomic<bool> stop_signal_consumed{false};

int stop_signal_event() {
  static const int fd = ::eventfd(0, EFD_CLOEXEC);
  return fd;
}

std::string names_of_threads() {
  std::set<std::string> names;
  for (const std::string& id : os::list_directory("/proc/self/task").value_or(std::vector<std::string>()))
    if (const auto name = os::read_file("/proc/self/task/" + id + "/comm", 64)) names.emplace(trim(*name));
  return join({names.begin(), names.end()}, ", ");
}

void wait_for_stop_deadline() {
  const SystemClock clock;
  for (MonoTime due = clock.mono() + kStopDeadline; clock.mono() < due;) {
    std::this_thread::sleep_for(kStopDeadlinePoll);
    if (ShutdownHold::exists()) due = clock.mono() + kStopDeadline;
  }
}

[[noreturn]] void exit_at_deadline(const sigset_t& signals) {
  ::alarm(1);  // in case the log blocks
  LOG_WARN("app", "exiting without waiting any longer for running work, which the next start resumes; threads: "
                      << names_of_threads());
  if (stop_signal_consumed) ::_exit(0);
  // The start was interrupted, which is no success: the pending signal terminates the process, unless it is PID 1.
  ::pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);
  ::_exit(1);
}

}  // namespace

void watch_for_stop_signal() {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int number : {SIGTERM, SIGINT}) sigaddset(&signals, number);
  const int pending = ::signalfd(-1, &signals, SFD_CLOEXEC);
  if (pending < 0 || stop_signal_event() < 0)
    LOG_WARN("app", "cannot set up the shutdown deadline: " << std::strerror(errno));
  // Detached, because it has to outlast every destructor.
  std::thread([signals, pending] {
    ::pthread_setname_np(::pthread_self(), "stop deadline");
    std::array<pollfd, 2> events{{{pending, POLLIN, 0}, {stop_signal_event(), POLLIN, 0}}};
    while (::poll(events.data(), events.size(), -1) <= 0) std::this_thread::sleep_for(kStopDeadlinePoll);
    wait_for_stop_deadline();
    exit_at_deadline(signals);
  }).detach();
}

void note_stop_signal() {
  stop_signal_consumed = true;
  ::eventfd_write(stop_signal_event(), 1);
}

}  // namespace skerry::app
