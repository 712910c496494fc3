// StopDeadline: the process exits at most 8 s after SIGTERM or SIGINT, whatever its threads are doing.
//
// Some calls cannot be cancelled, such as a mount of an unreachable NFS server or a name lookup. Exiting without them
// is safe, because a write is acknowledged only once it is stored, and the next start recovers as it does from SIGKILL.
// A ShutdownHold (lib/base/shutdown.h) postpones the deadline.
#pragma once

namespace skerry::app {

// Starts the thread that waits for the signal; call it after block_signals(). The thread leaves the signal pending, so
// the deadline also covers a start that has not reached serve_until_stopped() yet.
void watch_for_stop_signal();
// Tells that thread that the caller has consumed the signal.
void note_stop_signal();

}  // namespace skerry::app
