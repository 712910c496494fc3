#include <doctest/doctest.h>

#include "delivery/gitops/notifications/references.h"
#include "delivery/gitops/notifications/requests.h"
#include "kube/client/tenant_calls.h"
#include "lib/base/strings.h"
#include "lib/json/yaml.h"

namespace skerry::gitops::notifications {
namespace {

Json object_with(const std::string& spec, const std::string& ns = "flux-system") {
  return json::parse_yaml("{apiVersion: kustomize.toolkit.fluxcd.io/v1, kind: Kustomization, spec: {" + spec +
                          "}, metadata: {name: apps, uid: ab-cd, namespace: " + ns + "}}")
      .value();
}

std::optional<Event> event_with(const char* holds, const char* reason, const char* message = "<!here> it failed") {
  Json object = object_with("");
  object["status"]["lastAttemptedRevision"] = "main@sha1:" + std::string(40, 'a');
  object["status"]["conditions"].push_back(
      json::object_of("type", "Ready", "status", holds, "reason", reason, "message", message));
  return event_of(object, {});
}

Result<Provider> provider_with(const std::string& spec, const char* key = "token", const char* value = "1:t",
                               const char* ns = "flux-system") {
  return read_provider(object_with(spec + ", secretRef: {name: s}", ns), [&](const std::string&) -> Result<Json> {
    return json::object_of("data", json::object_of(key, base64_encode(value)));
  });
}

}  // namespace

TEST_CASE("notifications: only a new result is an event") {
  CHECK_FALSE(event_with("Unknown", "Progressing"));
  CHECK_FALSE(event_with("False", "DependencyNotReady"));
  const std::string failed = event_with("False", "BuildFailed", "after 3 ms").value().fingerprint;
  CHECK(failed == event_with("False", "BuildFailed", "after 4 ms").value().fingerprint);
  CHECK(failed != event_with("False", "HealthCheckFailed", "after 3 ms").value().fingerprint);
}

TEST_CASE("notifications: a revision that is applied again at startup is no new result") {
  Json object = object_with("");
  object["status"]["lastAppliedRevision"] = "1.0.0";
  const std::string in_progress = last_fingerprint(object);
  for (const char* reason : {"InstallSucceeded", "UpgradeSucceeded"}) {
    object["status"]["conditions"][0] = json::object_of("type", "Ready", "status", "True", "reason", reason);
    CHECK(event_of(object, {}).value().fingerprint == in_progress);
  }
  object["status"]["lastAppliedRevision"] = "1.0.1";
  CHECK(event_of(object, {}).value().fingerprint != in_progress);
}

TEST_CASE("notifications: an Alert filters by severity and message") {
  const Event applied = event_with("True", "ReconciliationSucceeded", "Applied revision").value();
  for (const char* spec : {"", "eventSeverity: info", "inclusionList: [x, ^App]", "exclusionList: ['(', ^rev]"})
    CHECK_MESSAGE(filter_event(object_with(spec), applied).has_value(), std::string(spec));
  for (const char* spec :
       {"suspend: true", "eventSeverity: error", "inclusionList: [x]", "inclusionList: [App], exclusionList: [rev]"})
    CHECK_MESSAGE(!filter_event(object_with(spec), applied), std::string(spec));
  CHECK_FALSE(check_alert_patterns(object_with("exclusionList: [a, '(']")));
}

TEST_CASE("notifications: references select by namespace, name and labels") {
  Json alert = object_with("");
  const auto selects = [&](const std::string& reference) {
    return refers_to(alert, json::parse_yaml("[{kind: HelmRelease, " + reference + "}]").value(), "HelmRelease",
                     api::parse_meta(json::parse_yaml("metadata: {name: a, namespace: shop, labels: {k: v}}").value()));
  };
  CHECK(selects("name: a, namespace: shop"));
  CHECK(selects("name: '*', namespace: shop, matchLabels: {k: v}"));
  CHECK_FALSE(selects("name: '*', namespace: shop, matchLabels: {k: w}"));
  CHECK_FALSE(selects("name: b, namespace: shop"));
  CHECK_FALSE(selects("name: '*'"));
  alert["metadata"]["annotations"][client::kWrittenByTenant] = "true";
  CHECK_FALSE(selects("name: a, namespace: shop"));
}

TEST_CASE("notifications: each type has its URL and format") {
  const std::string statuses = "/repos/o/r/statuses/" + std::string(40, 'a');
  const struct {
    std::string spec, start, in_body;
  } cases[] = {
      {"type: slack, address: 'https://h/x'", "POST https://h/x", R"("text":"&lt;!here&gt; it failed")"},
      {"type: discord, address: 'https://h/x/?thread_id=1'", "POST https://h/x/slack?thread_id=1",
       R"("color":"danger")"},
      {"type: msteams, address: 'https://h/x'", "POST https://h/x", R"("type":"AdaptiveCard")"},
      {"type: telegram, channel: '-5:7'", "POST https://api.telegram.org/bot1:t/sendMessage",
       R"("chat_id":"-5","message_thread_id":"7")"},
      {"type: matrix, address: 'https://h/', channel: '!r:h'",
       "PUT https://h/_matrix/client/r0/rooms/%21r%3Ah/send/m.room.message/", R"("msgtype":"m.text")"},
      {"type: github, address: 'ssh://git@github.com/o/r.git'", "POST https://api.github.com" + statuses,
       R"({"context":"kustomization/apps/ab","description":"build failed","state":"failure"})"},
      {"type: github, address: 'https://h/o/r'", "POST https://h/api/v3" + statuses, "failure"},
      {"type: gitea, address: 'https://h/o/r/'", "POST https://h/api/v1" + statuses, "failure"},
  };
  for (const auto& one : cases) {
    const auto request =
        request_for(provider_with(one.spec).value(), event_with("False", "BuildFailed").value()).value();
    CHECK((request.method + " " + request.url).substr(0, one.start.size()) == one.start);
    CHECK_MESSAGE(request.body->find(one.in_body) != std::string::npos, *request.body);
  }
}

TEST_CASE("notifications: a Provider's settings are checked") {
  const std::string generic = "type: generic, address: 'https://h'";
  for (const char* spec : {"type: nats, address: 'https://h'", "type: generic", "type: generic, address: 'ftp://h'",
                           "type: matrix, address: 'https://h'", "type: github, address: 'https://h/o'"})
    CHECK_MESSAGE(!provider_with(spec), std::string(spec));
  CHECK_FALSE(provider_with(generic, "token", "a\r\nB: c"));
  CHECK_FALSE(provider_with(generic, "headers", R"(A: "b\nC: d")"));
  CHECK_FALSE(provider_with(generic, "proxy", "http://p", "shop"));
  CHECK(provider_with(generic, "address", "https://x", "shop").value().by_tenant);
  CHECK_FALSE(provider_with(generic, "address", "https://x").value().by_tenant);
}

}  // namespace skerry::gitops::notifications
