#include "control/scheduler/preemption.h"

#include <doctest/doctest.h>

#include "control/scheduler/test_objects.h"

using namespace skerry;
using namespace skerry::scheduler;
using namespace skerry::scheduler::test;

TEST_CASE("preemption: who leaves which of two nodes with four processors") {
  struct Resident {
    size_t node;
    std::string name;  // its first letter is its label; a budget lets one of "g" go, and none of "h"
    int cpus, priority, started_s = 0;
  };
  const std::string of_x = "topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: x}}";
  const struct {
    std::string what;
    std::vector<Resident> there;
    std::string pod, want;
  } rows[] = {
      {"no more than needed", {{0, "p", 1, 1}, {0, "q", 1, 2}, {0, "r", 2, 3}, {1, "s", 4, 9}}, asking(1, 9), "a: p"},
      {"a small one stays if it does not help", {{0, "p", 1, 1}, {0, "q", 3, 2}, {1, "s", 4, 9}}, asking(3, 9), "a: q"},
      {"two lesser rather than one greater", {{0, "p", 4, 5}, {1, "q", 2, 4}, {1, "r", 2, 3}}, asking(4, 9), "b: q r"},
      {"the fewest, also below zero", {{0, "p", 2, -5}, {0, "q", 2, -5}, {1, "r", 4, -5}}, asking(4), "b: r"},
      {"the youngest", {{0, "p", 4, 1, 20}, {1, "q", 2, 1, 30}, {1, "r", 2, 1, 10}}, asking(2, 9), "b: q"},
      {"a budget counts before priority", {{0, "h", 2, 1}, {0, "q", 2, 5}, {1, "h2", 4, 1}}, asking(2, 9), "a: q"},
      {"a budget allows one", {{0, "g", 4, 1}, {1, "q", 4, 5}}, asking(4, 9), "a: g"},
      {"but not two", {{0, "g", 2, 1}, {0, "g2", 2, 1}, {1, "q", 4, 5}}, asking(4, 9), "b: q"},
      {"it is broken if nothing else helps", {{0, "h", 4, 1}, {1, "q", 4, 9}}, asking(4, 9), "a: h"},
      {"for anti-affinity",
       {{0, "x", 0, 5}, {1, "x2", 0, 2}, {1, "q", 0, 1}},
       asking(1, 9,
              ", affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{" + of_x + "}]}}"),
       "b: x2"},
      {"for spread",
       {{0, "x", 0, 1}, {0, "x2", 0, 2}, {1, "q", 4, 9}},
       asking(1, 9, ", topologySpreadConstraints: [{maxSkew: 1, whenUnsatisfiable: DoNotSchedule, " + of_x + "}]"),
       "a: x"},
      {"never an equal",
       {{0, "p", 4, 9}, {1, "q", 3, 9}, {1, "r", 1, 1}},
       asking(2, 9),
       "0/2 nodes are available: 1 Insufficient cpu, 1 No preemption victims found for incoming pod."},
      {"too large for any",
       {{0, "p", 4, 1}},
       asking(5, 9),
       "0/2 nodes are available: 2 Preemption is not helpful for scheduling."},
  };
  Budgets budgets;
  budgets["default/g"] = {"default", *api::LabelSelector::parse("app=g"), 1, {}};
  budgets["default/h"] = {"default", *api::LabelSelector::parse("app=h"), 0, {}};
  budgets["other/all"] = {"other", {}, 0, {}};
  for (auto& row : rows) {
    CAPTURE(row.what);
    World w;
    w.node("a");
    w.node("b");
    for (const Resident& one : row.there) {
      auto pod = std::make_shared<PodView>(
          *make_pod(one.name, asking(one.cpus, one.priority), "{labels: {app: \"" + one.name.substr(0, 1) + "\"}}"));
      pod->started = WallTime() + seconds(one.started_s);
      w.place(one.node, pod);
    }
    const PodPtr pod = make_pod("new", row.pod);
    Sieve sieve({*pod, w.books, w.profile});
    const Preemption plan = plan_preemption(sieve, w.decide(pod).crowded, budgets);
    std::string got = plan.node.empty() ? plan.message : plan.node + ":";
    for (const PodPtr& victim : plan.victims) got += " " + victim->name();
    CHECK(got == row.want);
  }
}
