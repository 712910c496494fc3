#include "app/commands/standard_streams.h"

#include <unistd.h>

#include <cstdio>
#include <ext/stdio_sync_filebuf.h>
#include <iostream>

#include "lib/base/terminal_text.h"
#include "lib/os/files.h"

namespace skerry::app {
namespace {

// Never destroyed: exit() flushes the streams after it has run the destructors of static objects.
class EscapedFile {
 public:
  EscapedFile(int fd, int buffering) : fd_(fd), file_(::fopencookie(this, "w", {nullptr, write, nullptr, nullptr})) {
    if (file_ != nullptr) (void)std::setvbuf(file_, nullptr, buffering, BUFSIZ);
  }

  void replace(FILE*& file, std::ostream& stream) {
    if (file_ == nullptr) return;
    file = file_;
    stream.rdbuf(&buffer_);
  }

 private:
  static ssize_t write(void* cookie, const char* text, size_t size) {
    auto* self = static_cast<EscapedFile*>(cookie);
    return os::write_all(self->fd_, self->escaper_.escape({text, size})) ? static_cast<ssize_t>(size) : 0;
  }

  int fd_;
  TerminalEscaper escaper_;  // guarded by the lock of `file_`
  FILE* file_;
  __gnu_cxx::stdio_sync_filebuf<char> buffer_{file_};
};

}  // namespace

void escape_standard_streams() {
  static auto* const out = new EscapedFile(STDOUT_FILENO, ::isatty(STDOUT_FILENO) == 1 ? _IOLBF : _IOFBF);
  static auto* const err = new EscapedFile(STDERR_FILENO, _IONBF);
  out->replace(stdout, std::cout);
  err->replace(stderr, std::cerr);
}

}  // namespace skerry::app
