#include "control/controllers/stateful_plan.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::controllers;

namespace {

Json set(const char* spec = "{}") {
  Json s = {{"metadata", {{"name", "web"}, {"namespace", "ns"}, {"uid", "set"}}},
            {"spec",
             {{"replicas", 3},
              {"podManagementPolicy", "OrderedReady"},
              {"updateStrategy", {{"type", "RollingUpdate"}, {"rollingUpdate", {{"partition", 0}}}}}}}};
  s["spec"].merge_patch(Json::parse(spec));
  return s;
}

// "0" is available and made from the present template. After the ordinal: "o" made from an old one, "s" sick, "e"
// ended, "d" being deleted.
std::vector<StatefulPod> pods(const std::vector<std::string>& all) {
  std::vector<StatefulPod> list;
  for (auto& text : all) {
    StatefulPod p;
    p.ordinal = text[0] - '0';
    p.name = p.uid = "web-" + text.substr(0, 1);
    const auto is = [&](char c) { return text.find(c) != std::string::npos; };
    p.revision = is('o') ? "old" : "new";
    p.ended = is('e');
    p.deleting = is('d');
    p.ready = p.available = !is('s') && !is('e');
    list.push_back(p);
  }
  return list;
}

std::string planned(const Json& s, const std::vector<std::string>& all) {
  const StatefulPlan plan = plan_stateful(s, pods(all), "new");
  std::string out;
  for (int64_t ordinal : plan.create) out += "+" + std::to_string(ordinal) + " ";
  for (auto& pod : plan.remove) out += "-" + std::to_string(pod.ordinal) + " ";
  return out;
}

}  // namespace

TEST_CASE("stateful set: pods come one after the other, and go from the highest down") {
  CHECK(planned(set(), {}) == "+0 ");
  CHECK(planned(set(), {"0s"}) == "");
  CHECK(planned(set(), {"0"}) == "+1 ");
  CHECK(planned(set(), {"0", "2"}) == "+1 ");
  CHECK(planned(set(), {"0", "1e", "2"}) == "-1 ");
  CHECK(planned(set(), {"0", "1ed", "2"}) == "");
  CHECK(planned(set(), {"0", "1", "2"}) == "");
  const Json one = set(R"({"replicas":1})");
  CHECK(planned(one, {"0", "1", "2"}) == "-2 ");
  CHECK(planned(one, {"0", "1", "2d"}) == "");
  CHECK(planned(one, {"0s", "1", "2"}) == "");
  CHECK(planned(one, {"0", "1s", "2"}) == "-2 ");
  CHECK(planned(one, {"0", "1s", "2s"}) == "");
  CHECK(planned(set(R"({"replicas":2,"ordinals":{"start":1}})"), {"0", "1"}) == "+2 ");
}

TEST_CASE("stateful set: all at once where that is allowed") {
  const Json parallel = set(R"({"podManagementPolicy":"Parallel"})");
  CHECK(planned(parallel, {}) == "+0 +1 +2 ");
  CHECK(plan_stateful(set(R"({"podManagementPolicy":"Parallel","replicas":100000})"), {}, "new").create.size() == 500);
  CHECK(planned(parallel, {"0s", "2e"}) == "+1 -2 ");
  CHECK(planned(set(R"({"podManagementPolicy":"Parallel","replicas":0})"), {"0s", "1d", "2"}) == "-2 -0 ");
}

TEST_CASE("stateful set: an update goes from the highest down, one at a time, to the partition") {
  CHECK(planned(set(), {"0o", "1o", "2o"}) == "-2 ");
  CHECK(planned(set(), {"0o", "1o", "2s"}) == "");
  CHECK(planned(set(), {"0o", "1o", "2"}) == "-1 ");
  const Json partition = set(R"({"updateStrategy":{"rollingUpdate":{"partition":1}}})");
  CHECK(planned(partition, {"0o", "1", "2"}) == "");
  CHECK(planned(set(R"({"updateStrategy":{"type":"OnDelete"}})"), {"0o", "1o", "2o"}) == "");
  const Json two = set(R"({"updateStrategy":{"rollingUpdate":{"maxUnavailable":2}}})");
  CHECK(planned(two, {"0o", "1o", "2o"}) == "-2 -1 ");
  const Json parallel =
      set(R"({"podManagementPolicy":"Parallel","updateStrategy":{"rollingUpdate":{"maxUnavailable":"50%"}}})");
  CHECK(planned(parallel, {"0o", "1os", "2o"}) == "-1 ");
  CHECK(planned(parallel, {"0o", "1o", "2o"}) == "-2 ");
}

TEST_CASE("stateful set: what can never become ready is replaced when there is something newer") {
  CHECK(planned(set(), {"0os"}) == "-0 ");              // nothing but it was made yet
  CHECK(planned(set(), {"0o", "1o", "2os"}) == "-2 ");  // a rollout that was taken back
  CHECK(planned(set(), {"0os", "1o", "2o"}) == "");     // 2 would be the next: that one is only ill
  CHECK(planned(set(R"({"updateStrategy":{"type":"OnDelete"}})"), {"0os"}) == "");
}

TEST_CASE("stateful set: a pod has its name, its place, and its claims") {
  const Json s = set(R"({"serviceName":"db","selector":{"matchLabels":{"app":"web"}},
      "volumeClaimTemplates":[{"metadata":{"name":"data"},"spec":{"accessModes":["ReadWriteOnce"]}}],
      "updateStrategy":{"rollingUpdate":{"partition":1}}})");
  const auto revision = [](const char* name) {
    return Revision{name, name, 1,
                    Json::parse(R"({"spec":{"template":{"$patch":"replace","metadata":{"labels":{"v":")" +
                                std::string(name) + R"("}},"spec":{"volumes":[{"name":"data"},{"name":"tmp"}]}}}})")};
  };
  const NewPod pod = pod_of_set(s, 1, revision("old"), revision("new"));
  CHECK(pod.name == "web-1");
  CHECK(pod.from["metadata"]["labels"] == Json{{"v", "new"},
                                               {"statefulset.kubernetes.io/pod-name", "web-1"},
                                               {"apps.kubernetes.io/pod-index", "1"},
                                               {"controller-revision-hash", "new"}});
  CHECK(pod.from["spec"]["hostname"] == "web-1");
  CHECK(pod.from["spec"]["subdomain"] == "db");
  CHECK(pod.from["spec"]["volumes"].size() == 2);
  CHECK(pod.from["spec"]["volumes"][0]["persistentVolumeClaim"]["claimName"] == "data-web-1");
  CHECK_FALSE(pod.from.contains("$patch"));
  CHECK(pod_of_set(s, 0, revision("old"), revision("new")).from["metadata"]["labels"]["v"] == "old");
  const auto claims = claims_of_set(s, 1);
  REQUIRE(claims.size() == 1);
  CHECK(claims[0]["metadata"] == Json{{"name", "data-web-1"}, {"namespace", "ns"}, {"labels", {{"app", "web"}}}});
}

TEST_CASE("stateful set: claims go with the set, with a pod that is too many, or never") {
  // The owner that the claims of web-0 and of web-9 get, beyond the three that are wanted.
  const auto owners = [](const char* deleted, const char* scaled) {
    Json s = set();
    s["spec"]["persistentVolumeClaimRetentionPolicy"] = {{"whenDeleted", deleted}, {"whenScaled", scaled}};
    std::string out;
    for (const char* name : {"web-0", "web-9"}) {
      const Json pod = {{"metadata", {{"name", name}, {"uid", name}}}};
      const auto wanted = owners_of_claim(s, api::parse_meta(pod), {{"metadata", {{"name", "c"}}}});
      out += wanted ? json::str((*wanted)[0], "kind") : "none";
      out += " ";
    }
    return out;
  };
  CHECK(owners("Retain", "Retain") == "none none ");
  CHECK(owners("Delete", "Retain") == "StatefulSet StatefulSet ");
  CHECK(owners("Retain", "Delete") == "none Pod ");
  CHECK(owners("Delete", "Delete") == "StatefulSet Pod ");
  const Json pod = {{"metadata", {{"name", "web-0"}, {"uid", "web-0"}}}};
  const Json left = {
      {"metadata", {{"ownerReferences", Json::array({{{"kind", "Pod"}, {"name", "web-0"}, {"uid", "x"}}})}}}};
  CHECK_FALSE(owners_of_claim(set(), api::parse_meta(pod), left));  // of an earlier web-0
  const Json ours = {
      {"metadata", {{"ownerReferences", Json::array({{{"kind", "StatefulSet"}, {"name", "web"}, {"uid", "set"}}})}}}};
  REQUIRE(owners_of_claim(set(), api::parse_meta(pod), ours));
  CHECK(owners_of_claim(set(), api::parse_meta(pod), ours)->empty());
}
