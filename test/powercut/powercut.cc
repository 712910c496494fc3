// Takes the power away while what Skerry keeps is written (parts.h), and looks at what is left.
//
//   powercut CUTS SECONDS     as root; ends after so many cuts or seconds, whichever is first. SEED=n, DISKS=n at once
//   powercut plant            leaves out a kind of sync in each part, and fails unless something is lost by that
//
// It has to hold: everything opens by itself, and has the value that was acknowledged last, or a later one.
// Mostly one part is written at a time: any fsync commits the whole journal, and would hide another's that is missing.
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <chrono>

#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "parts.h"

using namespace skerry;
using namespace skerry::powercut;
using std::chrono::steady_clock;

namespace {

const char* left_out = "";  // set in the process that loses its power

bool is_left_out(std::string_view call) {
  const auto calls = split(left_out, ' ');
  return std::ranges::find(calls, call) != calls.end();
}

template <class T>
T& shared() {
  void* memory = mmap(nullptr, sizeof(T), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) stop("mmap");
  return *new (memory) T;
}

constexpr size_t kMostParts = 8;
struct Tally {
  std::atomic<int> cuts{0}, faults{0};
  std::array<std::atomic<int64_t>, kMostParts> cuts_in{}, writes{};
};

class Machine {
 public:
  Machine(unsigned seed, Tally& tally) : random_(seed), tally_(tally) {}

  // One life of these parts and its end. What is wrong afterwards; empty if nothing is.
  std::string live_and_look(const std::vector<size_t>& which, const char* plant = "") {
    std::vector<std::array<int64_t, kSlots>> before(parts().size()), promised = before;
    for (size_t p : which) std::ranges::transform(slots_[p], before[p].begin(), [](Slot& s) { return s.kept.load(); });
    const unsigned seed = random_();
    std::fflush(stdout);
    const pid_t child = fork();
    if (child == 0) live(which, seed, plant);
    setpgid(child, child);
    wait_for_the_moment(which);
    // Read before the cut: an fsync that is under way in that moment may return without having done anything.
    for (size_t p : which)
      std::ranges::transform(slots_[p], promised[p].begin(), [](Slot& s) { return s.kept.load(); });
    disk_.cut();
    kill(-child, SIGKILL);  // with a mkfs that it has started
    while (waitpid(-1, nullptr, 0) > 0) {
    }
    disk_.come_back();
    for (size_t p : which) {
      for (size_t i = 0; i < kSlots; ++i) {
        slots_[p][i].kept = promised[p][i];
        if (slots_[p][i].begun != INT64_MAX) tally_.writes[p] += promised[p][i] - before[p][i];
      }
      ++tally_.cuts_in[p];
      if (const std::string wrong = look(parts()[p], slots_[p]); !wrong.empty())
        return parts()[p].name + (": " + wrong);
    }
    // What was found counts as promised from now on.
    if (const os::Fd root(::open(disk_.path("").c_str(), O_RDONLY | O_CLOEXEC)); syncfs(root.get()) != 0)
      stop("syncfs");
    return "";
  }

  std::vector<size_t> choose() {
    // Volumes, the last, take five times as long as any other.
    const size_t count = parts().size(), lot = random_() % 20;
    if (lot == 0) return {count - 1};
    if (lot > 1) return {random_() % (count - 1)};
    std::vector<size_t> all;
    while (all.size() < count) all.push_back(all.size());
    return all;
  }

 private:
  [[noreturn]] void live(const std::vector<size_t>& which, unsigned seed, const char* plant) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    setpgid(0, 0);
    left_out = plant;
    if (::freopen("/dev/null", "w", stderr) == nullptr) _exit(1);  // what fails after the cut is no news
    for (size_t p : which)
      std::thread([this, p, seed] {
        std::mt19937 random(seed + static_cast<unsigned>(p));
        (void)parts()[p].write(disk_, slots_[p].data(), random);
      }).detach();
    for (;;) pause();
  }

  // By what was written and not by the clock, so that a busy machine tries the same. Some cuts hit the opening, and
  // some what takes long between two writes.
  void wait_for_the_moment(const std::vector<size_t>& which) {
    const size_t p = which[random_() % which.size()];
    const auto begun = [&] {
      int64_t sum = 0;
      for (const Slot& slot : slots_[p]) sum += slot.begun == INT64_MAX ? 0 : slot.begun.load();
      return sum;
    };
    const auto start = steady_clock::now();
    if (random_() % 8 != 0) {
      const int64_t writes = 1 + random_() % parts()[p].writes, until = begun() + writes;
      while (begun() < until && steady_clock::now() < start + std::chrono::seconds(5))
        std::this_thread::sleep_for(std::chrono::microseconds(300));
      pace_[p] =
          std::min<steady_clock::duration>((steady_clock::now() - start) / writes, std::chrono::milliseconds(30));
    }
    std::this_thread::sleep_for(pace_[p] * (random_() % 100) / (random_() % 8 ? 100 : 20));
  }

  std::string look(const Part& part, std::array<Slot, kSlots>& slots) {
    const auto found = part.read(disk_, slots.data());
    if (!found) return found.error().message;
    for (size_t i = 0; i < found->size(); ++i) {
      const int64_t number = (*found)[i];
      if (number < slots[i].kept || number > slots[i].begun)
        return "slot " + std::to_string(i) + " has write " + std::to_string(number) + ", acknowledged was " +
               std::to_string(slots[i].kept);
      slots[i].kept = number;
      if (slots[i].begun != INT64_MAX) slots[i].begun = number;
    }
    return "";
  }

  std::mt19937 random_;
  Tally& tally_;
  Disk disk_;
  std::array<steady_clock::duration, kMostParts> pace_{};
  std::array<std::array<Slot, kSlots>, kMostParts>& slots_ = shared<std::array<std::array<Slot, kSlots>, kMostParts>>();
};

void cut_until_done(unsigned seed, int cuts, steady_clock::time_point end, Tally& tally) {
  Machine machine(seed, tally);
  while (tally.cuts < cuts && tally.faults == 0 && steady_clock::now() < end) {
    const std::string wrong = machine.live_and_look(machine.choose());
    ++tally.cuts;
    if (wrong.empty()) continue;
    std::printf("  FAIL  %s\n", wrong.c_str());
    ++tally.faults;
  }
}

void cut_until_lost(unsigned seed, size_t p, Tally& tally) {
  Machine machine(seed, tally);
  const Part& part = parts()[p];
  for (int cut = 1; cut <= 500; ++cut)
    if (const std::string wrong = machine.live_and_look({p}, part.plant); !wrong.empty()) {
      std::printf("  ok    without %s, at cut %d: %s\n", part.plant, cut, wrong.c_str());
      return;
    }
  std::printf("  FAIL  %s: nothing was lost without %s\n", part.name, part.plant);
  ++tally.faults;
}

}  // namespace

extern "C" {
int __real_fsync(int), __real_fdatasync(int), __real_syncfs(int);
int __wrap_fsync(int fd) { return is_left_out("fsync") ? 0 : __real_fsync(fd); }
int __wrap_fdatasync(int fd) { return is_left_out("fdatasync") ? 0 : __real_fdatasync(fd); }
int __wrap_syncfs(int fd) { return is_left_out("syncfs") ? 0 : __real_syncfs(fd); }
}

int main(int argc, char** argv) {
  skerry::powercut::require_disks();
  const bool plants = argc > 1 && std::string_view(argv[1]) == "plant";
  const int cuts = argc > 1 ? std::atoi(argv[1]) : 1000;
  const auto begin = steady_clock::now(), end = begin + std::chrono::seconds(argc > 2 ? std::atoi(argv[2]) : 3600);
  const auto setting = [](const char* name, int64_t otherwise) {
    return static_cast<unsigned>(parse_int(std::getenv(name) ? std::getenv(name) : "").value_or(otherwise));
  };
  const unsigned seed = setting("SEED", std::random_device{}());
  std::printf("seed %u\n", seed);
  std::fflush(stdout);
  log::set_level(log::Level::kError);
  Tally& tally = shared<Tally>();
  // Most of a cut is waiting for the kernel, so several disks keep one processor busy.
  for (unsigned n = 0; n < (plants ? parts().size() : setting("DISKS", 6)); ++n) {
    if (fork() != 0) continue;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    if (plants) cut_until_lost(seed + n, n, tally);
    else cut_until_done(seed + n, cuts, end, tally);
    std::exit(0);
  }
  for (int status; wait(&status) > 0;) tally.faults += status != 0;
  if (plants) return tally.faults != 0;
  for (size_t p = 0; p < parts().size(); ++p) {
    std::printf("  %-8s %5lld cuts, %8lld writes acknowledged\n", parts()[p].name,
                static_cast<long long>(tally.cuts_in[p]), static_cast<long long>(tally.writes[p]));
    if (tally.cuts_in[p] >= 30 && tally.writes[p] == 0) ++tally.faults;  // nothing was tried
  }
  std::printf("%d power cuts in %.0f s; %d faults\n", tally.cuts.load(),
              std::chrono::duration<double>(steady_clock::now() - begin).count(), tally.faults.load());
  return tally.faults != 0;
}
