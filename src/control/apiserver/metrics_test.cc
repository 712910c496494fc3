#include "control/apiserver/metrics.h"

#include <doctest/doctest.h>

#include "control/registry/test_support.h"

namespace skerry::apiserver {
namespace {

TEST_CASE("request metrics: a series expires unless it has a request every week") {
  registry::test::ManualClock clock;
  Metrics metrics(clock);
  const auto request = [&](std::string_view resource) { metrics.count({.resource = resource}, 200, RequestTime()); };
  const auto has = [&](std::string_view text) {
    Exposition out;
    metrics.write(out);
    return out.text().find(text) != std::string::npos;
  };
  request("once");
  for (int day = 1; day <= 35; ++day) {
    clock.advance(std::chrono::days(1));
    request(day % 7 == 0 ? "weekly" : "daily");
    CHECK(has("\"once\"") == (day < 16));
  }
  CHECK(has(R"(resource="weekly",scope="",subresource="",verb="",version=""} 5)"));
}

}  // namespace
}  // namespace skerry::apiserver
