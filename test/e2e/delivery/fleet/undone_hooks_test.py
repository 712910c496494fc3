#!/usr/bin/env python3
"""An abort returns the hooks that stay, such as a Role or a database, to the previous commit with each tool, and deletes those that the commit has added."""
import base64

from e2e.delivery.fleet.tools import application, binding, crd, hook, layout, path_of, read
from e2e.delivery.gitops.applying import APPS, config_map, deployment, documents, resource
from fleet import Hub, Site
from lib import check, done

TOOLS = ["shop-ks", "shop-hr", "shop-argo", "shop-app"]
BOTH, AFTER = hook("pre-install,pre-upgrade"), hook("post-install,post-upgrade")
LOOKUP = """---
apiVersion: v1
kind: Secret
metadata: {name: password, annotations: {helm.sh/hook: "pre-install,pre-upgrade"}}
data:
  password: {{ lookup "v1" "Secret" .Release.Namespace "password" | dig "data" "password" (b64enc "initial") }}
  text: {{ b64enc "%s" }}
"""


def selecting(text):
    workload = deployment("web", replicas=0)
    for labels in workload["spec"]["selector"]["matchLabels"], workload["spec"]["template"]["metadata"]["labels"]:
        labels["text"] = text
    return workload


def files(text):
    is_bad = text == "bad"
    objects = [config_map("settings", text, BOTH), config_map("fixed", text, BOTH, immutable=True), deployment("db", text, BOTH, replicas=0), binding("reader", text, BOTH),
               resource("example.com/v1", "Pool", "pool", AFTER, spec={"text": text}), config_map("promoted", text, None if is_bad else hook("pre-install")),
               *([binding("added", "admin", AFTER)] if is_bad else [])]
    found = {name: content for tool in TOOLS for name, content in application(tool, objects, hub.git.url()).items()}
    found |= application("forced-ks", [selecting(text), resource("v1", "Secret", "ledger", immutable=is_bad)], hub.git.url(), force=is_bad)
    found |= application("role-argo", [binding("plain", text)], hub.git.url()) | application("lookup-hr", [], hub.git.url(), LOOKUP % text)
    if is_bad:
        found |= application("new-hr", [config_map("plain"), binding("added", "admin", BOTH)], hub.git.url())
    return found


def texts():
    def of(kind, namespace, name, *keys):
        value = read(oslo, kind, namespace, name)
        for key in keys:
            value = value[key] if value else None
        return value
    found = {of("Deployment", "forced-ks", "web", "spec", "selector", "matchLabels", "text"), of("RoleBinding", "role-argo", "plain", "roleRef", "name")}
    found.add(base64.b64decode(of("Secret", "lookup-hr", "password", "data", "text") or "").decode())
    for tool in TOOLS:
        found |= {of("ConfigMap", tool, name, "data", "value") for name in ("settings", "fixed", "promoted")}
        found |= {of("Deployment", tool, "db", "spec", "template", "spec", "containers", 0, "image"), of("RoleBinding", tool, "reader", "roleRef", "name"),
                  of("Pool", tool, "pool", "spec", "text")}
    return found


def added():
    return [namespace for namespace in [*TOOLS, "new-hr"] if read(oslo, "RoleBinding", namespace, "added")]


hub = Hub(layout() | {"root/pool.yaml": documents(crd("Pool"))})
oslo = Site(hub, "oslo", hub.token("oslo"))
hub.sees("oslo", "Healthy")
hub.push(files("good"))
hub.reaches("Complete")
check(texts() == {"good"}, f"the hooks are installed: {texts()}")

oslo.patch(path_of("Secret", "lookup-hr", "password") + "?fieldManager=operator", {"stringData": {"password": "rotated"}})
ledger = read(oslo, "Secret", "forced-ks", "ledger")["metadata"]["uid"]

hub.push(files("bad") | layout("1h"))
hub.until("the next commit changes and adds hooks", lambda: texts() == {"bad"} and len(added()) == 5)
hub.until("and locks a Secret", lambda: read(oslo, "Secret", "forced-ks", "ledger").get("immutable"))
hub.sees("oslo", "Healthy")
hub.push(application("shop-app", [config_map("other")], hub.git.url()) | application("lookup-hr", [config_map("other")], hub.git.url()))
hub.until("a further one drops the hooks of two charts", lambda: read(oslo, "ConfigMap", "lookup-hr", "other") and not read(oslo, "ConfigMap", "shop-app", "promoted"))
oslo.patch(path_of("ConfigMap", "shop-hr", "settings") + "?fieldManager=operator", {"data": {"token": "kept"}})
hub.do("abort")
hub.until("an abort restores them", lambda: texts() == {"good"})
hub.until("and deletes the added ones", lambda: not added())
check(read(oslo, "ConfigMap", "shop-hr", "settings")["data"].get("token") == "kept", "a value that a program has stored stays")
check(read(oslo, "Secret", "lookup-hr", "password")["data"]["password"] == base64.b64encode(b"rotated").decode(), "and so does one that a chart has looked up")
hub.until("the Secret that force has not replaced is reported", lambda: "cannot roll back Secret forced-ks/ledger" in str(oslo.must("GET", APPS + "ks.flux-system.forced-ks")))
check(read(oslo, "Secret", "forced-ks", "ledger")["metadata"]["uid"] == ledger, "and is not deleted")
oslo.must("DELETE", path_of("Secret", "forced-ks", "ledger"))
hub.push(files("good") | layout() | {"root/new-hr.yaml": None})
hub.reaches("Complete")
hub.sees("oslo", "Healthy")
check(texts() == {"good"}, "reverting the commit leaves them so")


def remembered():
    return oslo.must("GET", APPS + "hr.lookup-hr.lookup-hr")["status"]["progress"].get("copiedValues")


check(remembered(), "the looked-up value is remembered while a release has its hook")
for text in "abcdef":
    hub.push(application("lookup-hr", [config_map("other", text)], hub.git.url()))
    hub.until("a commit without the hook arrives", lambda text=text: (read(oslo, "ConfigMap", "lookup-hr", "other") or {}).get("data") == {"value": text})
    hub.reaches("Complete")
check(not remembered(), "and forgotten when none has")
done()
