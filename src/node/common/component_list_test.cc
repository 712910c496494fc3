#include "node/common/component_list.h"

#include <doctest/doctest.h>

#include <string>
#include <utility>

namespace skerry::agent {
namespace {

// Appends "+name" to the trace when it starts, "-name" when it stops and "~name" when it is destroyed.
struct TracedComponent {
  ~TracedComponent() { trace += "~" + name; }
  Status start() {
    if (name == failing) return internal_error(name + " failed");
    trace += "+" + name;
    return {};
  }
  void stop() { trace += "-" + name; }

  std::string& trace;
  std::string name, failing;
};

struct TracedNode {
  explicit TracedNode(std::string& trace, const std::string& failing = "")
      : a{trace, "a", failing}, b{trace, "b", failing}, c{trace, "c", failing} {
    list.add("a", a);
    list.add_start("step", [&trace] { trace += "+step"; });
    list.add("b", b);
    list.add_stop("pool", [&trace] { trace += "-pool"; });
    list.add("c", c);
  }
  TracedComponent a, b, c;
  ComponentList list;
};

TEST_CASE("component list: all components stop, in reverse order, before any is destroyed") {
  std::string trace;
  {
    TracedNode node(trace);
    REQUIRE(node.list.start());
    CHECK(std::exchange(trace, "") == "+a+step+b+c");
  }
  CHECK(trace == "-c-pool-b-a~c~b~a");
}

TEST_CASE("component list: a failed start stops what is running, once") {
  const std::pair<std::string, std::string> cases[] = {
      {"a", "-pool"}, {"b", "+a+step-pool-a"}, {"c", "+a+step+b-pool-b-a"}};
  for (const auto& one : cases) {
    std::string trace;
    {
      TracedNode node(trace, one.first);
      const Status started = node.list.start();
      REQUIRE_FALSE(started);
      CHECK(started.error().message == internal_error(one.first + " failed").message);
      CHECK(std::exchange(trace, "") == one.second);
    }
    CHECK(trace == "~c~b~a");
  }
}

TEST_CASE("component list: without a start, only components that work on demand are stopped") {
  std::string trace;
  { const TracedNode node(trace); }
  CHECK(trace == "-pool~c~b~a");
}

}  // namespace
}  // namespace skerry::agent
