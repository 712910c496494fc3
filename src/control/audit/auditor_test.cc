#include "control/audit/auditor.h"

#include <doctest/doctest.h>

#include "lib/base/guarded.h"

using namespace skerry;
using namespace skerry::audit;

namespace {

struct Log {
  std::vector<Json> events;  // once the auditor has gone
  std::unique_ptr<Auditor> auditor;
  SystemClock clock;

  explicit Log(const std::string& rules) {
    auto policy = Policy::parse("{apiVersion: audit.k8s.io/v1, kind: Policy, rules: " + rules + "}");
    REQUIRE_MESSAGE(policy, policy.error().message);
    std::vector<std::unique_ptr<Outlet>> outlets;
    outlets.push_back(
        std::make_unique<Outlet>(OutletOptions{.name = "test"}, [this](std::span<const Bytes> batch) -> Status {
          for (const Bytes& event : batch) events.push_back(json::parse_json(*event).value());
          return {};
        }));
    auditor = std::make_unique<Auditor>(std::move(*policy), std::move(outlets), clock);
  }
  std::vector<Json> take() {
    auditor.reset();
    return std::move(events);
  }
};

Asked creation() {
  Asked asked;
  asked.attributes.user = {"eve", "", {"system:authenticated"}, {}};
  asked.attributes.verb = "create";
  asked.attributes.version = "v1";
  asked.attributes.resource = "configmaps";
  asked.attributes.ns = "a";
  asked.id = "id-1";
  asked.uri = "/api/v1/namespaces/a/configmaps";
  asked.source_ips = {"10.0.0.7"};
  asked.received = *parse_rfc3339("2026-01-02T03:04:05.678901Z");
  return asked;
}

const Json kBody = {{"metadata", {{"name", "c"}, {"managedFields", {{{"manager", "x"}}}}}}, {"data", {{"k", "\n\"v"}}}};

}  // namespace

TEST_CASE("audit record: an event when a request comes, one when it is answered") {
  Log log("[{level: RequestResponse, omitManagedFields: true}]");
  {
    auto record = log.auditor->begin(creation());
    REQUIRE(record);
    record->impersonates({"bob", "", {}, {{"scopes", {"x"}}}});
    record->decided({auth::Decision::Kind::kAllow, "because"});
    record->sent(kBody);
    record->answered(201);
    record->returned("{\"kind\":\"ConfigMap\"}");
  }
  const auto events = log.take();
  REQUIRE(events.size() == 2);
  CHECK(events[0]["stage"] == "RequestReceived");
  CHECK(events[0]["requestReceivedTimestamp"] == "2026-01-02T03:04:05.678901Z");
  CHECK(events[0]["stageTimestamp"] == events[0]["requestReceivedTimestamp"]);
  CHECK(events[0]["objectRef"] == Json{{"resource", "configmaps"}, {"namespace", "a"}, {"apiVersion", "v1"}});
  const Json& e = events[1];
  CHECK(e["kind"] == "Event");
  CHECK(e["apiVersion"] == "audit.k8s.io/v1");
  CHECK(e["level"] == "RequestResponse");
  CHECK(e["auditID"] == "id-1");
  CHECK(e["stage"] == "ResponseComplete");
  CHECK(e["verb"] == "create");
  CHECK(e["user"] == Json{{"username", "eve"}, {"groups", {"system:authenticated"}}});
  CHECK(e["impersonatedUser"] == Json{{"username", "bob"}, {"extra", {{"scopes", {"x"}}}}});
  CHECK(e["sourceIPs"] == Json{"10.0.0.7"});
  CHECK(e["objectRef"]["name"] == "c");
  CHECK(e["responseStatus"] == Json{{"metadata", Json::object()}, {"code", 201}});
  CHECK(e["requestObject"] == Json{{"metadata", {{"name", "c"}}}, {"data", {{"k", "\n\"v"}}}});
  CHECK(e["responseObject"]["kind"] == "ConfigMap");
  CHECK(e["annotations"]["authorization.k8s.io/decision"] == "allow");
  CHECK(e["annotations"]["authorization.k8s.io/reason"] == "because");
}

TEST_CASE("audit record: the level and the stages decide what there is of it") {
  Log log("[{level: Metadata, verbs: [create], omitStages: [RequestReceived]}]");
  {
    auto record = log.auditor->begin(creation());
    record->sent(kBody);
    record->answered(Error(Reason::kForbidden, "no"));
    auto watched = creation();
    watched.attributes.verb = "watch";
    CHECK(!log.auditor->begin(watched));
  }
  const auto events = log.take();
  REQUIRE(events.size() == 1);
  CHECK(!events[0].contains("requestObject"));
  CHECK(events[0]["objectRef"]["name"] == "c");
  CHECK(events[0]["responseStatus"]["reason"] == "Forbidden");
  CHECK(events[0]["responseStatus"]["code"] == 403);
}

TEST_CASE("audit record: a long answer begins, and is complete when the last one lets go of it") {
  Log log("[{level: Metadata}]");
  auto record = log.auditor->begin(creation());
  auto handler = record->hold(), watch = record->hold();
  record->started(200);
  handler.reset();
  record->annotate("late", "yes");
  watch.reset();
  record.reset();

  record = log.auditor->begin(creation());
  record->panicked("oh");
  record.reset();
  log.auditor->refused(creation(), "Authentication failed, attempted: bearer");
  std::vector<std::string> stages;
  const auto events = log.take();
  for (const Json& event : events) stages.push_back(event["stage"]);
  CHECK(stages == std::vector<std::string>{"RequestReceived", "ResponseStarted", "ResponseComplete", "RequestReceived",
                                           "Panic", "ResponseStarted"});
  CHECK(events[2]["annotations"]["late"] == "yes");
  CHECK(events[4]["responseStatus"]["code"] == 500);
  CHECK(events[5]["responseStatus"]["code"] == 401);
}

TEST_CASE("audit record: what is too large comes without its objects, and says so") {
  Log log("[{level: Request}]");
  {
    auto record = log.auditor->begin(creation());
    record->sent({{"data", std::string(kMostEventBytes, 'x')}});
  }
  const auto events = log.take();
  REQUIRE(events.size() == 2);
  CHECK(!events[1].contains("requestObject"));
  CHECK(events[1]["annotations"]["audit.k8s.io/truncated"] == "true");
}
