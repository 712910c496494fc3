#include "lib/base/backoff.h"

#include <doctest/doctest.h>

#include <vector>

using namespace skerry;

TEST_CASE("backoffs: each doubles up to the longest, begins anew after a quiet time") {
  Backoffs b(seconds(10), seconds(300));
  MonoTime now{};
  CHECK(b.left("x", now).count() == 0);
  std::vector<int64_t> got;
  for (int i = 0; i < 7; ++i) {
    b.next("x", now);
    got.push_back(b.left("x", now).count() / 1000);
    now += seconds(60);
  }
  CHECK(got == std::vector<int64_t>{10, 20, 40, 80, 160, 300, 300});
  CHECK(b.left("x", now) == seconds(240));
  CHECK(b.left("x", now + seconds(240)).count() == 0);
  CHECK(b.left("y", now).count() == 0);
  b.next("x", now + seconds(700));
  CHECK(b.left("x", now + seconds(700)) == seconds(10));
  b.reset("x");
  CHECK(b.left("x", now + seconds(700)).count() == 0);
}

TEST_CASE("backoffs: what ran well for long is tried again at once; the pause itself is no quiet time") {
  Backoffs b(seconds(10), seconds(300));
  MonoTime began{};
  for (int i = 0; i < 6; ++i) b.next("x", began);
  CHECK(b.delay("x", began + seconds(600)) == seconds(300));
  CHECK(b.delay("x", began + seconds(601)).count() == 0);
  CHECK(b.delay("y", began).count() == 0);
  const MonoTime failed = began + seconds(590);
  began = failed + seconds(300);
  b.next("x", began, failed);
  CHECK(b.delay("x", began) == seconds(300));
  b.next("x", began + seconds(700), began + seconds(650));
  CHECK(b.delay("x", began + seconds(700)) == seconds(10));
}

TEST_CASE("backoff: doubles for each failure in a row, however many") {
  Backoff b(milliseconds(5), seconds(1000));
  CHECK(b.delay() == milliseconds(0));
  CHECK(b.next() == milliseconds(5));
  CHECK(b.next() == milliseconds(10));
  CHECK(b.delay() == milliseconds(10));
  for (int i = 0; i < 100; ++i) b.next();
  CHECK(b.delay() == seconds(1000));
  CHECK(b.failures() == 102);
  b.reset();
  CHECK(b.next() == milliseconds(5));
}
