#include <doctest/doctest.h>

#include "delivery/alerts/event_planner.h"
#include "delivery/alerts/payload.h"
#include "lib/base/strings.h"
#include "lib/json/yaml.h"

namespace skerry::alerts {
namespace {

Json yaml(const std::string& text) { return *json::parse_yaml(text); }

AlertPtr offline(const std::string& site, const std::string& region = "north") {
  return std::make_shared<const Alert>(Alert{kSiteOffline.name, site, "gone", {{"region", region}}});
}

// A webhook and its dispatcher, on a clock that moves only in wait().
struct SimulatedReceiver {
  explicit SimulatedReceiver(const std::string& spec = "{}")
      : settings(*parse_receiver(yaml("{metadata: {name: chat}, spec: " + spec + "}"))) {}

  void set(const Alerts& firing) { dispatcher.update(settings.routing, firing, now); }
  // Returns the headlines that arrive in that time.
  std::vector<std::string> wait(int length_s) {
    std::vector<std::string> texts;
    for (const WallTime end = now + seconds(length_s); now < end; now += seconds(1)) {
      for (const LabelMap& group : dispatcher.due(now)) {
        const Notification notification = dispatcher.begin_attempt(group, now);
        if (is_down) break;
        for (const std::string& body : request_bodies(settings, notification, now))
          texts.push_back(json::str(last = *json::parse_json(body), "text"));
        dispatcher.mark_delivered(group, now);
      }
    }
    return texts;
  }
  void restart() { dispatcher = *Dispatcher::decode(dispatcher.encode()); }

  ReceiverSettings settings;
  Dispatcher dispatcher;
  WallTime now{seconds(1'800'000'000)};
  bool is_down = false;
  Json last;
};

using Texts = std::vector<std::string>;

Texts alert_names(const std::string& status) {
  const auto site = api::Object::from_json(yaml("{metadata: {name: oslo}, status: " + status + "}"));
  const SiteCondition condition = evaluate_site(*site).value_or(SiteCondition());
  Texts names;
  for (const AlertPtr& alert : condition.alerts) names.emplace_back(alert->name);
  return names;
}

}  // namespace

TEST_CASE("alerts: a site's status raises one alert for each fault") {
  CHECK(alert_names("{state: Pending}").empty());
  CHECK(alert_names("{state: Unknown, health: Healthy}").empty());
  CHECK(alert_names("{state: Offline, health: Healthy}") == Texts{"SiteOffline"});
  CHECK(alert_names("{state: Offline, health: Degraded}") == Texts{"SiteOffline", "SiteDegraded"});
  CHECK(alert_names("{health: Degraded, causes: [{reason: BackupStale}], backups: [{stale: true}]}") ==
        Texts{"BackupStale"});
  CHECK(alert_names("{health: Degraded, causes: [{reason: BackupStale}], backups: [{stale: false}]}") ==
        Texts{"BackupStale"});
  CHECK(alert_names("{health: Degraded, causes: [{reason: CertificateExpired}], certificates: [{expiring: true}]}") ==
        Texts{"SiteDegraded", "CertificateExpiring"});
}

TEST_CASE("alerts: a region whose sites drop out over two minutes is one message, and so is its recovery") {
  SimulatedReceiver chat;
  chat.set({offline("a")});
  CHECK(chat.wait(60).empty());
  chat.set({offline("a"), offline("b")});
  CHECK(chat.wait(50).empty());
  chat.set({offline("a"), offline("b"), offline("c"), offline("d", "south")});
  CHECK(chat.wait(3600) == Texts{"SiteOffline region=north: firing for 3 sites (a, b, c)",
                                 "SiteOffline region=south: firing for 1 site (d)"});
  chat.set({offline("c"), offline("d", "south")});
  CHECK(chat.wait(60).empty());
  chat.set({offline("d", "south")});
  CHECK(chat.wait(3600) == Texts{"SiteOffline region=north: resolved for 3 sites (a, b, c)"});
  CHECK(chat.last["status"] == "resolved");
  CHECK(chat.wait(3 * 3600) == Texts{"SiteOffline region=south: firing for 1 site (d)"});
}

TEST_CASE("alerts: a short fault is not sent, and a flapping site at most once in each group interval") {
  SimulatedReceiver chat;
  chat.set({offline("a")});
  CHECK(chat.wait(100).empty());
  chat.set({});
  CHECK(chat.wait(600).empty());
  size_t sent = 0;
  for (int i = 0; i < 24; ++i) {
    chat.set(i % 2 == 0 ? Alerts{offline("a")} : Alerts{});
    sent += chat.wait(150).size();
  }
  CHECK(sent > 0);
  CHECK(sent <= 12);
}

TEST_CASE("alerts: a receiver that was down learns of a fault that came and went, also across a restart") {
  SimulatedReceiver chat;
  chat.is_down = true;
  chat.set({offline("a"), offline("b")});
  chat.wait(200);
  chat.restart();
  chat.set({offline("b")});
  CHECK(chat.dispatcher.pending() == 1);
  chat.is_down = false;
  CHECK(chat.wait(600) == Texts{"SiteOffline region=north: firing for 1 site (b); resolved for 1 site (a)"});
}

TEST_CASE("alerts: a restart repeats nothing, and resolves what has ended meanwhile") {
  SimulatedReceiver chat;
  const std::string began = format_rfc3339(chat.now);
  chat.set({offline("a"), offline("b", "south")});
  CHECK(chat.wait(600).size() == 2);
  chat.restart();
  chat.set({offline("a")});
  CHECK(chat.wait(3600) == Texts{"SiteOffline region=south: resolved for 1 site (b)"});
  CHECK(chat.last["alerts"][0]["startsAt"] == began);
  CHECK_FALSE(Dispatcher::decode("damaged"));
}

TEST_CASE("alerts: a receiver chooses its sites, its groups and whether it hears of the end") {
  SimulatedReceiver chat("{sites: region=north, groupBy: [site], sendResolved: false}");
  chat.set({offline("a"), offline("b", "south")});
  CHECK(chat.wait(600) == Texts{"SiteOffline site=a: firing for 1 site (a)"});
  chat.set({});
  CHECK(chat.wait(600).empty());
  CHECK_FALSE(chat.dispatcher.next_due());
  CHECK(label_name("topology.kubernetes.io/region") == "topology_kubernetes_io_region");
  CHECK(label_name("severity") == "label_severity");
}

TEST_CASE("alerts: an outage of 10,000 sites makes bounded messages, events and state") {
  Alerts firing;
  for (int i = 0; i < 10000; ++i) firing.push_back(offline("site-" + std::to_string(i)));
  SimulatedReceiver chat("{groupWait: 0s}");
  chat.set(firing);
  const Notification all = chat.dispatcher.begin_attempt(chat.dispatcher.due(chat.now).at(0), chat.now);
  CHECK(chat.wait(2).size() == 1);
  CHECK(chat.last["alerts"].size() == kMaxWebhookAlerts);
  CHECK(chat.last["truncatedAlerts"] == 9900);
  CHECK(chat.dispatcher.encode().size() < 50000);
  CHECK(request_bodies({.type = ReceiverType::kAlertmanager}, all, chat.now).size() == 10);

  EventPlanner planner;
  const std::vector<PlannedEvent> events = planner.plan(all, MonoTime());
  REQUIRE(events.size() == EventPlanner::kBurst + 1);
  CHECK(events.back().message.starts_with("Also firing for 9900 sites"));
  CHECK(planner.plan(all, MonoTime(3 * EventPlanner::kRefill)).size() == 4);
}

TEST_CASE("alerts: a Secret's credentials go only to the URL in that Secret") {
  const Json receiver = yaml("{spec: {url: 'https://other.example/'}}");
  const std::string pem = "-----BEGIN X";
  for (const LabelMap& credentials : {LabelMap{{"token", "a"}}, LabelMap{{"username", "a"}, {"password", "b"}},
                                      LabelMap{{"tls.crt", pem}, {"tls.key", pem}}}) {
    Json secret;
    for (const auto& [key, value] : credentials) secret["data"][key] = base64_encode(value);
    CHECK_FALSE(parse_endpoint(receiver, secret));
    secret["data"]["url"] = base64_encode("https://own.example/");
    CHECK(parse_endpoint(receiver, secret).value_or(Endpoint()).url == "https://own.example/");
  }
  Json only_ca;
  only_ca["data"]["ca.crt"] = base64_encode(pem);
  CHECK(parse_endpoint(receiver, only_ca));
}

TEST_CASE("alerts: wrong settings are named, and credentials are not quoted") {
  CHECK(parse_receiver(yaml("{spec: {groupWait: 2h}}")).error().message.starts_with("spec.groupWait"));
  CHECK(parse_receiver(yaml("{spec: {sites: 'a in'}}")).error().message.starts_with("spec.sites"));
  CHECK(parse_receiver(yaml("{spec: {labels: {site: x}}}")).error().message.starts_with("spec.labels"));
  const Json receiver = yaml("{spec: {type: Alertmanager, url: 'http://[::1]:9093/am/'}}");
  CHECK(parse_endpoint(receiver, Json())->url == "http://[::1]:9093/am/api/v2/alerts");
  for (const auto& [key, value] : LabelMap{
           {"token", "hidden\r\nHeader: x"}, {"url", "file:///hidden"}, {"password", "hidden"}, {"ca.crt", "hidden"}}) {
    Json secret;
    secret["data"][key] = base64_encode(value);
    const auto endpoint = parse_endpoint(receiver, secret);
    REQUIRE_FALSE(endpoint);
    CHECK(endpoint.error().message.find("hidden") == std::string::npos);
  }
}

}  // namespace skerry::alerts
