#include "control/controllers/slice_pace.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::controllers;

TEST_CASE("slice pace: a Service pauses after a write, the longer the more nodes there are") {
  SlicePace pace;
  const MonoTime start{};
  pace.count_node(4);
  CHECK(pace.note_write("a", start) == milliseconds(0));
  CHECK(pace.wait_for("a", start) == milliseconds(0));
  pace.count_node(996);
  CHECK(pace.note_write("a", start) == milliseconds(200));
  CHECK(pace.wait_for("a", start + milliseconds(50)) == milliseconds(150));
  CHECK(pace.wait_for("b", start) == milliseconds(0));
  CHECK(pace.wait_for("a", start + milliseconds(200)) == milliseconds(0));
  pace.count_node(100'000);
  CHECK(pace.note_write("a", start) == seconds(1));
}

TEST_CASE("slice pace: the pause grows while many Services change, except for a removal") {
  SlicePace pace;
  const MonoTime start{};
  pace.count_node(5000);
  for (int i = 0; i < 200; ++i) CHECK(pace.note_write(std::to_string(i), start) == seconds(std::min(1 + i / 10, 15)));
  pace.note_urgent("199");
  CHECK(pace.wait_for("199", start) == seconds(1));
  CHECK(pace.wait_for("198", start) == seconds(15));
  for (int i = 0; i < 200; ++i) CHECK(pace.wait_for(std::to_string(i), start + seconds(15)) == milliseconds(0));
  CHECK(pace.note_write("a", start + seconds(15)) == seconds(1));
}
