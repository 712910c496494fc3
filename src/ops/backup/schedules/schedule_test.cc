#include "ops/backup/schedules/schedule.h"

#include <doctest/doctest.h>

#include <set>

#include "lib/json/yaml.h"
#include "ops/backup/schedules/namespace_backups.h"

namespace skerry::backup {
namespace {

Result<Schedule> schedule_with(const std::string& spec, const std::string& status = "") {
  return Schedule::parse(*json::parse_yaml("{metadata: {creationTimestamp: '2030-01-01T12:00:00Z'}, spec: {" + spec +
                                           "}, status: {" + status + "}}"));
}

std::string next_backup(const std::string& spec, const std::string& status = "", const std::string& seed = "") {
  const auto due = schedule_with(spec, status)->due(seed, *parse_rfc3339("2030-01-10T12:00:00Z"));
  return due ? format_rfc3339(*due) : "never";
}

TEST_CASE("backup schedule: an error names the field") {
  for (const auto& [spec, field] : {std::pair("schedule: often", "spec.schedule:"),
                                    {"schedule: '0 0 30 2 *'", "spec.schedule:"},
                                    {"schedule: '@daily', timeZone: Mars/Olympus", "spec.timeZone:"},
                                    {"schedule: '@daily', jitter: 25h", "spec.jitter:"},
                                    {"schedule: '@daily', staleAfter: 0s", "spec.staleAfter:"},
                                    {"schedule: '@daily', freezeLimit: 11m", "spec.freezeLimit:"},
                                    {"schedule: '@daily', retention: {maxAge: -1h}", "spec.retention.maxAge:"}}) {
    const auto schedule = schedule_with(spec);
    REQUIRE_FALSE(schedule);
    CHECK_MESSAGE(schedule.error().message.starts_with(field), schedule.error().message);
  }
}

TEST_CASE("backup schedule: a backup is due after the last one, and at once if the clock was ahead") {
  const std::string nightly = "schedule: '0 2 * * *'";
  CHECK(next_backup(nightly) == "2030-01-02T02:00:00Z");
  CHECK(next_backup(nightly, "lastScheduleTime: '2030-01-10T02:00:00Z'") == "2030-01-11T02:00:00Z");
  CHECK(next_backup(nightly, "lastScheduleTime: '2040-01-01T02:00:00Z'") == "2030-01-10T12:00:00Z");
  CHECK(next_backup(nightly + ", suspend: true") == "never");
}

TEST_CASE("backup schedule: jitter spreads sites, and gives each the same time every day") {
  const std::string spec = "schedule: '0 2 * * *', jitter: 1h";
  std::set<std::string> times;
  for (int site = 0; site < 20; ++site) {
    const std::string seed = std::to_string(site), first = next_backup(spec, "", seed);
    CHECK(first.starts_with("2030-01-02T02:"));
    CHECK(next_backup(spec, "lastScheduleTime: '" + first + "'", seed) == "2030-01-03" + first.substr(10));
    times.insert(first);
  }
  CHECK(times.size() > 15);
}

TEST_CASE("backup schedule: it restores only the Secrets and ConfigMaps that were made on site") {
  for (const auto& [object, is_restored] :
       {std::pair("{kind: Secret}", true),
        {"{kind: ConfigMap}", true},
        {"{kind: Pod}", false},
        {"{kind: Secret, metadata: {namespace: kube-system}}", false},
        {"{kind: Secret, type: kubernetes.io/service-account-token}", false},
        {"{kind: Secret, type: helm.sh/release.v1}", false},
        {"{kind: Secret, metadata: {annotations: {skerry.io/application: a}}}", false}}) {
    Json parsed = *json::parse_yaml(object);
    parsed["apiVersion"] = "v1";
    CHECK_MESSAGE(is_site_data(parsed) == is_restored, json::dump(parsed));
  }
}

}  // namespace
}  // namespace skerry::backup
