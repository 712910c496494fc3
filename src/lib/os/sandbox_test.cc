#include "lib/os/sandbox.h"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <sys/socket.h>

#include <cerrno>
#include <csignal>
#include <thread>

#include "lib/base/sanitized.h"
#include "lib/os/broker.h"
#include "lib/os/process.h"

namespace skerry::os {
namespace {

int exit_code_of(const std::function<int()>& child) {
  const pid_t pid = ::fork();
  if (pid == 0) ::_exit(child());
  return *wait_for(pid);
}

bool is_refused(long result) { return result < 0 && errno == EPERM; }

TEST_CASE("sandbox: no helper reaches files, UNIX sockets or other processes") {
  if (kSanitized) {
    MESSAGE("skipped: a sanitizer build does not confine most helpers");
    return;
  }
  const pid_t parent = ::getpid();
  for (const Helper helper : {Helper::kDns, Helper::kIngress, Helper::kVolume, Helper::kRender, Helper::kWitness}) {
    CAPTURE(helper);
    CHECK(exit_code_of([&] {
            const Fd root(::open("/", O_PATH));
            if (!enter_sandbox(helper)) return 1;
            if (!is_refused(::open("/etc/passwd", O_RDONLY))) return 2;
            if (!is_refused(::openat(root.get(), "etc/passwd", O_RDONLY))) return 3;
            if (!is_refused(::socket(AF_UNIX, SOCK_STREAM, 0))) return 4;
            if (!is_refused(::fork()) || !is_refused(::tgkill(parent, parent, 0))) return 5;
            if (!is_refused(::fcntl(STDERR_FILENO, F_SETOWN, parent))) return 7;
            if (helper == Helper::kRender) return 0;
            std::thread([] {}).join();
            return ::socket(AF_INET, SOCK_STREAM, 0) >= 0 ? 0 : 6;
          }) == 0);
  }
}

TEST_CASE("broker: it returns bytes, descriptors and errors to a sandboxed helper") {
  CHECK(exit_code_of([] {
          Broker broker;
          const Operation echo = broker.add([](std::string_view request) -> Result<SocketMessage> {
            if (request.empty()) return Error(Reason::kNotFound, "nothing");
            return SocketMessage{std::string(request), Fd(::open("/dev/zero", O_RDONLY))};
          });
          if (!broker.start({}) || !enter_sandbox(Helper::kDns)) return 2;
          const std::string large(1 << 20, 'x');
          const Result<SocketMessage> failed = echo(""), answer = echo(large);
          if (failed || !failed.error().is(Reason::kNotFound) || failed.error().message != "nothing") return 3;
          char byte = 1;
          return answer && answer->bytes == large && ::read(answer->fd.get(), &byte, 1) == 1 ? 0 : 4;
        }) == 0);
}

TEST_CASE("broker: a helper exits when its broker is killed") {
  CHECK(exit_code_of([] {
          Broker broker;
          const auto pid = broker.add_reader([] { return std::to_string(::getpid()); });
          if (!broker.start({})) return 2;
          ::close(STDERR_FILENO);
          ::kill(std::stoi(pid()), SIGKILL);
          ::sleep(60);
          return 3;
        }) == 1);
}

}  // namespace
}  // namespace skerry::os
