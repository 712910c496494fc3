#include "control/scheduler/planner.h"

#include <doctest/doctest.h>

#include "control/scheduler/test_objects.h"

using namespace skerry;
using namespace skerry::scheduler;
using namespace skerry::scheduler::test;

namespace {

// Every pod needs one.
struct Tickets final : Extension {
  struct Ticket final : Needs {
    explicit Ticket(int& count) : out(count) {}
    std::vector<std::string> check(const NodeInfo&) override { return {}; }
    Status reserve(const NodeInfo&) override {
      ++out;
      return {};
    }
    void unreserve() override { --out; }
    Result<bool> before_binding() override { return true; }
    int& out;
  };
  std::string_view name() const override { return "Tickets"; }
  Result<std::unique_ptr<Needs>> prepare(const PodView&, const api::ParsedObject&, const Snapshot&) override {
    if (sold_out) return internal_error("sold out");
    return std::make_unique<Ticket>(out);
  }
  int out = 0;
  bool sold_out = false;
};

// A planner with the node "a" of four processors.
struct Planning final : Clock {
  Planning() { planner.set_node("a", make_node("a")); }
  WallTime now() const override { return {}; }
  MonoTime mono() const override { return time; }

  std::vector<std::unique_ptr<Extension>> extensions() {
    std::vector<std::unique_ptr<Extension>> all;
    tickets = static_cast<Tickets*>(all.emplace_back(std::make_unique<Tickets>()).get());
    return all;
  }
  void put(const Json& pod) {
    const auto object = api::Object::from_json(pod);
    planner.set_pod(object->key(), object, parse_pod(*object));
  }
  void put(const std::string& name, const std::string& spec, const std::string& metadata = "{}") {
    put(pod_json(name, spec, metadata));
  }
  void remove(const std::string& name) { planner.set_pod("default/" + name, nullptr, nullptr); }
  Task task(const std::string& name) {
    while (planner.has_queued()) planner.decide_next();
    return planner.begin_task("default/" + name).value();
  }
  // Its node, or "(nominated node)", or why it has none.
  std::string fate(const std::string& name) {
    const Task now = task(name);
    planner.end_task(now, {});
    return now.nominated.empty() ? now.verdict->node + now.verdict->message : "(" + now.nominated + ")";
  }
  bool is_to_leave(const std::string& name) { return planner.eviction_of("default/" + name).has_value(); }

  MonoTime time;
  SeededRandom random{1};
  Tickets* tickets = nullptr;
  Planner planner{{Profile()}, extensions(), *this, random};
};

std::string in_gang(const std::string& name, int size) {
  return json::dump({{"labels", {{kGangLabel, name}, {kGangSizeLabel, std::to_string(size)}}}});
}

}  // namespace

TEST_CASE("planner: the more important pod is first, and who does not fit waits for room") {
  Planning p;
  p.put("early", asking(4, 1));
  p.put("late", asking(4, 2, ", preemptionPolicy: Never"));
  CHECK(p.fate("late") == "a");
  CHECK(p.fate("early").starts_with("0/1 nodes are available: 1 Insufficient cpu. preemption: 0/1"));
  p.planner.set_node("a", make_node("a"));
  CHECK(!p.planner.has_queued());
  p.remove("late");
  CHECK(p.fate("early") == "a");
}

TEST_CASE("planner: room that is being made is kept from equals, but not from betters") {
  Planning p;
  p.put("low", asking(3, 1, ", nodeName: a"));
  p.put("high", asking(4, 5));
  CHECK(p.fate("high") == "(a)");
  CHECK(p.is_to_leave("low"));
  p.put("small", asking(1, 5));
  CHECK(p.fate("small").starts_with("0/1"));
  SUBCASE("the victim leaves") {
    p.remove("low");
    CHECK(p.fate("high") == "a");
  }
  SUBCASE("no second victim meanwhile") {
    p.put("lower", asking(4, 0, ", nodeName: b"));
    p.remove("small");
    p.planner.set_node("b", make_node("b"));
    CHECK(p.fate("high") == "(a)");
    CHECK(!p.is_to_leave("lower"));
  }
  SUBCASE("nobody leaves for a pod that has gone") {
    p.remove("high");
    CHECK(!p.is_to_leave("low"));
    CHECK(p.fate("small") == "a");
  }
  SUBCASE("outbid") {
    p.put("higher", asking(4, 6));
    CHECK(p.fate("higher") == "(a)");
    CHECK(p.fate("high").starts_with("0/1"));
  }
}

TEST_CASE("planner: a gang gets all its places or holds none") {
  Planning p;
  p.put("g1", asking(3), in_gang("g", 2));
  CHECK(p.fate("g1") == "pod group \"g\" waits until it has 2 pods.");
  p.put("g2", asking(3), in_gang("g", 2));
  CHECK(
      p.fate("g1") ==
      "pod group \"g\" needs 2 pods at once, and there is capacity for 1. g2: 0/1 nodes are available: 1 Insufficient "
      "cpu.");
  CHECK(p.tickets->out == 0);
  p.planner.set_node("b", make_node("b"));
  const Task first = p.task("g1"), second = p.task("g2");
  CHECK(!p.planner.may_bind(first));
  CHECK(p.planner.may_bind(second));
  CHECK(p.planner.may_bind(first));
}

TEST_CASE("planner: a pod that has succeeded counts for the gang of its own controller alone") {
  for (const std::string owner : {"job", "next-job"}) {
    Planning p;
    Json done = pod_json("done", "{nodeName: a}", in_gang("g", 2)), next = pod_json("next", "{}", in_gang("g", 2));
    done["status"]["phase"] = "Succeeded";
    done["metadata"]["ownerReferences"] = {{{"uid", "job"}, {"controller", true}}};
    next["metadata"]["ownerReferences"] = {{{"uid", owner}, {"controller", true}}};
    p.put(done);
    p.put(next);
    CHECK((p.fate("next") == "a") == (owner == "job"));
  }
}

TEST_CASE("planner: what is reserved is given back, unless the pod is bound there") {
  Planning p;
  p.tickets->sold_out = true;
  p.put("p", asking(4));
  CHECK(p.fate("p").starts_with("0/1 nodes are available: sold out. preemption: "));
  p.tickets->sold_out = false;
  p.planner.wake(*p.tickets);
  const Task task = p.task("p");
  int kept = 0;
  SUBCASE("bound") {
    p.put("p", asking(4, 0, ", nodeName: a"));
    p.planner.end_task(task, {});
    kept = 1;
  }
  SUBCASE("deleted while its task is at work") {
    p.remove("p");
    CHECK(p.tickets->out == 1);
    CHECK(!p.planner.may_bind(task));
    p.planner.end_task(task, {});
  }
  SUBCASE("refused") {
    p.planner.end_task(task, internal_error("no"));
    CHECK(p.fate("p") == "no");
  }
  SUBCASE("never ready") {
    p.time += p.planner.end_task(task, {});
    CHECK(p.fate("p").starts_with("timed out"));
  }
  CHECK(p.tickets->out == kept);
}

TEST_CASE("planner: whatever happens, no node is overbooked, and no pod waits that could have room") {
  const std::vector<std::string> nodes = {"a", "b", "c"};
  for (uint64_t seed = 0; seed < 20; ++seed) {
    CAPTURE(seed);
    SeededRandom chance(seed);
    const auto below = [&](int n) { return static_cast<int>(chance.below(n)); };
    struct Model {
      int cpus, priority;
      std::string node;
    };
    std::map<std::string, Model> pods;
    std::set<std::string> due, leaving;
    Planning p;
    for (auto& node : nodes) p.planner.set_node(node, make_node(node));
    const auto used = [&](const std::string& node, int from_priority) {
      int sum = 0;
      for (auto& [name, pod] : pods) sum += pod.node == node && pod.priority >= from_priority ? pod.cpus : 0;
      return sum;
    };
    const auto write = [&](const std::string& key) {
      const std::string name = api::split_key(key).second;
      if (const auto eviction = p.planner.eviction_of(key)) {
        CHECK(eviction->victim->shape->priority < eviction->preemptor->shape->priority);
        p.planner.evicted(*eviction->victim);
        leaving.insert(name);
      } else if (const auto task = p.planner.begin_task(key)) {
        const std::string node = task->verdict->node;
        const bool fails = below(5) == 0;
        if (!node.empty() && !fails) {
          pods.at(name).node = node;
          p.put(name, asking(pods[name].cpus, pods[name].priority, ", nodeName: " + node));
          CHECK(used(node, 0) <= 4);
        }
        const milliseconds again = p.planner.end_task(*task, fails ? Status(internal_error("lost")) : Status());
        if (again > seconds(0) && again <= seconds(10)) due.insert(key);
      }
    };
    const auto any_of = [&](std::set<std::string>& set) {
      return set.extract(std::next(set.begin(), below(static_cast<int>(set.size())))).value();
    };
    for (int step = 0; step < 300 || p.planner.has_queued() || !due.empty() || !leaving.empty(); ++step) {
      REQUIRE(step < 10000);
      p.time += milliseconds(20);
      const int what = below(10);
      if (what == 0 && step < 300) {
        const std::string name = "p" + std::to_string(below(15));
        const auto [it, fresh] = pods.emplace(name, Model{1 + below(3), below(4), ""});
        if (fresh) p.put(name, asking(it->second.cpus, it->second.priority));
        else leaving.insert(name);
      } else if (what == 1 && !leaving.empty()) {
        const std::string name = any_of(leaving);
        pods.erase(name);
        p.remove(name);
      } else if (what < 6) {
        p.planner.decide_next();
      } else if (!due.empty()) {
        write(any_of(due));
      }
      for (auto& key : p.planner.take_due()) due.insert(key);
    }
    for (auto& entry : pods)
      for (auto& node : nodes)
        if (const Model& pod = entry.second; pod.node.empty()) CHECK(used(node, pod.priority) + pod.cpus > 4);
  }
}
