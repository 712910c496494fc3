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
