#include "node/pods/container_config.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::agent;

TEST_CASE("mounts: volumes whose content is the node's are read-only whatever the mount says") {
  const Json pod = Json::parse(R"({"spec":{"volumes":[
    {"name":"e","emptyDir":{}},{"name":"h","hostPath":{"path":"/x"}},{"name":"c","configMap":{"name":"x"}},{"name":"s","secret":{"secretName":"x"}},
    {"name":"d","downwardAPI":{"items":[]}},{"name":"p","projected":{"sources":[]}}]}})");
  std::string read_only;
  for (const char* name : {"e", "h", "c", "s", "d", "p", "none"})
    if (is_read_only_volume(pod, name)) read_only += name;
  CHECK(read_only == "csdp");
}

TEST_CASE("seccomp: the runtime's profile unless the pod, the container or the node says otherwise") {
  using Type = runtime::Seccomp::Type;
  struct Row {
    const char *pod, *container;  // securityContext
    bool node_default;
    Type type;
  };
  const Row rows[] = {
      {"{}", "{}", true, Type::kRuntimeDefault},
      {"{}", "{}", false, Type::kUnconfined},
      {R"({"seccompProfile":{"type":"Unconfined"}})", "{}", true, Type::kUnconfined},
      {"{}", R"({"seccompProfile":{"type":"Unconfined"}})", true, Type::kUnconfined},
      {R"({"seccompProfile":{"type":"Unconfined"}})", R"({"seccompProfile":{"type":"RuntimeDefault"}})", false,
       Type::kRuntimeDefault},
      {"{}", R"({"privileged":true})", true, Type::kUnconfined},
      {R"({"seccompProfile":{"type":"RuntimeDefault"}})", R"({"privileged":true})", true, Type::kUnconfined},
      {R"({"seccompProfile":{"type":"Localhost","localhostProfile":"a.json"}})", "{}", true, Type::kLocalhost},
  };
  for (const Row& row : rows) {
    CAPTURE(row.pod);
    CAPTURE(row.container);
    const Json container = {{"name", "c"}, {"image", "i"}, {"securityContext", Json::parse(row.container)}};
    const Json pod = {{"metadata", {{"name", "p"}}},
                      {"spec", {{"securityContext", Json::parse(row.pod)}, {"containers", Json::array({container})}}}};
    auto made = make_container_config({.pod = pod,
                                       .container = container,
                                       .attempt = 0,
                                       .image = {},
                                       .environment = {},

                                       .seccomp_directory = "/s",
                                       .seccomp_default = row.node_default});
    REQUIRE(made);
    CHECK(made->seccomp.type == row.type);
    CHECK(made->seccomp.localhost_path == (row.type == Type::kLocalhost ? "/s/a.json" : ""));
  }
}

TEST_CASE("proc: nobody without a user namespace sees it unmasked") {
  const Json container = Json::parse(R"({"name":"c","image":"i","securityContext":{"procMount":"Unmasked"}})");
  const Json pod = {{"spec", {{"containers", Json::array({container})}}}};
  auto made = make_container_config({.pod = pod,
                                     .container = container,
                                     .attempt = 0,
                                     .image = {},
                                     .environment = {},

                                     .seccomp_directory = "",
                                     .seccomp_default = true});
  REQUIRE(made);
  CHECK_FALSE(made->unmask_proc);
}
