// Shutdown: whether this process is on its way to exit. It is process-wide, as the signal that causes it is.
//
// A part's stop() waits for the part's running work. Work that can take long checks here between its steps, or cancels
// its blocking call with a std::stop_callback, so that it ends before stop() reaches it. An error that the shutdown
// causes says nothing about the peer: do not record it as a failed probe, or skip a check because of it.
#pragma once

#include <chrono>
#include <stop_token>

#include "lib/base/result.h"

namespace skerry {

// Called by the server and the agent before they stop their parts. It cannot be undone.
void begin_shutdown();

bool is_shutting_down();
// For work that should finish if it can: true once the shutdown has lasted `grace`.
bool is_shutting_down_for(std::chrono::nanoseconds grace);
// ServiceUnavailable during the shutdown.
Status check_not_shutting_down();
std::stop_token shutdown_token();

// While one exists, the process is not forced to exit (app/node/stop_deadline.h). Only for work that an exit would
// damage.
class ShutdownHold {
 public:
  ShutdownHold();
  ~ShutdownHold();
  ShutdownHold(const ShutdownHold&) = delete;
  ShutdownHold& operator=(const ShutdownHold&) = delete;

  static bool exists();
};

}  // namespace skerry
