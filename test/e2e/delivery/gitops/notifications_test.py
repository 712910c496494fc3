#!/usr/bin/env python3
"""Webhooks start a fetch on a single cluster, and Flux's Alerts report the results to their Providers."""
import contextlib
import hashlib
import hmac
import http.client
import http.server
import json
import threading

from e2e.delivery.alerts.receivers import Alertmanager
from e2e.delivery.fleet.remote_charts import Charts
from e2e.delivery.gitops.follower import Follower, config, git, manifest
from lib import check, done

GROUP = "notification.toolkit.fluxcd.io/v1beta2"
received, failing = [], set()


class Recorder(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        fails = self.path in failing
        if not fails:
            received.append((self.path, self.headers, body))
        self.send_response(503 if fails else 200)
        self.end_headers()

    def log_message(self, *_):
        pass


recorder = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Recorder)
threading.Thread(target=recorder.serve_forever, daemon=True).start()
URL, alertmanager = f"http://127.0.0.1:{recorder.server_port}", Alertmanager()


def messages(path):
    return [json.loads(body) for to, _, body in received if to == path]


def results(path):
    return [(event["severity"], event["metadata"]["revision"].split(":")[-1]) for event in messages(path)]


def create(kind, name, ns="flux-system", token=None, group=GROUP, **spec):
    path = f"/apis/{group}/namespaces/{ns}/{kind.lower().replace('ory', 'orie')}s"
    body = {"apiVersion": group, "kind": kind, "metadata": {"name": name}, "spec": spec}
    s.until(f"{kind} {name} is created", lambda: (s.call("POST", path, body, token=token) if token else s.admin("POST", path, body))[0] == 201)


def notify(name, provider_type, address, alert=None, **provider):
    create("Provider", name, type=provider_type, address=address, **provider)
    create("Alert", name, providerRef={"name": name}, eventSources=[{"kind": "Kustomization", "name": "apps"}], **alert or {})


def condition(kind, name, of_type, ns="flux-system"):
    status = s.get(f"/apis/{GROUP}/namespaces/{ns}/{kind}/{name}").get("status", {})
    return "".join(one["message"] for one in status.get("conditions", []) if one["type"] == of_type)


def failures(name, ns="flux-system"):
    events = s.get(f"/api/v1/namespaces/{ns}/events?fieldSelector=reason=NotificationDispatchFailed,involvedObject.name={name}")["items"]
    return " ".join(event["message"] for event in events)


def signature(body, token=b"sesame"):
    return "sha256=" + hmac.new(token, body, "sha256").hexdigest()


def hook(path="/hook", token=b"sesame", event="push", headers=None):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", 9292, timeout=60)) as connection:
        connection.request("POST", path, b"{}", {"X-Hub-Signature-256": signature(b"{}", token), "X-GitHub-Event": event, **(headers or {})})
        response = connection.getresponse()
        return response.status, response.read().decode().strip()


def push(text, path="/hook"):
    commit = git.commit({"apps/a.yaml": text})
    check(hook(path) == (200, "accepted"), "a signed webhook is accepted")
    return commit


def secret(ns, name, **data):
    s.must("POST", f"/api/v1/namespaces/{ns}/secrets", {"metadata": {"name": name}, "stringData": data})


first = git.commit({"apps/a.yaml": config("price", "1"), "cluster/source.yaml": manifest(
    "source.toolkit.fluxcd.io/v1", "GitRepository", "apps", ns="flux-system", spec={"url": git.url(), "interval": "24h", "ref": {"branch": "main"}})})
s = Follower("--gitops", git.url(), "--gitops-path", "cluster", "--gitops-interval", "24h", "--gitops-webhook-address", "127.0.0.1:9292")
s.becomes("the cluster's directory is applied", "Synced")

print("configuration")
notify("signed", "generic-hmac", URL + "/unused", {"eventMetadata": {"cluster": "north"}}, secretRef={"name": "signed"})
s.until("an Alert names its Provider's missing Secret", lambda: 'no Secret "signed"' in condition("alerts", "signed", "Invalid"))
secret("flux-system", "signed", address=URL + "/signed\n", token="sesame", headers="X-Team: shops")
s.until("and is ready once that exists", lambda: condition("alerts", "signed", "Ready"))
secret("flux-system", "token", token="sesame")
notify("commits", "github", URL + "/shop/fleet", secretRef={"name": "token"})
notify("errors", "alertmanager", alertmanager.url + "/api/v2/alerts", {"eventSeverity": "error"})
notify("down", "discord", "http://127.0.0.1:9/credential?key=credential")
notify("pager", "pagerduty", URL)
s.until("an unsupported type is named", lambda: '"pagerduty"' in condition("providers", "pager", "Unsupported"))

print("results")
create("Kustomization", "apps", group="kustomize.toolkit.fluxcd.io/v1", path="apps", interval="24h", targetNamespace="default",
       sourceRef={"kind": "GitRepository", "name": "apps"})
s.until("a success is sent", lambda: results("/signed") == [("info", first)])
_, headers, body = next(request for request in received if request[0] == "/signed")
check(headers["X-Signature"] == signature(body) and headers["X-Team"] == "shops", "with its signature and the Secret's headers")
check(json.loads(body)["metadata"]["cluster"] == "north", "and the Alert's metadata")
message = s.until("a Provider that is down causes an event", lambda: failures("down"))
check("credential" not in message, "which does not reveal its URL: " + message)

check(hook()[0] == hook(token=b"")[0] == 401, "without the Secret, no webhook is accepted")
secret("kube-system", "gitops-webhook", token="sesame\n")
check(hook(token=b"wrong")[0] == 401, "a wrong signature is refused")
check(hook(headers={"Content-Length": str((1 << 20) + 1)})[0] == 413, "and so is a body above 1 MiB")
failing.add("/signed")
broken = push("kind: [")
s.becomes("the webhook reaches the Source of --gitops", "Synced", broken)
s.until("the commit gets the status failure", lambda: [one["state"] for one in messages("/api/v3/repos/shop/fleet/statuses/" + broken)] == ["failure"])
s.until("Alertmanager has only the error", lambda: [alert["labels"]["alertname"] for alert in alertmanager.alerts()] == ["FluxKustomizationBuildfailed"])
s.until("a failed delivery is reported", lambda: "503" in failures("signed"))
fixed = push(config("price", "2"))
s.until("a push right after another is applied too", lambda: s.value("price") == "2")
failing.clear()
expected = [("info", first), ("error", broken), ("info", fixed)]
s.until("the Provider gets what it has missed, in order", lambda: results("/signed") == expected)

print("a chart that cannot be fetched")
for kind, name in (("HelmRelease", "till"), ("HelmChart", "flux-system-till")):
    create("Provider", name, type="generic", address=f"{URL}/{kind}")
    create("Alert", name, providerRef={"name": name}, eventSeverity="error", eventSources=[{"kind": kind, "name": name}])
create("HelmRepository", "charts", group="source.toolkit.fluxcd.io/v1", url=Charts("1.0.0").url)
create("HelmRelease", "till", group="helm.toolkit.fluxcd.io/v2", interval="24h",
       chart={"spec": {"chart": "till", "version": "1.2.3", "sourceRef": {"kind": "HelmRepository", "name": "charts"}}})
s.until("both Alerts get one error", lambda: results("/HelmRelease") == results("/HelmChart") == [("error", "1.2.3")])
RELEASE = "/apis/helm.toolkit.fluxcd.io/v2/namespaces/flux-system/helmreleases/till"
for version, ready in (("1.0.0", "True"), ("2.0.0", "False")):
    s.patch(RELEASE, {"spec": {"chart": {"spec": {"version": version}}}})
    s.until(f"with version {version}, Ready is {ready}",
            lambda ready=ready: ("Ready", ready) in [(one["type"], one["status"]) for one in s.get(RELEASE)["status"]["conditions"]])
s.until("an upgrade to a missing version is sent too", lambda: results("/HelmRelease")[1:] == [("error", "2.0.0")])

print("tenants")
s.namespace("shop")
tenant = s.account_token("shop", "clerk", "cluster-admin")
create("Provider", "own", "shop", tenant, type="generic", address=URL + "/tenant")
create("Alert", "own", "shop", tenant, providerRef={"name": "own"},
       eventSources=[{"kind": "HelmRepository", "name": "*"}, {"kind": "Kustomization", "name": "*", "namespace": "flux-system"}])
s.until("a tenant's Alert cannot select another namespace", lambda: "its own namespace" in condition("alerts", "own", "IgnoredFields", "shop"))
create("HelmRepository", "one", "shop", tenant, "source.toolkit.fluxcd.io/v1", url=git.base)
s.until("its Provider cannot reach a private address", lambda: "skerry.io/source-hosts" in failures("own", "shop"))
s.kubectl("annotate", "namespace", "shop", "skerry.io/source-hosts=127.0.0.1")
create("HelmRepository", "two", "shop", tenant, "source.toolkit.fluxcd.io/v1", url=git.base)
s.until("until an administrator allows it", lambda: messages("/tenant"))

print("a restart, and a Receiver")
s.stop()
s.start()
create("Receiver", "git", type="github", events=["push"], secretRef={"name": "token"}, resources=[{"kind": "GitRepository", "name": "apps"}])
path = "/hook/" + hashlib.sha256(b"sesame" + b"git" + b"flux-system").hexdigest()
s.until("a Receiver has the path that Flux gives it", lambda: path in json.dumps(s.get(f"/apis/{GROUP}/namespaces/flux-system/receivers/git")))
check(hook(path, b"wrong")[0] == 401 and hook(path, event="issues") == (200, "the event is ignored"), "it checks the signature and the event")
expected.append(("info", push(config("price", "3"), path)))
s.until("it starts a fetch, and the restart has sent nothing again", lambda: results("/signed") == expected)
check([event["involvedObject"]["name"] for event in messages("/tenant")] == ["two"], "the tenant got only its own event")
check(any(hook(token=b"wrong")[0] == 429 for _ in range(500)), "requests are limited")
done()
