// sim-volumes SEED                    runs one seed and prints all that happens
// sim-volumes FIRST SECONDS [COUNT]   runs seeds until the time is over. With COUNT, it fails unless it runs that many.
#include <unistd.h>

#include <cinttypes>
#include <csignal>
#include <cstdio>

#include "lib/base/strings.h"
#include "sim/volumes/scenarios.h"
#include "sim/volumes/storm.h"

namespace skerry::volume_sim {
namespace {

constexpr int kRounds = 2;

struct Totals {
  uint64_t seeds = 0, attachments = 0, flushes = 0, records = 0;
  Duration time{0};
};

char crash_report[64];

void report_crash(int /*signal*/) {
  [[maybe_unused]] const ssize_t written = ::write(STDOUT_FILENO, crash_report, std::string_view(crash_report).size());
  ::_exit(1);
}

void run_seed(uint64_t seed, bool verbose, Totals& totals) {
  std::snprintf(crash_report, sizeof crash_report, "FAILED: seed %" PRIu64 ": the program crashed\n", seed);
  World world(seed, verbose);
  Cluster cluster(world, 2 + seed % 2);
  for (int round = 0; round < kRounds; ++round) {
    run_storm(cluster);
    run_scenario(cluster, cluster.settle());
    cluster.settle();
  }
  ++totals.seeds;
  totals.attachments += cluster.site.attachments;
  totals.flushes += cluster.site.flushes;
  totals.records += cluster.site.server.history().size();
  totals.time += world.now();
}

int run(const std::vector<uint64_t>& numbers) {
  const bool is_single = numbers.size() == 1;
  const uint64_t count = is_single ? 1 : numbers.size() > 2 ? numbers[2] : UINT64_MAX;
  const MonoTime end = SystemClock().mono() + seconds(is_single ? 0 : numbers[1]);
  Totals totals;
  do {
    run_seed(numbers[0] + totals.seeds, is_single, totals);
  } while (totals.seeds < count && SystemClock().mono() < end);
  std::printf("%" PRIu64 " seeds from %" PRIu64 " passed: %.1f simulated hours, %" PRIu64 " attachments, %" PRIu64
              " flushes, %" PRIu64 " records\n",
              totals.seeds, numbers[0], std::chrono::duration<double>(totals.time).count() / 3600, totals.attachments,
              totals.flushes, totals.records);
  if (numbers.size() < 3 || totals.seeds == count) return 0;
  std::printf("The time was over before %" PRIu64 " seeds had run.\n", count);
  return 3;
}

}  // namespace
}  // namespace skerry::volume_sim

int main(int argc, char** argv) {
  std::vector<uint64_t> numbers;
  for (int i = 1; i < argc; ++i)
    if (const auto number = skerry::parse_int(argv[i]); number && *number >= 0) numbers.push_back(*number);
  if (numbers.empty() || numbers.size() > 3 || std::cmp_not_equal(numbers.size(), argc - 1)) {
    std::fputs("usage: sim-volumes SEED, or sim-volumes FIRST SECONDS [COUNT]\n", stderr);
    return 2;
  }
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  for (const int signal : {SIGABRT, SIGSEGV}) std::signal(signal, skerry::volume_sim::report_crash);
  return skerry::volume_sim::run(numbers);
}
