#include <doctest/doctest.h>

#include "delivery/gitops/expansion/fetch_request.h"
#include "delivery/gitops/expansion/site_values.h"
#include "delivery/gitops/sources/hub_link.h"
#include "lib/base/strings.h"

namespace skerry::gitops::expansion_test {

TEST_CASE("expansion: a repository is the same by any protocol") {
  const std::string own = "https://git.example.com/ops/fleet.git";
  for (const char* url : {"git@git.example.com:ops/fleet", "ssh://git@git.example.com:2222/Ops/fleet.git",
                          "https://user@git.example.com/ops/fleet/"})
    CHECK_MESSAGE(is_same_git_repository(own, url), url);
  for (const char* url : {"https://git.example.com:8443/ops/fleet.git", "https://git.example.com/ops/fleet2",
                          "https://git.example.com@other.example/ops/fleet", ""})
    CHECK_MESSAGE(!is_same_git_repository(own, url), url);
  CHECK(is_cluster_local("http://charts.tools.svc:8080/stable"));
  CHECK_FALSE(is_cluster_local("https://charts.example.com/a.svc"));
}

TEST_CASE("expansion: encrypted values become the placeholder, also inside a generated Secret") {
  const std::string encrypted = "ENC[AES256_GCM,data:AA==,type:str]";
  Json secret = {{"kind", "Secret"},
                 {"data", {{"whole", encrypted}, {"file", base64_encode("a: " + encrypted + "\nb: 1")}}}};
  mask_encrypted_values(secret);
  CHECK(base64_decode(json::str(secret, {"data", "whole"})) == "value-of-the-site");
  CHECK(base64_decode(json::str(secret, {"data", "file"})) == "a: value-of-the-site\nb: 1");
}

TEST_CASE("expansion: a variable with a default needs no placeholder") {
  std::set<std::string> names;
  collect_flux_variables("${A} ${B:=1} ${C/x/y} ${} ${", names);
  CHECK(names == std::set<std::string>{"A", "C"});
}

TEST_CASE("hub link: a pin is for one Source and one origin") {
  const source::Origin one{.kind = source::Origin::Kind::kChart, .url = "https://charts.example.com", .semver = "1.x"};
  source::Origin two = one;
  two.semver = "2.x";
  // Stored bundles have these keys.
  CHECK(origin_key(one) == tree::digest_of(R"([3,"https://charts.example.com","","","","1.x",""])").substr(0, 32));

  HubLink link([] {});
  CHECK_FALSE(link.holds_back("kube-system/a", one));
  link.expect_pins();
  CHECK(link.holds_back("kube-system/a", one));
  link.set_pins({{"kube-system/a", origin_key(one), source::Snapshot()}, {"kube-system/own", origin_key(one)}}, true);
  CHECK(link.pinned("kube-system/a", one));
  CHECK_FALSE(link.pinned("kube-system/a", two));
  CHECK_FALSE(link.pinned("team/a", one));
  CHECK_FALSE(link.holds_back("kube-system/own", one));
  CHECK(link.rolls_back("kube-system/own"));
  CHECK_FALSE(link.rolls_back("team/a"));

  const source::Origin branch{.url = "https://git.example.com/team.git", .ref = "main"};
  CHECK(link.holds_back("kube-system/forgotten", branch));
  link.set_pins({{"kube-system/a", origin_key(one), source::Snapshot()}}, false, /*has_arrived=*/true);
  CHECK_FALSE(link.holds_back("kube-system/forgotten", branch));
  CHECK(link.holds_back("kube-system/forgotten", one));
}

}  // namespace skerry::gitops::expansion_test
