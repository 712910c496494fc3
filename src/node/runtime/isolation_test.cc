#include <doctest/doctest.h>

#include "node/runtime/handlers.h"
#include "node/runtime/security_modules.h"
#include "node/runtime/user_namespace.h"

namespace skerry::runtime {

TEST_CASE("handlers: a setting is a name and a whole path, and goes before what is found") {
  for (std::string bad : {"runc", "/bin/runc", "=/bin/runc", "a=runc", "A b=/bin/runc"})
    CHECK_MESSAGE(!parse_handlers({bad}), bad);
  const Handlers all = with_found_handlers(parse_handlers({"runc=", "crun=/opt/crun"}).value());
  CHECK(all.at("runc").empty());
  CHECK(all.at("crun") == "/opt/crun");
  CHECK(all.at("").empty());
}

TEST_CASE("user namespaces: a pod keeps its range, and gets none that another has") {
  UserRanges ranges{{"old", kFirstPodId + kIdsOfPod}};
  CHECK(*take_user_range(ranges, "a") == kFirstPodId);
  CHECK(*take_user_range(ranges, "b") == kFirstPodId + 2 * kIdsOfPod);
  CHECK(*take_user_range(ranges, "old") == kFirstPodId + kIdsOfPod);
  for (uint32_t i = 3; i < kPodRanges; ++i) ranges[std::to_string(i)] = kFirstPodId + i * kIdsOfPod;
  CHECK_FALSE(take_user_range(ranges, "c"));
}

TEST_CASE("SELinux: labels are filled up, and smuggle no options into a mount") {
  const SeLinuxLabels labels = selinux_labels({"", "", "", "s0:c1,c2"}, "u").value();
  CHECK(labels.process == "system_u:system_r:container_t:s0:c1,c2");
  CHECK(labels.files == "system_u:object_r:container_file_t:s0:c1,c2");
  CHECK(selinux_labels({"", "", "my_t", ""}, "u")->files != selinux_labels({"", "", "my_t", ""}, "v")->files);
  CHECK_FALSE(selinux_labels({"", "", "", "s0\",upperdir=/etc"}, "u"));
  CHECK_FALSE(selinux_labels({"a:b", "", "", ""}, "u"));
}

}  // namespace skerry::runtime
