#include "lib/base/metric_set.h"

#include <doctest/doctest.h>

#include "lib/base/health_checks.h"

using namespace skerry;

namespace {

std::string scrape(const MetricSet& set) {
  Exposition out;
  set.write(out);
  return out.text();
}

}  // namespace

TEST_CASE("metric set: buckets are cumulative and include their upper bound") {
  static constexpr double kBounds[] = {0.5, 1, 31104000};
  static constexpr MetricSpec kLatency{"latency", "Help.", "verb", kBounds};
  MetricSet set;
  for (double value : {0.5, 0.75, 4e7}) set.observe(kLatency, {"GET"}, value);
  CHECK(scrape(set) == R"(# HELP latency Help.
# TYPE latency histogram
latency_bucket{verb="GET",le="0.5"} 1
latency_bucket{verb="GET",le="1"} 2
latency_bucket{verb="GET",le="31104000"} 2
latency_bucket{verb="GET",le="+Inf"} 3
latency_sum{verb="GET"} 40000001.25
latency_count{verb="GET"} 3
)");
}

TEST_CASE("metric set: events beyond the limit of series are counted together") {
  static constexpr MetricSpec kEvents{"events", "Help.", "a,b", {}, 2};
  MetricSet set;
  set.initialize(kEvents, {"", "x"});
  for (const char* value : {"1", "2", "3", "1", "4"}) set.count(kEvents, {value, ""});
  set.initialize(kEvents, {"1", ""});
  CHECK(scrape(set) == R"(# HELP events Help.
# TYPE events counter
events{a="",b="x"} 0
events{a="1",b=""} 2
events{a="other",b="other"} 3
)");
}

TEST_CASE("health checks: an alias has the result of its check") {
  static constexpr HealthChecks::Alias kAliases[] = {{"etcd", "store"}, {"hook/x", "store", true}};
  HealthChecks checks(kAliases);
  checks.add({"store", []() -> Status { return internal_error("down"); }});
  CHECK(checks.serve({"readyz"}).body ==
        "[+]ping ok\n[-]store failed: down\n[-]etcd failed: down\n[-]hook/x failed: down\nreadyz check failed\n");
  CHECK(checks.serve({"readyz", "etcd"}).code == 500);
  CHECK(checks.serve({"readyz", "ping"}).body == "ok");
  CHECK(checks.serve({"readyz", "unknown"}).code == 404);
  CHECK(checks.serve({"readyz", "", {"etcd"}}).code == 200);
  CHECK(checks.serve({"readyz", "", {"hook/x"}}).code == 500);
  CHECK(checks.serve({"livez", "", {}, true}).body == "[+]ping ok\n[+]hook/x ok\nlivez check passed\n");

  constexpr std::string_view kEndpoints[] = {"livez", "readyz"};
  Exposition out;
  checks.write(out, kEndpoints);
  const std::string text = out.text();
  CHECK(text.find("kubernetes_healthcheck{name=\"store\",type=\"readyz\"} 0\n") != std::string::npos);
  CHECK(text.find("{name=\"store\",status=\"error\",type=\"readyz\"} 3\n") != std::string::npos);
  CHECK(text.find("{name=\"store\",type=\"livez\"}") == std::string::npos);
}
