// A cluster in one process, from a seed.
//
//   sim SEED                 that one, with all that happened in it
//   sim --crowd NODES SEED   so many agents are cut off and return at once (crowd.cc)
//   sim FIRST SECONDS COUNT  as many as are begun in that time, at most COUNT, one on each processor; ends when one has
//                            failed, and runs that once more
//
// Each seed is a process of its own, started without address randomisation and with an environment of its own, so that
// it is the same each time.
#include <fcntl.h>
#include <signal.h>
#include <sys/personality.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <filesystem>
#include <map>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "disk.h"
#include "kernel.h"
#include "life.h"

using namespace skerry;
namespace fs = std::filesystem;

namespace {

constexpr size_t kKept = 400;     // notes, for the history of a failing seed
constexpr time_t kLongest = 120;  // seconds of the processor's time; it hangs
std::deque<std::string> notes;
bool tells_all = false;

[[noreturn]] void run_seed(uint64_t seed, const std::string& folder) {
  // Whether all is told or not, memory is the same: some things go by the order of addresses.
  static char lines[64 << 10];
  std::setvbuf(stdout, lines, _IOFBF, sizeof lines);
  signal(SIGVTALRM, [](int) { sim::fail("it does not end"); });
  const itimerval longest{{0, 0}, {kLongest, 0}};
  setitimer(ITIMER_VIRTUAL, &longest, nullptr);
  fs::remove_all(folder);
  fs::create_directories(folder);
  sim::run(seed, [&] {
    sim::on_fail([&](const std::string& why) {
      if (!tells_all)
        for (auto& note : notes) std::printf("%s\n", note.c_str());
      std::printf("seed %llu fails at %s: %s\n", static_cast<unsigned long long>(seed), sim::show(sim::now()).c_str(),
                  why.c_str());
      std::printf("trace %016llx\n", static_cast<unsigned long long>(sim::fingerprint()));
      std::fflush(stdout);
      fs::remove_all(folder);
    });
    sim::live(seed, folder);
    const auto& disk = sim::disk_counts();
    std::printf("seed %llu: %s simulated, %llu fsyncs, %llu blocks lost, trace %016llx\n",
                static_cast<unsigned long long>(seed), sim::show(sim::now()).c_str(),
                static_cast<unsigned long long>(disk.syncs), static_cast<unsigned long long>(disk.blocks_lost),
                static_cast<unsigned long long>(sim::fingerprint()));
    std::fflush(stdout);
    fs::remove_all(folder);
    std::_Exit(0);
  });
  std::_Exit(0);
}

struct Outcome {
  bool passed;
  std::string text;  // what it printed
};
// `place`: no other one that runs at the same time has it, up to 99.
Outcome run_alone(uint64_t seed, unsigned place, bool all = false) {
  int out[2];
  if (pipe2(out, O_CLOEXEC) != 0) std::abort();
  char folder[60];
  std::snprintf(folder, sizeof folder, "/dev/shm/skerry-sim.%08d.%02u", getpid(), place);
  const std::string number = std::to_string(seed);
  const char* arguments[] = {"sim", "--alone", number.c_str(), folder, all ? "all" : nullptr, nullptr};
  // The machine's settings would decide which curves TLS uses.
  char settings[] = "OPENSSL_CONF=/dev/null";
  char* environment[] = {settings, nullptr};
  const pid_t child = fork();
  if (child == 0) {
    dup2(out[1], 1);
    dup2(out[1], 2);
    personality(ADDR_NO_RANDOMIZE);
    execve("/proc/self/exe", const_cast<char**>(arguments), environment);
    std::_Exit(127);
  }
  close(out[1]);
  std::string text;
  char part[65536];
  for (ssize_t n; (n = read(out[0], part, sizeof part)) > 0;) text.append(part, static_cast<size_t>(n));
  close(out[0]);
  int status = 0;
  waitpid(child, &status, 0);
  if (WIFSIGNALED(status))
    text += "seed " + std::to_string(seed) + " ends by signal " + std::to_string(WTERMSIG(status)) + "\n";
  if (status != 0) fs::remove_all(folder);
  return {status == 0, std::move(text)};
}

// It has the trace. Others may name the folder, which is another each time.
std::string last_line(const std::string& text) { return text.substr(text.rfind('\n', text.size() - 2) + 1); }

// Seeds from `first` on, until one has failed. What happened to each that did not pass, by seed.
std::map<uint64_t, std::string> run_many(uint64_t first, uint64_t most, std::chrono::seconds time, uint64_t& done) {
  const auto end = std::chrono::steady_clock::now() + time;
  std::atomic<uint64_t> next = 0, passed = 0;
  std::mutex mutex;
  std::map<uint64_t, std::string> failed;
  std::vector<std::thread> workers;
  for (unsigned place = 0, n = std::clamp(std::thread::hardware_concurrency(), 1U, 99U); place < n; ++place)
    workers.emplace_back([&, place] {
      while (std::chrono::steady_clock::now() < end) {
        const uint64_t i = next++;
        if (i >= most) return;
        Outcome outcome = run_alone(first + i, place);
        if (outcome.passed) {
          ++passed;
          continue;
        }
        next = most;
        std::lock_guard lock(mutex);
        failed.emplace(first + i, std::move(outcome.text));
      }
    });
  for (auto& worker : workers) worker.join();
  done = passed;
  return failed;
}

}  // namespace

namespace skerry::sim {
void note(const std::string& line) {
  const Process* process = current();
  std::string text = show(now()) + " " + (process != nullptr ? process->name : "") + ": " + line;
  while (text.ends_with('\n')) text.pop_back();
  if (tells_all) std::printf("%s\n", text.c_str());
  notes.push_back(std::move(text));
  if (notes.size() > kKept) notes.pop_front();
}
}  // namespace skerry::sim

int main(int argc, char** argv) {
  const std::string first = argc > 1 ? argv[1] : "1";
  if (first == "--alone") {
    tells_all = argc > 4;
    run_seed(std::strtoull(argv[2], nullptr, 10), argv[3]);
  }
  if (first == "--crowd" && argc == 4) {
    const Outcome outcome = run_alone(std::stoull(argv[2]) * sim::kCrowdSeeds + std::stoull(argv[3]), 0);
    std::fputs(outcome.text.c_str(), stdout);
    return outcome.passed ? 0 : 1;
  }
  const uint64_t begin = std::strtoull(first.c_str(), nullptr, 10);
  if (argc == 2) {
    const Outcome outcome = run_alone(begin, 0, true);
    std::fputs(outcome.text.c_str(), stdout);
    return outcome.passed ? 0 : 1;
  }
  const std::chrono::seconds time(std::atoi(argv[2]));
  uint64_t done = 0;
  const auto failed = run_many(begin, argc > 3 ? std::strtoull(argv[3], nullptr, 10) : UINT64_MAX / 2, time, done);
  std::printf("%llu seeds from %llu on passed\n", static_cast<unsigned long long>(done),
              static_cast<unsigned long long>(begin));
  if (failed.empty()) return 0;
  const auto& [seed, text] = *failed.begin();
  std::fputs(text.c_str(), stdout);
  std::printf(
      "%s. Once more: make %s SEED=%llu\n",
      last_line(run_alone(seed, 0).text) == last_line(text) ? "It is the same each time" : "IT DIFFERS FROM RUN TO RUN",
      sim::kMakeTarget, static_cast<unsigned long long>(seed));
  return 1;
}
