#include "lib/os/confinement.h"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/os/process.h"

using namespace skerry;

namespace {

// How a confined child ends that does this.
int end_of_confined(int (*work)()) {
  const pid_t pid = fork();
  if (pid == 0) _exit(os::confine(16 << 20, std::chrono::seconds(1)) ? work() : 100);
  return *os::wait_for(pid);
}

TEST_CASE("confinement: files, sockets, other processes and its own limits are out of reach") {
  CHECK(end_of_confined([] {
          struct stat about;
          const rlimit none{0, 0};
          const auto refused = [](long result) { return result < 0 && errno == EPERM; };
          if (!refused(open("/dev/null", O_RDONLY)) || !refused(stat("/", &about))) return 1;
          if (!refused(socket(AF_INET, SOCK_DGRAM, 0))) return 2;
          if (!refused(kill(getpid(), 0)) || !refused(execl("/bin/false", "false", nullptr))) return 3;
          return refused(setrlimit(RLIMIT_CORE, &none)) ? 0 : 4;
        }) == 0);
}

TEST_CASE("confinement: who spins is ended") {
  CHECK(end_of_confined([] {
          for (volatile bool go = true; go;) {
          }
          return 0;
        }) == 128 + SIGXCPU);
}

}  // namespace
