#include "node/runtime/sysctl.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::runtime;

TEST_CASE("sysctl: only files of the pod's own namespaces are reached, however the name is written") {
  struct Row {
    const char* name;
    bool host_network, host_ipc;
    const char* file;  // "": refused
  };
  const Row rows[] = {
      {"net.ipv4.ip_forward", false, false, "net/ipv4/ip_forward"},
      {"net/ipv4/ip_forward", false, true, "net/ipv4/ip_forward"},
      {"net.ipv4.conf.eth0/1.rp_filter", false, false, "net/ipv4/conf/eth0.1/rp_filter"},
      {"net/ipv4/conf/eth0.1/rp_filter", false, false, "net/ipv4/conf/eth0.1/rp_filter"},
      {"net.ipv4.ip_forward", true, false, ""},
      {"net/ipv4/ip_forward", true, false, ""},
      {"kernel.shm_rmid_forced", true, false, "kernel/shm_rmid_forced"},
      {"fs.mqueue.msg_max", false, false, "fs/mqueue/msg_max"},
      {"kernel.sem", false, true, ""},
      {"fs/mqueue/msg_max", false, true, ""},
      // The machine's.
      {"vm.swappiness", false, false, ""},
      {"vm/swappiness", false, false, ""},
      {"kernel.core_pattern", false, false, ""},
      {"kernel/core_pattern", false, false, ""},
      {"kernel.shm", false, false, ""},
      {"kernel.sem.x", false, false, ""},
      {"kernel.msg_something_new", false, false, ""},
      {"net", false, false, ""},
      {"", false, false, ""},
      // Ways out of the directory: "//" between dots is "..".
      {"net.//.kernel.core_pattern", false, false, ""},
      {"net/../kernel/core_pattern", false, false, ""},
      {"net/./core/somaxconn", false, false, ""},
      {"net..core.somaxconn", false, false, ""},
      {"net.core.", false, false, ""},
      {"net./.core", false, false, ""},
      {"net.core.somaxconn=1", false, false, ""},
  };
  for (const Row& row : rows) {
    CAPTURE(row.name);
    auto file = sysctl_file(row.name, row.host_network, row.host_ipc);
    CHECK(file.value_or("") == row.file);
  }
}
