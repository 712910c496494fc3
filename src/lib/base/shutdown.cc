#include "lib/base/shutdown.h"

#include <atomic>

namespace skerry {
namespace {

using ShutdownClock = std::chrono::steady_clock;

constinit std::atomic<ShutdownClock::time_point> shutdown_began{ShutdownClock::time_point::max()};
constinit std::atomic<int> shutdown_holds{0};

std::stop_source& shutdown_source() {
  static std::stop_source source;
  return source;
}

}  // namespace

void begin_shutdown() {
  if (is_shutting_down()) return;
  shutdown_began = ShutdownClock::now();  // first: a call that is cancelled asks why
  shutdown_source().request_stop();
}

bool is_shutting_down() { return shutdown_began.load() != ShutdownClock::time_point::max(); }

bool is_shutting_down_for(std::chrono::nanoseconds grace) {
  return is_shutting_down() && ShutdownClock::now() - shutdown_began.load() >= grace;
}

Status check_not_shutting_down() {
  if (!is_shutting_down()) return {};
  Error error(Reason::kServiceUnavailable, "skerry is shutting down");
  error.retry_after_s = 1;
  return error;
}

std::stop_token shutdown_token() { return shutdown_source().get_token(); }

ShutdownHold::ShutdownHold() { ++shutdown_holds; }
ShutdownHold::~ShutdownHold() { --shutdown_holds; }
bool ShutdownHold::exists() { return shutdown_holds > 0; }

}  // namespace skerry
