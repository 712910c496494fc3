// Kernel: stands below simulated processes where Linux stands below real ones, on top of scheduler.h.
//
// What waits through lib/base/thread.h is simulated already. The program is also linked so that whoever calls
// pthread_mutex_lock(), clock_gettime(), poll(), fsync() and the like gets here instead (libc.cc, network.cc, disk.cc,
// rules.mk): SQLite, OpenSSL, libcurl and our HTTP server run as they are.
//
// A process that is killed leaves everything where it is: none of its threads ever runs again, nothing is destroyed.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "lib/base/random.h"
#include "moment.h"

namespace skerry::sim {

struct Wire;
struct Worker;
struct Process {
  std::string name;
  std::string folder;      // what it may write, on a disk of its own (disk.h)
  Wire* wire = nullptr;    // to other machines, if any (network.h)
  uint32_t number = 0;     // the scheduler's
  Time clock_error = 0;    // its calendar is wrong by that: set_clock()
  Time slow_sync = 0;      // each of its fsyncs takes up to so much longer
  bool disk_full = false;  // none of its files can grow
  uint64_t written = 0;    // bytes that its disk would have been sent (disk.h)
  bool alive = true;
  int shared_locks = 0;  // locks of the whole program, as SQLite has some, that it holds
  std::vector<Worker*> idle;
};

// Runs `world`, and all that it starts, until it returns or something fails. Once in a program.
void run(uint64_t seed, std::function<void()> world);

// All below: from inside.

Process& make_process(std::string name, std::string folder = "");
// On a thread of the process; a number for finish(), 0 in a dead one.
uint64_t start(Process& process, std::function<void()> work);
// Waits for its end.
void finish(uint64_t work);
// At once, but for locks that others need: it goes on until it holds none.
void kill(Process& process);
// As SIGSTOP, and SIGCONT after that time; it too waits for those locks.
void freeze(Process& process, Time duration);
void set_clock(Process& process, Time error);

Process* current();  // null outside of run()
uint32_t current_thread();
Time now();
void sleep(Time duration);
// Until wake() of this address (true) or a moment.
bool wait_on(const void* address, Time until = kForever);
void wake(const void* address);

// All that is left to chance.
Random& chance();
uint64_t below(uint64_t bound);
bool one_in(uint64_t n);  // never for 0
Time between(Time least, Time most);

// What happened: printed when the seed fails.
void note(const std::string& line);
// Ends the program: the seed has found something.
[[noreturn]] void fail(const std::string& why);
void on_fail(std::function<void(const std::string& why)> handler);
// Two runs of a seed have the same.
uint64_t fingerprint();

}  // namespace skerry::sim
