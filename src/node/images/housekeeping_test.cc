#include "node/images/housekeeping.h"

#include <doctest/doctest.h>

using skerry::agent::next_rotation;

TEST_CASE("housekeeping: rotated logs sort by age, also after the clock was set back") {
  CHECK(next_rotation("", "2026-01-02T030405") == "2026-01-02T030405");
  CHECK(next_rotation("2026-01-02T030405", "2026-01-02T030500") == "2026-01-02T030500");
  CHECK(next_rotation("2026-01-02T030409", "1970-01-01T000001") == "2026-01-02T030410");
  CHECK(next_rotation("2026-12-31T999999", "2026-01-01T000000") == "2026-12-32T000000");
}
