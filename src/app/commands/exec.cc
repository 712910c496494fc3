// `skerry exec`.
#include <fcntl.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <thread>

#include "app/commands/command_line.h"
#include "app/commands/containers.h"
#include "app/commands/usage.h"
#include "kubectl/commands/streaming/terminal.h"
#include "lib/os/fd.h"

namespace skerry::app {
namespace {

// How long output that processes left behind hold open is waited for after the command's end.
constexpr int kQuietMs = 500;

// What came from one descriptor and is to go to another. The writing side never blocks: the command may wait for its
// output to be read before it reads on.
struct Carrier {
  int from, to;
  std::string waiting{};
  bool ended = false;  // nothing more comes from `from`

  bool done() const { return ended && waiting.empty(); }
  pollfd next() const {
    return done() ? pollfd{-1, 0, 0} : waiting.empty() ? pollfd{from, POLLIN, 0} : pollfd{to, POLLOUT, 0};
  }
  void move() {
    if (waiting.empty()) {
      char buffer[32768];
      const ssize_t n = ::read(from, buffer, sizeof buffer);
      if (n > 0) waiting.assign(buffer, static_cast<size_t>(n));
      else if (n == 0 || (errno != EINTR && errno != EAGAIN)) ended = true;
      return;
    }
    const ssize_t n = ::write(to, waiting.data(), waiting.size());
    if (n > 0) waiting.erase(0, static_cast<size_t>(n));
    else if (errno != EINTR && errno != EAGAIN) ended = true, waiting.clear();  // nobody reads it any more
  }
};

void never_block(int fd) {
  if (fd >= 0) ::fcntl(fd, F_SETFL, ::fcntl(fd, F_GETFL) | O_NONBLOCK);
}

// Until the command has ended and its output is out. Its exit code.
Result<int> carry(runtime::Session& session, int resize_fd) {
  never_block(session.stdin_fd());
  Carrier in{STDIN_FILENO, session.stdin_fd()}, out{session.stdout_fd(), STDOUT_FILENO},
      err{session.stderr_fd(), STDERR_FILENO};
  in.ended = in.to < 0;
  out.ended = out.from < 0;
  err.ended = err.from < 0;
  bool told_end = in.ended, ended = false;
  os::Fd over(::eventfd(0, EFD_CLOEXEC));
  Result<int> code = 0;
  std::jthread waiter([&] {
    code = session.wait();
    const uint64_t one = 1;
    (void)!::write(over.get(), &one, sizeof one);
  });
  while (!ended || !out.done() || !err.done()) {
    pollfd p[5] = {in.next(), out.next(), err.next(), {ended ? -1 : over.get(), POLLIN, 0}, {resize_fd, POLLIN, 0}};
    if (ended) p[0].fd = -1;
    const int n = ::poll(p, 5, ended && out.waiting.empty() && err.waiting.empty() ? kQuietMs : -1);
    if (n < 0 && errno != EINTR) {
      session.cancel();
      return errno_error("poll", errno);
    }
    if (n == 0) break;
    if (n < 0) continue;
    if (p[0].revents) in.move();
    if (p[1].revents) out.move();
    if (p[2].revents) err.move();
    if (p[3].revents) ended = true;
    if (p[4].revents) {
      char byte;
      while (::read(resize_fd, &byte, 1) > 0) {
      }
      const auto size = kubectl::window_size(STDIN_FILENO);
      session.resize(size.width, size.height);
    }
    if (in.done() && !std::exchange(told_end, true)) session.close_stdin();
  }
  waiter.join();
  return code;
}

int exec_code = 0;

Status execute_command(const Options& options) {
  const auto& words = options.rest();
  if (words.size() < 2) return wrong_arguments("exec", options.rest());
  const bool in = options.flag("stdin"), tty = options.flag("tty") && kubectl::is_terminal(STDIN_FILENO);
  SystemClock clock;
  auto runtime = TRY(open_containers(options, clock));
  const auto chosen =
      TRY(choose_container(node_containers(*runtime), words[0], options.text("namespace"), options.text("container")));
  const auto size = kubectl::window_size(STDIN_FILENO);
  auto session = TRY(runtime->exec(chosen.container.id, {words.begin() + 1, words.end()}, in, true, !tty, tty,
                                   {size.width, size.height}));
  std::unique_ptr<kubectl::RawTerminal> raw;
  if (tty && in) raw = TRY(kubectl::RawTerminal::open(STDIN_FILENO));
  exec_code = TRY(carry(*session, raw ? raw->resize_fd() : -1));
  return {};
}

}  // namespace

int run_exec(const Args& args) {
  const int failed = run_command({.name = "exec",
                                  .table = exec_options(),
                                  .takes_words = true,
                                  .flag_words = 1,
                                  .forgives_files = true,
                                  .run = execute_command},
                                 args);
  return failed != 0 ? failed : exec_code;
}

}  // namespace skerry::app
