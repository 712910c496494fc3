#include "delivery/rollouts/settling.h"

#include <doctest/doctest.h>

namespace skerry::rollouts {

TEST_CASE("settling: a large cluster waits after each change of a Service, and a small one does not") {
  Settling settling;
  const MonoTime start;
  CHECK(settling.is_over("a/small", {{"web", "1"}}, 99, start));
  CHECK(settling.is_over("a/no-service", {}, 300, start));
  CHECK_FALSE(settling.is_over("a/web", {{"web", "1"}}, 300, start));
  CHECK_FALSE(settling.is_over("a/web", {{"web", "1"}}, 300, start + seconds(2)));
  CHECK(settling.is_over("a/web", {{"web", "1"}}, 300, start + seconds(3)));
  CHECK_FALSE(settling.is_over("a/web", {{"web", "2"}}, 300, start + seconds(9)));
  settling.forget("a/web");
  CHECK_FALSE(settling.is_over("a/web", {{"web", "2"}}, 300, start + seconds(20)));
}

}  // namespace skerry::rollouts
