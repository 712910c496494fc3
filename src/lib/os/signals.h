// The signals that stop the process, and notifications to the service manager.
#pragma once

#include <csignal>
#include <functional>
#include <string_view>

namespace skerry::os {

// Returns the set of SIGTERM, SIGINT and SIGHUP.
sigset_t stop_signals();
// Blocks those signals in this thread and in all that it starts. Call it before the first thread is started.
void block_signals();
// Waits until `work` is done. On SIGTERM or SIGINT the process exits at once with status 0, so use it only before
// anything has started that needs an orderly shutdown.
void wait_interruptibly(const std::function<void()>& work);
// Sends a state such as "READY=1", as sd_notify(3) does. Does nothing without $NOTIFY_SOCKET.
void notify_service_manager(std::string_view state);

}  // namespace skerry::os
