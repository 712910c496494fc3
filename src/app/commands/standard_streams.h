// Keeps terminal escapes out of what Skerry's own commands print.
#pragma once

namespace skerry::app {

// From here on, stdout, stderr, std::cout and std::cerr escape control characters (lib/base/terminal_text.h). A command
// that prints data, such as a container's log, writes to the file descriptor. Call it once, before any output or
// thread.
void escape_standard_streams();

}  // namespace skerry::app
