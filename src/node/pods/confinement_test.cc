#include "node/pods/confinement.h"

#include <doctest/doctest.h>

#include "lib/json/yaml.h"

namespace skerry::agent {

TEST_CASE("AppArmor: the container's word goes before the pod's, and a node without it refuses who asks") {
  const struct {
    std::string of_pod, of_container, want;
  } rows[] = {
      {"{}", "{}", ""},
      {"{}", "{privileged: true}", ""},
      {"{appArmorProfile: {type: RuntimeDefault}}", "{}", "skerry-default"},
      {"{appArmorProfile: {type: RuntimeDefault}}", "{privileged: true}", ""},
      {"{appArmorProfile: {type: RuntimeDefault}}", "{appArmorProfile: {type: Unconfined}}", ""},
      {"{}", "{appArmorProfile: {type: Localhost, localhostProfile: mine}}", "mine"},
  };
  runtime::Abilities armored;
  armored.apparmor = true;
  for (auto& row : rows) {
    const Json pod = *json::parse_yaml("spec: {securityContext: " + row.of_pod +
                                       ", containers: [{securityContext: " + row.of_container + "}]}");
    CHECK(apparmor_profile(pod, pod["spec"]["containers"][0]) == row.want);
    CHECK(refuse_apparmor(pod, {}).has_value() == !row.want.empty());
    CHECK_FALSE(refuse_apparmor(pod, armored));
    const Json node = *json::parse_yaml("metadata: {annotations: {skerry.io/apparmor-default: 'true'}}");
    CHECK(gets_default_apparmor(pod, pod["spec"]["containers"][0], node) == (&row == rows));
    CHECK_FALSE(gets_default_apparmor(pod, pod["spec"]["containers"][0], Json()));
  }
}

}  // namespace skerry::agent
