#include "lib/base/duration.h"

#include <doctest/doctest.h>

#include <cstdint>

using namespace skerry;

TEST_CASE("duration: what Go prints, it reads as the same") {
  const struct {
    int64_t nanoseconds;
    const char* text;
  } cases[] = {
      {0, "0s"},
      {1, "1ns"},
      {1'100, "1.1\u00b5s"},
      {2'200'000, "2.2ms"},
      {3'300'000'000, "3.3s"},
      {10'000'000'000, "10s"},
      {80'000'000'000, "1m20s"},
      {300'000'000'000, "5m0s"},
      {245'001'000'000, "4m5.001s"},
      {18'367'001'000'000, "5h6m7.001s"},
      {3'600'000'000'000, "1h0m0s"},
      {480'000'000'001, "8m0.000000001s"},
      {-90'000'000'000, "-1m30s"},
      {INT64_MAX, "2562047h47m16.854775807s"},
      {INT64_MIN, "-2562047h47m16.854775808s"},
  };
  for (auto& c : cases) {
    CAPTURE(c.text);
    CHECK(format_duration(std::chrono::nanoseconds(c.nanoseconds)) == c.text);
    const auto read = parse_exact_duration(c.text);
    REQUIRE(read);
    CHECK(read->count() == c.nanoseconds);
  }
}

TEST_CASE("duration: other forms that Go reads") {
  const struct {
    const char* text;
    int64_t nanoseconds;
  } cases[] = {
      {"0", 0},
      {"+5s", 5'000'000'000},
      {"-0", 0},
      {"5.s", 5'000'000'000},
      {".5s", 500'000'000},
      {"1h30m", 5'400'000'000'000},
      {"3m2h", 7'380'000'000'000},
      {"12us", 12'000},
      {"12\u03bcs", 12'000},
      {"0.3333333333333333333h", 1'200'000'000'000},
      {"0.100000000000000000000h", 360'000'000'000},
      {"9007199254740993ns", 9'007'199'254'740'993},  // no floating-point number
  };
  for (auto& c : cases) {
    CAPTURE(c.text);
    const auto read = parse_exact_duration(c.text);
    REQUIRE(read);
    CHECK(read->count() == c.nanoseconds);
  }
}

TEST_CASE("duration: what is none, in Go's words") {
  const struct {
    const char *text, *why;
  } cases[] = {
      {"", R"(time: invalid duration "")"},
      {"3", R"(time: missing unit in duration "3")"},
      {"-", R"(time: invalid duration "-")"},
      {"s", R"(time: invalid duration "s")"},
      {".s", R"(time: invalid duration ".s")"},
      {"1s ", R"(time: unknown unit "s " in duration "1s ")"},
      {"1x", R"(time: unknown unit "x" in duration "1x")"},
      {"1s2", R"(time: missing unit in duration "1s2")"},
      {"1 \u00fc\"", R"(time: unknown unit " \xc3\xbc\"" in duration "1 \xc3\xbc\"")"},
      {"3000000h", R"(time: invalid duration "3000000h")"},
      {"9223372036854775808ns", R"(time: invalid duration "9223372036854775808ns")"},
      {"99999999999999999999ns", R"(time: invalid duration "99999999999999999999ns")"},
      {"9223372036854775807ns9223372036854775807ns",
       R"(time: invalid duration "9223372036854775807ns9223372036854775807ns")"},
  };
  for (auto& c : cases) {
    CAPTURE(c.text);
    const auto read = parse_exact_duration(c.text);
    REQUIRE_FALSE(read);
    CHECK(read.error().message == c.why);
  }
}

TEST_CASE("duration: one of centuries is limited, so that a deadline stays in the future") {
  using std::chrono::hours;
  CHECK(parse_duration("999999h").value() == hours(999'999));
  CHECK(parse_duration("2562047h47m16.854775807s").value() == hours(1'000'000));
  CHECK(parse_duration("-2562047h").value() == hours(-1'000'000));
  CHECK(parse_duration("1x").error().message == R"(time: unknown unit "x" in duration "1x")");
  CHECK(limited_seconds(30) == std::chrono::seconds(30));
  CHECK(limited_seconds(INT64_MAX) == hours(1'000'000));
  CHECK(limited_seconds(INT64_MIN) == hours(-1'000'000));
}
