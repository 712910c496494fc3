#include "lib/os/process_memory.h"

#include <doctest/doctest.h>

using namespace skerry;

TEST_CASE("process memory: the proportional share is preferred, and status stands in for it") {
  const struct {
    const char* text;
    uint64_t resident_kb, anonymous_kb;
  } rows[] = {{"Rss:    900 kB\nPss:    300 kB\nPss_Dirty: 7 kB\nPss_Anon:   100 kB\nSwapPss: 5 kB\n", 300, 100},
              {"Name:\tsh\nVmRSS:\t  5000000 kB\nRssAnon:\t 40 kB\n", 5000000, 40}};
  for (const auto& row : rows) {
    const auto memory = os::parse_process_memory(row.text);
    REQUIRE(memory);
    CHECK(memory->resident_bytes == row.resident_kb * 1024);
    CHECK(memory->anonymous_bytes == row.anonymous_kb * 1024);
  }
  CHECK_FALSE(os::parse_process_memory("Name:\tzombie\nState:\tZ\n"));
  CHECK_FALSE(os::parse_process_memory("Pss: many kB\n"));
}
