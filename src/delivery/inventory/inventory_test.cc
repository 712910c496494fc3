#include <doctest/doctest.h>

#include <random>

#include "delivery/fleet/protocol/frames.h"
#include "delivery/inventory/budget.h"
#include "delivery/inventory/database.h"
#include "delivery/inventory/filter.h"
#include "delivery/inventory/snapshot.h"
#include "lib/base/testing/temp_dir.h"
#include "lib/os/files.h"

namespace skerry::inventory {
namespace {

const Kind& pods() { return **find_kind("pods"); }

Json sample_pod(const std::string& name, const std::string& image = "till:1", const std::string& image_id = "") {
  Json pod;
  pod["metadata"] = {{"name", name}, {"namespace", "shop"}, {"labels", {{"app", "till"}}}};
  pod["spec"]["containers"][0]["image"] = image;
  pod["status"]["phase"] = "Running";
  pod["status"]["containerStatuses"][0]["imageID"] = image_id;
  return pod;
}

TEST_CASE("inventory: environment values, commands, annotations and messages are not reported") {
  Json pod = sample_pod("a");
  pod["spec"]["containers"][0]["env"][0]["value"] = "private";
  pod["spec"]["containers"][0]["command"][0] = "private";
  pod["metadata"]["annotations"] = {{"note", "private"}, {"skerry.io/application", "kube-system/till"}};
  pod["status"]["containerStatuses"][0]["state"]["terminated"]["message"] = "private";
  pod["site"]["name"] = "private";
  const std::string text = *compact_object(pods(), pod);
  CHECK(text.find("private") == std::string::npos);
  CHECK(text.find("kube-system/till") != std::string::npos);
  CHECK(*compact_object(pods(), *json::parse_json(text)) == text);
}

TEST_CASE("inventory: the hub's copy follows random changes, and survives a restart") {
  const test_support::TempDir directory;
  const std::string path = directory.path() + "/inventory.db";
  std::mt19937 random(34);
  std::map<std::string, Json> model;
  Fingerprint sent;
  for (int step = 0; step < 60; ++step) {
    const std::string name = "pod-" + std::to_string(random() % 10);
    if (random() % 3 == 0) model.erase(name);
    else model[name] = sample_pod(name, "till:" + std::to_string(random() % 2));
    Snapshot snapshot;
    std::string expected;
    for (const auto& [key, pod] : model) {
      snapshot.add(pods(), pod);
      expected += *compact_object(pods(), pod) + "\n";
    }
    const Fingerprint current = snapshot.fingerprint();
    auto report = Report::parse(snapshot.changes_since(sent, current).encode());
    REQUIRE(report);
    CHECK(report->changes[&pods()].size() == (current.version == sent.version ? 0 : step > 0 ? 1 : model.size()));
    sent = current;
    ReportDatabase database;
    REQUIRE(database.open(path));
    REQUIRE(database.apply("oslo", "uid", *report, WallTime()));
    CHECK(*database.objects("oslo", pods()) == expected);
  }
}

TEST_CASE("inventory: a report with the wrong base or too many objects changes nothing") {
  const test_support::TempDir directory;
  REQUIRE(os::write_file_atomic(directory.path() + "/db", std::string(5000, 'x')));  // a damaged file is replaced
  ReportDatabase database;
  REQUIRE(database.open(directory.path() + "/db"));
  Report report{.version = "1"};
  const std::string first = report.changes[&pods()]["shop/a"] = *compact_object(pods(), sample_pod("a"));
  REQUIRE(database.apply("oslo", "uid", report, WallTime()));
  CHECK(database.apply("oslo", "uid", {"0", "2"}, WallTime()).error().is(Reason::kConflict));
  CHECK(database.apply("oslo", "another", {"1", "2"}, WallTime()).error().is(Reason::kConflict));

  Snapshot snapshot;
  for (size_t i = 0; i <= pods().max_objects; ++i) snapshot.add(pods(), sample_pod("p" + std::to_string(i)));
  report = snapshot.changes_since({"1"}, snapshot.fingerprint());
  CHECK(report.truncated);
  CHECK(database.apply("oslo", "uid", report, WallTime()).error().is(Reason::kBadRequest));
  CHECK(*database.objects("oslo", pods()) == first + "\n");
  REQUIRE(database.remove("oslo"));
  CHECK(database.objects("oslo", pods())->empty());
}

TEST_CASE("inventory: a file that is damaged among the objects is replaced") {
  const test_support::TempDir directory;
  const std::string path = directory.path() + "/db";
  Report report{.version = "1"};
  report.changes[&pods()]["shop/a"] = *compact_object(pods(), sample_pod("a"));
  {
    ReportDatabase database;
    REQUIRE(database.open(path));
    REQUIRE(database.apply("oslo", "uid", report, WallTime()));
  }
  std::string bytes = *os::read_file(path);
  constexpr size_t kPageBytes = 4096;
  REQUIRE(os::write_file_atomic(path, bytes.replace(bytes.size() - kPageBytes, kPageBytes, kPageBytes, 'x')));
  ReportDatabase database;
  REQUIRE(database.open(path));
  CHECK(database.sites().empty());
  CHECK(database.apply("oslo", "uid", report, WallTime()));
}

TEST_CASE("inventory: malformed reports are refused, and unknown kinds are skipped") {
  const std::string head = R"({"version":"1"})";
  for (const std::string& text :
       {std::string("{}"), head + "\n", head + "\n+pods {", head + "\n+pods {}",
        head + "\n+pods " + json::dump(sample_pod("a/b")), head + std::string(kMaxUnpackedBytes, ' ')})
    CHECK_FALSE(Report::parse(fleet::pack(text)));
  CHECK(Report::parse(fleet::pack(head + "\n+secrets {}"))->changes.empty());
}

TEST_CASE("inventory: images match by name, tag and digest") {
  const std::string digest = "sha256:" + std::string(64, 'a'), other = "sha256:" + std::string(64, 'b');
  const auto matches = [](const std::string& wanted, const std::string& image, const std::string& id = "") {
    ObjectFilter filter{&pods()};
    REQUIRE(filter.set_image(wanted));
    return filter.matches(*compact_object(pods(), sample_pod("a", image, id)));
  };
  CHECK(matches("nginx", "docker.io/library/nginx:1.27"));
  CHECK(matches("docker.io/library/nginx:latest", "nginx"));
  CHECK(matches("shop/till:2", "registry.example:5000/shop/till:2"));
  CHECK(matches(digest.substr(0, 19), "till:2", "till@" + digest));
  CHECK(matches("till@" + digest, "till:2", digest));
  CHECK(matches(digest.substr(7), "till@" + digest));
  const std::string url = "https://example.com:8443/scale+1.tar.gz@" + digest;
  CHECK(matches(url, url));
  CHECK(matches("scale.jar", "https://example.com/scale.jar@" + digest));
  CHECK(matches(digest, url));
  CHECK(matches("host", "host"));
  CHECK_FALSE(matches("https://example.com:8443/scale+1.tar.gz@" + other, url));
  CHECK_FALSE(matches("till", "untill:2"));
  CHECK_FALSE(matches("till:2", "till:20"));
  CHECK_FALSE(matches("menu@" + digest, "till:2", digest));
  CHECK_FALSE(matches(other, "till:2", "till@" + digest));
  CHECK(matches(digest.substr(7, 12), "till:2", "till@" + digest));
  CHECK_FALSE(matches("docker.io/library/nginx", "registry.example/shop/nginx"));
  for (const char* invalid : {"sha256:aa", "sha256:AAAAAAAAAAAA", "postgres:16*", "postgres:", "a,b", "https://a/b"})
    CHECK_FALSE(ObjectFilter{&pods()}.set_image(invalid));
}

TEST_CASE("inventory: selectors match labels and reported fields") {
  const std::string pod = *compact_object(pods(), sample_pod("a"));
  ObjectFilter filter{.kind = &pods(), .labels = *split_selector("app in (menu,till),!tier")};
  CHECK(filter.labels.size() == 2);
  CHECK(filter.matches(pod));
  REQUIRE(filter.set_fields("status.phase!=Running"));
  CHECK_FALSE(filter.matches(pod));
  CHECK_FALSE(filter.set_fields("status.phaze=Running"));
}

TEST_CASE("inventory: a site that always has changes stays within its budget") {
  TrafficBudget budget(100'000);
  const MonoTime start = MonoTime() + seconds(5);
  size_t bytes = 0;
  for (MonoTime now = start; now < start + std::chrono::hours(240); now += budget.wait(now) + seconds(2)) {
    budget.spend(600, now);
    bytes += 600 + TrafficBudget::kOverheadBytes;
  }
  CHECK(bytes >= 1'000'000);
  CHECK(bytes <= 1'027'000);
}

}  // namespace
}  // namespace skerry::inventory
