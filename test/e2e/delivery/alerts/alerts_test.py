#!/usr/bin/env python3
"""Every alert makes an event, a metric and a notification to a webhook and to Alertmanager, and is resolved."""
import json
import socket
import time
from datetime import datetime

from e2e.delivery.alerts.receivers import RECEIVERS, Alertmanager, Webhook, receiver
from e2e.delivery.fleet.fleet import Hub, config_map
from e2e.delivery.fleet.simulated import Simulated, trust
from lib import SKERRY, check, done, sh

NORTH = ["north-1", "north-2", "north-3"]
QUICK = {"groupWait": "1s", "groupInterval": "1s"}
TEXT = '<!channel> {{ .Bad }} "x\\y"'

LAYOUT = json.dumps({"applications": [{"name": "menu", "path": "menu"}]})

hub = Hub({"fleet.yaml": LAYOUT, "menu/a.yaml": config_map("menu", "one")})
chat, outages, manager = Webhook(tls=True, authorization="Bearer letmein"), Webhook(), Alertmanager()
silent = socket.create_server(("127.0.0.1", 0))


def listed(*flags):
    return json.loads(hub.do("alerts", "-o", "json", *flags))


def receiver_is(name, state, words=""):
    def holds():
        status = hub.admin("GET", f"{RECEIVERS}/{name}")[1].get("status", {})
        return isinstance(status, dict) and status.get("state") == state and words in status.get("message", "")
    hub.until(f"receiver {name} is {state} {words}", holds)


def events(reason):
    found = hub.must("GET", "/api/v1/events?fieldSelector=reason=" + reason)["items"]
    return sorted(event["involvedObject"]["name"] for event in found for _ in range(event["count"]))


def has_metric(line):
    text = hub.admin("GET", "/metrics", raw=True)[1]
    return line in (text.decode() if isinstance(text, bytes) else text).splitlines()


def at_alertmanager(alert):
    return [one for one in manager.alerts() if one["labels"]["alertname"] == alert]


check("No alerts are firing" in hub.do("alerts"), "a new hub has no alerts")
check(hub.admin("POST", RECEIVERS, receiver("bad", url="ftp://127.0.0.1"))[0] == 422, "a URL that is not HTTP is refused")
check(hub.call("GET", "/v1-skerry/hub/alerts", token=hub.account_token())[0] == 403, "alerts need the right to list Sites")

hub.push({"hub/chat.yaml": json.dumps(receiver("chat", secretRef={"name": "chat"}, labels={"hub": "test"}, **QUICK))})
hub.must("POST", "/apis/skerry.io/v1/namespaces/kube-system/applications",
         {"apiVersion": "skerry.io/v1", "kind": "Application", "metadata": {"name": "hub"}, "spec": {"source": "gitops", "path": "hub"}})
receiver_is("chat", "Invalid", "Secret kube-system/chat")
SECRETS = "/api/v1/namespaces/kube-system/secrets"
hub.must("POST", SECRETS, {"metadata": {"name": "chat"}, "stringData": {"url": chat.url + "/hidden", "token": "letmein\n"}})
hub.must("POST", SECRETS, {"metadata": {"name": "git"}, "stringData": {"token": "for another server"}})
hub.must("POST", RECEIVERS, receiver("borrowed", url=outages.url, secretRef={"name": "git"}, **QUICK))
receiver_is("borrowed", "Invalid", "only sent to its own key url")
hub.must("POST", RECEIVERS, receiver("manager", type="Alertmanager", url=manager.url, labels={"hub": "test"}, repeatInterval="2s", **QUICK))
hub.must("POST", RECEIVERS, receiver("silent", url="http://127.0.0.1:%d" % silent.getsockname()[1], timeout="60s", **QUICK))
hub.must("POST", RECEIVERS, receiver("outages", url=outages.url, alerts=["SiteOffline"], groupWait="10s", groupInterval="1s"))

context = trust(hub)
sites = {name: Simulated(context, name, hub.token(name, region=name[:5])) for name in [*NORTH, "south-1"]}
for name, site in sites.items():
    site.connect().follow(hub.revision)
    hub.sees(name, "Healthy")
south = sites["south-1"]

south.report(causes=[{"severity": "Critical", "reason": "CrashLoop", "message": "Pod db exited with code 3", "log": [TEXT + "\x1b[2J\n"]}],
             backups=[{"namespace": "default", "name": "daily", "stale": True, "lastSuccessTime": "2020-01-01T00:00:00Z"}],
             certificates=[{"name": "default/shop", "notAfter": "2021-01-01T00:00:00Z", "expiring": True}])
receiver_is("chat", "Failing", "certificate")
check(not chat.messages and "hidden" not in hub.do("alerts") + hub.tail(100000), "an untrusted webhook gets nothing, and its URL stays secret")
hub.patch(SECRETS + "/chat", {"stringData": {"ca.crt": chat.ca}})
FAULTS = {"SiteDegraded": TEXT, "BackupStale": "default/daily last succeeded at 2020", "CertificateExpiring": "default/shop is valid until 2021"}
for alert, words in FAULTS.items():
    message = hub.until(f"{alert} reaches the webhook while another receiver hangs", lambda alert=alert: chat.about(alert))[0]
    check(words in message["alerts"][0]["annotations"]["description"], "with its cause")
    check(message["text"] == f"{alert} region=south: firing for 1 site (south-1)", "and a headline without the site's text")
    found = hub.until("it reaches Alertmanager", lambda alert=alert: at_alertmanager(alert))[0]
    check(found["labels"] == {"alertname": alert, "site": "south-1", "region": "south", "severity": "warning", "hub": "test"}, "with its labels")
    real = hub.until("Alertmanager calls its own webhook", lambda alert=alert: manager.webhook.about(alert))[0]
    check(set(message) == {*real, "text"} and set(message["alerts"][0]) == set(real["alerts"][0]), "the hub's webhook has the same fields")
    check(message["alerts"][0]["fingerprint"] == real["alerts"][0]["fingerprint"] and message["commonLabels"] == real["commonLabels"]
          and message["commonAnnotations"]["description"] == real["commonAnnotations"]["description"], "and the same fingerprint and common values")
    hub.until("it is an event", lambda alert=alert: events(alert) == ["south-1"])
    check(has_metric(f'skerry_site_alert{{alert="{alert}",site="south-1"}} 1'), "and a metric")
check(has_metric('skerry_site_backup_timestamp_seconds{site="south-1"} 1577836800'), "the backup's time is a metric")
receiver_is("chat", "Ready")
table = hub.do("alerts")
print(table)
check(TEXT in table and "\x1b" not in table and "Alertmanager" in table, "hub alerts lists alerts and receivers, without control characters")
check(len(listed()["alerts"]) == 3 and not listed("-l", "region=north")["alerts"], "it selects sites by label")

manager.stop()
receiver_is("manager", "Failing")
manager.start()
hub.until("a restarted Alertmanager gets the alerts again", lambda: len(manager.alerts()) == 3)

for name in NORTH:
    sites[name].connect("&heartbeat=1").socket.close()
    time.sleep(1)
hub.until("the outage is reported", lambda: outages.messages)
check(outages.summaries("SiteOffline") == [("firing", NORTH)], "in one message, although the sites dropped out one by one")
hub.until("Alertmanager has the sites", lambda: len(at_alertmanager("SiteOffline")) == 3)
hub.until("each site has an event", lambda: events("SiteOffline") == NORTH)
check(has_metric('skerry_site_online{site="north-1"} 0') and has_metric('skerry_site_online{site="south-1"} 1'), "and a metric")

before, started = len(chat.about("SiteDegraded")), [alert["startsAt"] for alert in listed()["alerts"]]
hub.stop()
hub.start()
hub.until("the hub listens again", lambda: open(hub.log).read().count("listening for sites") == 2)
hub.until("and has read its state", lambda: [alert["startsAt"] for alert in hub.admin("GET", "/v1-skerry/hub/alerts")[1].get("alerts", [])] == started)
for site in sites.values():
    site.connect(facts=b"")
hub.until("the outage is resolved", lambda: len(outages.messages) > 1)
check(outages.summaries("SiteOffline") == [("firing", NORTH), ("resolved", NORTH)], "in one message, and the restart repeated nothing")
check(len(chat.about("SiteDegraded")) == before and events("SiteDegraded") == ["south-1"], "neither messages nor events")
hub.until("the end is an event", lambda: events("SiteOfflineResolved") == NORTH)

chat.status = 503
south.report(causes=[], backups=[], certificates=[])
receiver_is("chat", "Failing", "HTTP status 503")
chat.status = 200
for alert in FAULTS:
    hub.until(f"{alert} is resolved after a retry", lambda alert=alert: chat.summaries(alert) == [("firing", ["south-1"]), ("resolved", ["south-1"])])
hub.until("Alertmanager resolves everything", lambda: manager.alerts() == [])
hub.until("and passes that on", lambda: "resolved" in dict(manager.webhook.summaries("SiteOffline")))
notes = {(one["status"], "expiry" in one["annotations"]) for message in manager.webhook.messages for one in message["alerts"]}
check(notes == {("firing", True), ("resolved", False)}, "only the hub's resolution removes the note about expiry")

south.report(causes=[{"severity": "Unknown", "reason": "NotChecked", "message": "Cannot read the servers"}])
hub.sees("south-1", "Unknown", "Cannot read the servers")
hub.until("missing information is an alert", lambda: chat.about("SiteHealthUnknown"))
south.report(causes=[])
hub.must("POST", RECEIVERS, receiver("typo", url=outages.url, sites="region=nort"))
receiver_is("typo", "Ready", "matches no site")

hub.push({"fleet.yaml": "applications: 7"})
hub.until("a Failed Fleet is sent with its cause", lambda: hub.revision in json.dumps(chat.about("FleetFailed")) and at_alertmanager("FleetFailed"))
check(has_metric("skerry_fleet_failed 1") and has_metric("skerry_fleet_rollout_stopped 0"), "and is a metric")
hub.do("pause")
hub.until("the Fleet is paused", lambda: hub.status()["state"] == "Paused")
check("problem" in hub.status() and "RolloutFailed" in sh(SKERRY, "status", "-o", "json", *hub.own, check=False).stdout, "a pause does not hide that")
hub.do("resume")
hub.push({"fleet.yaml": LAYOUT, "menu/a.yaml": config_map("menu", "two")})
hub.until("a valid commit resolves it", lambda: chat.about("FleetFailed")[-1]["status"] == "resolved")
hub.reaches("Progressing")
hub.do("abort")
message = hub.until("a stopped rollout is sent", lambda: chat.about("RolloutStopped"))[0]
check(message["groupLabels"]["revision"] == hub.revision and has_metric("skerry_fleet_rollout_stopped 1"), "with its revision, and is a metric")
hub.until("it is an event, and reaches Alertmanager", lambda: events("RolloutStopped") == ["default"] and at_alertmanager("RolloutStopped"))
hub.push({"menu/a.yaml": config_map("menu", "three")})
hub.until("the next commit resolves it", lambda: chat.about("RolloutStopped")[-1]["status"] == "resolved")

hub.must("POST", RECEIVERS, receiver("watchdog", type="Alertmanager", url=manager.url, alerts=["Watchdog"], **QUICK))
watchdog = hub.until("a receiver that names Watchdog gets it", lambda: at_alertmanager("Watchdog"))[0]
ends, updated = (datetime.fromisoformat(watchdog[key][:19]) for key in ("endsAt", "updatedAt"))
check((ends - updated).total_seconds() <= 300 and not chat.about("Watchdog"), "it ends after 5 minutes of silence, and no other receiver gets it")

hub.must("DELETE", RECEIVERS + "/outages")
hub.until("a deleted receiver leaves no state", lambda: hub.admin("GET", "/api/v1/namespaces/kube-system/configmaps/hub-alerts-outages")[0] == 404)
done()
