// The crash log: one line on stderr with the signal, the version and a backtrace, and then death by that signal.
//
// The handler is async-signal-safe. It covers std::terminate and failed assertions, which abort, and stack overflows in
// threads that have a SignalStack. src/lib/libc gives every thread one. docs/operate/troubleshooting.md shows how to
// read the line.
#pragma once

#include <array>
#include <csignal>

namespace skerry::os {

inline constexpr std::array kCrashSignals = {SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT, SIGTRAP};

// Call it once, on the main thread. The strings live as long as the process. It does nothing under a sanitizer, which
// reports crashes itself.
void install_crash_log(const char* version, const char* commit);

// The stack on which the constructing thread handles a crash, for as long as this lives.
class SignalStack {
 public:
  SignalStack();
  SignalStack(const SignalStack&) = delete;
  ~SignalStack();

 private:
  char bytes_[64 << 10];  // never initialized, so its pages are not resident
};

}  // namespace skerry::os
