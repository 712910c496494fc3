#include "app/commands/containers.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::app;

namespace {

NodeContainer one(const std::string& ns, const std::string& pod, const std::string& name, const std::string& id,
                  uint32_t attempt, runtime::ContainerState state) {
  NodeContainer c;
  c.pod.config.pod_namespace = ns;
  c.pod.config.pod_name = pod;
  c.container.id = id;
  c.container.config.name = name;
  c.container.config.image_name = "nginx:1";
  c.container.config.attempt = attempt;
  c.container.state = state;
  return c;
}

const std::vector<NodeContainer> kNodeContainers = {
    one("default", "web", "prepare", "aaaa1111", 0, runtime::ContainerState::kExited),
    one("default", "web", "nginx", "bbbb1111", 0, runtime::ContainerState::kExited),
    one("default", "web", "nginx", "bbbb2222", 1, runtime::ContainerState::kRunning),
    one("default", "pair", "left", "cccc1111", 0, runtime::ContainerState::kRunning),
    one("default", "pair", "right", "dddd1111", 0, runtime::ContainerState::kRunning),
    one("shop", "db", "sql", "eeee1111", 0, runtime::ContainerState::kRunning),
    one("test", "db", "sql", "ffff1111", 0, runtime::ContainerState::kRunning),
};

}  // namespace

TEST_CASE("containers: a name means the newest container of one pod, or what there is is told") {
  struct Case {
    std::string name, ns, container, id, error;
  };
  for (const Case& c : std::vector<Case>{
           {"web", "", "", "bbbb2222", ""},  // the init container has ended
           {"web", "", "prepare", "aaaa1111", ""},
           {"default/web", "", "", "bbbb2222", ""},
           {"web", "shop", "", "", "no pod and no container \"web\" on this node (see skerry ps -a)"},
           {"pair", "", "", "", "pod default/pair has several containers. Choose one with -c: left, right"},
           {"pair", "", "right", "dddd1111", ""},
           {"pair", "", "middle", "", "pod default/pair has no container \"middle\". Choose one with -c: left, right"},
           {"db", "", "", "", "\"db\" matches several pods. Give one of these: shop/db, test/db"},
           {"db", "test", "", "ffff1111", ""},
           {"shop/db", "test", "", "eeee1111", ""},
           {"bbbb1", "", "", "bbbb1111", ""},  // by id also one that has ended
           {"bbb", "", "", "", "no pod and no container \"bbb\" on this node (see skerry ps -a)"},
       }) {
    CAPTURE(c.name + " " + c.ns + " " + c.container);
    auto found = choose_container(kNodeContainers, c.name, c.ns, c.container);
    CHECK((found ? found->container.id : "") == c.id);
    CHECK((found ? "" : found.error().message) == c.error);
  }
}

TEST_CASE("containers: skerry ps prints a table and JSON") {
  std::vector<NodeContainer> two = {kNodeContainers[1], kNodeContainers[5]};
  const WallTime now = WallTime{} + std::chrono::hours(24 * 365);
  two[0].container.exit_code = 137;
  two[0].container.created_at = now - std::chrono::seconds(90);
  two[1].container.created_at = now - std::chrono::hours(5);
  CHECK(ps_table(two, now) ==
        "NAMESPACE   POD   CONTAINER   IMAGE     STATE          AGE   RESTARTS   ID\n"
        "default     web   nginx       nginx:1   Exited (137)   90s   0          bbbb1111\n"
        "shop        db    sql         nginx:1   Running        5h    0          eeee1111\n");
  const Json json = ps_json(two);
  CHECK(json["containers"][0]["state"] == "exited");
  CHECK(json["containers"][0]["exitCode"] == 137);
  CHECK(json["containers"][0]["startedAt"].is_null());
  CHECK(json["containers"][1]["createdAt"] == "1970-12-31T19:00:00Z");
  CHECK(!json["containers"][1].contains("exitCode"));
}

TEST_CASE("containers: ages") {
  CHECK(parse_age("90")->count() == 90);
  CHECK(parse_age("1h30m")->count() == 5400);
  CHECK(!parse_age(""));
  CHECK(!parse_age("soon"));
}
