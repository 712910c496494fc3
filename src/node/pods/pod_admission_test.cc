#include "node/pods/pod_admission.h"

#include <doctest/doctest.h>

#include "node/pods/test_pod.h"

namespace skerry::agent {
namespace {

struct AdmissionTest : TestPod {
  // Each pod takes more than half of the node.
  std::string admit(const std::string& uid) {
    pod["metadata"]["uid"] = uid;
    spec()["resources"]["requests"]["memory"] = "300";
    records.push_back({next_sync().object});
    const PodAdmission::Verdict verdict = admission.admit(*current);
    if (verdict.rejection) return verdict.rejection->reason;
    return verdict.admitted ? "admitted" : "undecided";
  }
  std::vector<PodRecord::Snapshot> records;
  const runtime::Abilities abilities{};
  PodAdmission admission{abilities, [this] { return records; }};
};

}  // namespace

TEST_CASE_FIXTURE(AdmissionTest, "pod admission: a pod takes capacity until it ends") {
  CHECK(admit("a") == "admitted");
  CHECK(admit("b") == "OutOfmemory");
  SUBCASE("terminal") { records[0].terminal = true; }
  SUBCASE("removed") { records[0].removed = true; }
  SUBCASE("released") { admission.release("a"); }
  CHECK(admit("c") == "admitted");
}

TEST_CASE_FIXTURE(AdmissionTest, "pod admission: a pod that already runs is never rejected, but counts") {
  pod["status"]["containerStatuses"] = Json::array();
  CHECK(admit("a") == "admitted");
  CHECK(admit("b") == "admitted");
  pod.erase("status");
  CHECK(admit("c") == "OutOfmemory");
}

TEST_CASE_FIXTURE(AdmissionTest, "pod admission: a node that shuts down leaves new pods for the next boot") {
  admission.close();
  CHECK(admit("a") == "undecided");
}

}  // namespace skerry::agent
