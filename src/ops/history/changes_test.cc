#include "ops/history/changes.h"

#include <doctest/doctest.h>

#include "lib/base/strings.h"
#include "ops/history/redaction.h"

namespace skerry::history {
namespace {

TEST_CASE("changes: the elements of a list are matched by name") {
  const auto changes = changed_fields(R"({"containers": [{"name": "a", "image": "1"}, {"name": "b"}]})"_json,
                                      R"({"containers": [{"name": "b"}, {"name": "a", "image": "2"}]})"_json);
  REQUIRE(changes.size() == 1);
  CHECK(changes[0].path == "containers[a].image");
  CHECK(changes[0].from == "1");
  CHECK(changes[0].to == "2");
}

TEST_CASE("changes: only times in the status make a heartbeat") {
  const auto at = [](const char* part, const char* time) { return Json{{part, {{"seen", time}}}}; };
  CHECK(is_heartbeat(changed_fields(at("status", "2026-01-01T00:00:00Z"), at("status", "2026-01-01T00:01:00Z"))));
  CHECK(!is_heartbeat(changed_fields(at("spec", "2026-01-01T00:00:00Z"), at("spec", "2026-01-01T00:01:00Z"))));
}

TEST_CASE("changes: an exit counts once, although it moves from state to lastState") {
  const auto pod = [](const char* state) {
    const Json status{{"name", "main"}, {state, {{"terminated", {{"exitCode", 1}, {"containerID", "a"}}}}}};
    return Json{{"status", {{"containerStatuses", Json::array({status})}}}};
  };
  CHECK(new_exits(Json::object(), pod("state")).size() == 1);
  CHECK(new_exits(pod("state"), pod("lastState")).empty());
}

TEST_CASE("redaction: known values, embedded Secrets and credentials are hidden") {
  Redactor redactor;
  redactor.learn({{"data", {{"word", base64_encode("opensesame")}}}});
  Json object = R"({"metadata": {"name": "till"}, "note": "say opensesame", "args": ["--password", "hunter"],
                    "env": [{"name": "DB_PASSWORD", "value": "swordfish"}],
                    "manifests": [{"kind": "Secret", "stringData": {"a": "embedded"}}]})"_json;
  redactor.redact(object);
  const std::string text = json::dump(object);
  for (const char* secret : {"opensesame", "hunter", "swordfish", "embedded"}) CHECK(text.find(secret) == text.npos);
  for (const char* kept : {"till", "say ", "DB_PASSWORD"}) CHECK(text.find(kept) != text.npos);
}

TEST_CASE("redaction: a field named key and a number can hold secrets") {
  Redactor redactor;
  redactor.learn({{"data", {{"licence", base64_encode("opensesame")}, {"pin", base64_encode("73019284")}}}});
  Json object = R"({"tls": {"key": "-----BEGIN PRIVATE KEY-----\nMIIEvQ\n-----END PRIVATE KEY-----"},
                    "licence": {"key": "opensesame"}, "pin": 73019284, "password": 4711,
                    "secretKeyRef": {"key": "word"}, "size": 1073019284})"_json;
  redactor.redact(object);
  const std::string text = json::dump(object);
  for (const char* secret : {"MIIEvQ", "opensesame", ":73019284", "4711"}) CHECK(text.find(secret) == text.npos);
  CHECK(object["secretKeyRef"]["key"] == "word");
  CHECK(object["size"] == 1073019284);
}

TEST_CASE("changes: a pod that withholds its logs is recorded without termination messages") {
  Json pod = R"({"kind": "Pod", "metadata": {"name": "till"}, "status": {"containerStatuses": [
                 {"lastState": {"terminated": {"exitCode": 1, "message": "last line"}}}]}})"_json;
  const auto has_line = [&] {
    return json::dump(recorded_form(*api::Object::from_json(pod))).find("last line") != std::string::npos;
  };
  CHECK(has_line());
  pod["metadata"]["annotations"]["skerry.io/report-logs"] = "false";
  CHECK(!has_line());
}

}  // namespace
}  // namespace skerry::history
