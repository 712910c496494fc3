// libc-probe: calls what src/lib/libc replaces, and crashes in several ways.
//
//   libc-probe resolve NAME... | user NAME | group NAME | catch | crash HOW [thread]
#include <grp.h>
#include <netdb.h>
#include <pwd.h>
#include <sys/mman.h>

#include <cstdio>
#include <cstdlib>
#include <stdexcept>
#include <string>
#include <string_view>
#include <thread>

#include "lib/os/crash_log.h"

namespace {

// Prints one line: the addresses in order, or the error.
void print_addresses(const char* name) {
  addrinfo* list = nullptr;
  if (const int error = getaddrinfo(name, "80", nullptr, &list)) std::printf("%s", gai_strerror(error));
  for (const addrinfo* one = list; one != nullptr; one = one->ai_next) {
    char text[NI_MAXHOST];
    if (getnameinfo(one->ai_addr, one->ai_addrlen, text, sizeof text, nullptr, 0, NI_NUMERICHOST) == 0)
      std::printf("%s ", text);
  }
  std::printf("\n");
  freeaddrinfo(list);
}

[[gnu::noinline]] int overflow_stack(int depth) {  // NOLINT(misc-no-recursion)
  volatile char frame[256] = {};
  return depth < 0 ? 0 : overflow_stack(depth + 1) + frame[0];
}

[[gnu::noinline]] void crash_here(std::string_view how) {
  char* volatile no_access = static_cast<char*>(mmap(nullptr, 4096, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
  if (how == "write") *no_access = 1;
  if (how == "jump") reinterpret_cast<void (*)()>(no_access)();
  if (how == "overflow") overflow_stack(0);
  if (how == "throw") throw std::runtime_error("nobody catches this");
  if (how == "trap") __builtin_trap();
  if (how == "bus")  // past the end of an empty file
    *static_cast<volatile char*>(mmap(nullptr, 4096, PROT_WRITE, MAP_SHARED, memfd_create("empty", 0), 0)) = 1;
  if (how == "fpe") raise(SIGFPE);
  if (how == "heap") {  // glibc aborts while it holds malloc's lock
    void* volatile block = std::malloc(4000);
    void* volatile next = std::malloc(4000);
    std::free(block);
    std::free(block);  // NOLINT(clang-analyzer-unix.Malloc)
    std::free(next);
  }
  std::puts("no crash");
}

[[gnu::noinline]] void call_crash_here(std::string_view how) {
  crash_here(how);
  std::fflush(stdout);
}

void crash_with_signals_blocked(std::string_view how) {
  sigset_t all;
  sigfillset(&all);
  pthread_sigmask(SIG_BLOCK, &all, nullptr);
  call_crash_here(how);
}

}  // namespace

int main(int argc, char** argv) {
  skerry::os::install_crash_log("v1.2.3", "abcdef");
  const std::string_view command = argc > 1 ? argv[1] : "";
  char buffer[4096];
  if (command == "resolve") {
    for (int i = 2; i < argc; ++i) print_addresses(argv[i]);
  } else if (command == "user" && argc == 3) {
    passwd entry{}, *found = nullptr;
    if (getpwnam_r(argv[2], &entry, buffer, sizeof buffer, &found) == 0 && found) std::printf("%u\n", found->pw_uid);
  } else if (command == "group" && argc == 3) {
    group entry{}, *found = nullptr;
    if (getgrnam_r(argv[2], &entry, buffer, sizeof buffer, &found) == 0 && found) std::printf("%u\n", found->gr_gid);
  } else if (command == "catch") {
    std::thread([] { thread_local const std::string destroyed_at_exit(100, 'x'); }).join();
    try {
      call_crash_here("throw");
    } catch (const std::runtime_error&) {
      std::puts("caught");
    }
  } else if (command == "crash" && argc == 3) {
    call_crash_here(argv[2]);
  } else if (command == "crash" && argc == 4) {
    std::thread(crash_with_signals_blocked, argv[2]).join();
  } else {
    return 2;
  }
  return 0;
}
