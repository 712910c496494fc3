#include "node/kubelet/stats/meter.h"

#include <doctest/doctest.h>

#include "lib/base/exposition.h"
#include "node/kubelet/stats/exposition.h"

using namespace skerry;
using namespace skerry::agent;

TEST_CASE("rates: over about ten seconds, never from a value that is stale or of a counter's earlier life") {
  const struct {
    int at_ms;
    double value, rate;  // -1: none
  } steps[] = {{0, 0, -1},       {100, 10, -1},    {1000, 100, 100},   {5000, 500, 100}, {10'000, 500, 50},
               {15'000, 500, 0}, {75'000, 620, 2}, {200'000, 700, -1}, {201'000, 3, -1}, {202'000, 5, 2}};
  Rates rates;
  for (auto step : steps) {
    CAPTURE(step.at_ms);
    CHECK(rates.note("c", step.value, MonoTime(milliseconds(step.at_ms))).value_or(Rate{-1}).per_second == step.rate);
  }
}

TEST_CASE("exposition: series are summed by name and labels, and what is broken is passed over") {
  const struct {
    const char *text, *name, *selector;
    double sum;  // -1: none
    bool counter = false;
  } cases[] = {{"q 3\nq_max 9\n# q 5", "q", "", 3},
               {"q{z=\"1\",a=\"x\"} 1 1700\r\nq{a=\"y\"} 2\nq { a = \"x\", } 4e1", "q", "a=x", 41},
               {R"(q{a="} 7 \" ,"} 2)", "q", "", 2},
               {"q NaN\nq +Inf\nq{a=\"x 1\nq{ 1\nq\nq 1x\nq{a=\"\\", "q", "", -1},
               {"q 1e308\nq 1e308", "q", "", -1},
               {"q_total 1", "q_total", "", 1, true},
               {"# TYPE q_total gauge\nq_total 1", "q_total", "", 1},
               {"# TYPE q counter\nq 1", "q", "", 1, true},
               {"q_count 1", "q_count", "", 1},
               {"# TYPE q histogram\nq_count 1", "q_count", "", 1, true}};
  for (auto c : cases) {
    CAPTURE(std::string(c.text));
    const auto sum = sum_series(c.text, c.name, *api::LabelSelector::parse(c.selector)).value_or(SeriesSum{-1});
    CHECK(sum.value == c.sum);
    CHECK(sum.counter == c.counter);
  }
}

TEST_CASE("exposition: a label cannot end its line") {
  Exposition out;
  out.add("a_total", {{"image", "x\"\\\ny"}, {"pod", "p"}}, 1);
  CHECK(out.text() ==
        "# TYPE a_total counter\n"
        R"(a_total{image="x\"\\\ny",pod="p"} 1)"
        "\n");
}

TEST_CASE("published metrics: annotations lead nowhere but to the pod") {
  const auto url = [](const char* port, const char* path, bool host = false) {
    const Json pod = {{"metadata", {{"annotations", {{"prometheus.io/port", port}, {"prometheus.io/path", path}}}}},
                      {"spec", {{"hostNetwork", host}}}};
    return published_at(pod, "10.42.0.2").value_or("refused");
  };
  CHECK(url("80", "/m?a=b") == "http://10.42.0.2:80/m?a=b");
  CHECK(url("80", "/m", true) == "refused");
  for (auto path : {"@127.0.0.1/", "/a b", "/a\r\nHost: x", ""}) CHECK(url("80", path) == "refused");
  for (auto port : {"0", "65536", "80@127.0.0.1", ""}) CHECK(url(port, "/") == "refused");
}
