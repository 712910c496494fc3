#include "node/pods/sysctls.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::agent;

TEST_CASE("sysctls: a pod may ask for safe ones, for others only where they are allowed and its own") {
  struct Row {
    const char* spec;  // beside the name
    const char* name;
    std::vector<std::string> allowed;
    const char* why;  // "": it may
  };
  const Row rows[] = {
      {"{}", "net.ipv4.tcp_syncookies", {}, ""},
      {"{}", "net/ipv4/tcp_syncookies", {}, ""},
      {"{}", "kernel.shm_rmid_forced", {}, ""},
      {"{}", "kernel.shmmax", {}, "\"kernel.shmmax\" not allowlisted"},
      {"{}", "kernel.shmmax", {"kernel.shm*"}, ""},
      {"{}", "kernel/shmmax", {"kernel.shm*"}, ""},
      {"{}", "net.core.somaxconn", {"net.*"}, ""},
      {"{}", "net.core.somaxconn", {"net.core.somaxconn2", "net.ipv4.*"}, "\"net.core.somaxconn\" not allowlisted"},
      {R"({"hostNetwork":true})",
       "net.ipv4.tcp_syncookies",
       {"net.*"},
       "\"net.ipv4.tcp_syncookies\" not allowed with host Net enabled"},
      {R"({"hostNetwork":true})", "kernel.shm_rmid_forced", {}, ""},
      {R"({"hostIPC":true})",
       "kernel.shm_rmid_forced",
       {},
       "\"kernel.shm_rmid_forced\" not allowed with host IPC enabled"},
      {"{}", "vm.swappiness", {}, "\"vm.swappiness\" not allowlisted"},
      // The machine's own, whatever somebody allows.
      {"{}", "vm.swappiness", {"*", "vm.*", "vm.swappiness"}, "\"vm.swappiness\" not allowlisted"},
      {"{}", "kernel/core_pattern", {"kernel.*"}, "\"kernel.core_pattern\" not allowlisted"},
  };
  for (const Row& row : rows) {
    CAPTURE(row.name);
    Json pod = {{"spec", Json::parse(row.spec)}};
    pod["spec"]["securityContext"]["sysctls"] = Json::array({{{"name", row.name}, {"value", "1"}}});
    auto refused = refuse_sysctls(pod, row.allowed);
    const std::string why = row.why;
    REQUIRE(refused.has_value() == !why.empty());
    if (!refused) continue;
    CHECK(refused->reason == "SysctlForbidden");
    CHECK(refused->message == "Pod was rejected: forbidden sysctl: " + why);
  }
  CHECK_FALSE(refuse_sysctls(Json::parse(R"({"spec":{}})"), {}));
}

TEST_CASE("sysctls: what is allowed must be namespaced") {
  for (const char* good : {"net.*", "net/ipv4/ip_forward", "kernel.msg*", "kernel.shm*", "kernel.sem", "fs.mqueue.*"})
    CHECK(check_unsafe_sysctls({good}));
  for (const char* bad : {"*", "vm.swappiness", "kernel.*", "kernel.core_pattern", "", "kernel.s*"})
    CHECK_FALSE(check_unsafe_sysctls({bad}));
}
