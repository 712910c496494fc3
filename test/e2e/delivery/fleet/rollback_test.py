#!/usr/bin/env python3
"""A hub's rollback restores all that it can, waits for nothing that the aborted commit broke, and reports the rest."""
import json

from e2e.delivery.gitops.applying import APPS, chart_archive, config_map, deployment, documents, helm_chart, job, resource
from hubs import Hubs, url_of
from lib import Lan, check, done

MAPS = "/api/v1/namespaces/default/configmaps/"
EXTRAS = [f"extra-{n}" for n in range(8)]
DEAD_WEBHOOK = resource("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", "dead", {"skerry.io/wave": "1"}, webhooks=[{
    "name": "dead.shop.example", "sideEffects": "None", "admissionReviewVersions": ["v1"], "clientConfig": {"service": {"namespace": "default", "name": "none"}},
    "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "default"}},
    "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["*"], "resources": ["configmaps"]}]}])


def definition(*versions):
    return resource("apiextensions.k8s.io/v1", "CustomResourceDefinition", "offers.shop.example", spec={
        "group": "shop.example", "scope": "Namespaced", "names": {"kind": "Offer", "plural": "offers"},
        "versions": [{"name": name, "served": True, "storage": name == versions[-1], "schema": {"openAPIV3Schema": {"type": "object"}}} for name in versions]})


def commit(text, soak, base, till):
    applications = [{"name": "base", "path": "base"}, {"name": "till", "path": "till", "dependsOn": ["base"]}, {"name": "log", "path": "log", "prune": False}]
    hooks = [config_map(phase, text, {"helm.sh/hook": phase}) for phase in ("pre-upgrade", "pre-rollback")]
    hubs.push({"fleet.yaml": json.dumps({"applications": applications, "rollout": {"waves": [{"name": "all", "soak": soak}]}}),
               "base/a.yaml": documents(config_map("base", text), deployment("db", replicas=0, notes={"skerry.io/wave": "-1"}), *base),
               "log/a.yaml": documents(resource("v1", "Secret", text)),
               "till/a.yaml": documents(config_map("till", text), *hooks, *till)})


def get(path):
    code, found = site.ask("GET", path)
    return found if code == 200 else {}


def value(name):
    return get(MAPS + name).get("data", {}).get("value")


def reason(name):
    return get(APPS + name).get("status", {}).get("conditions", [{}])[0].get("reason")


lan = Lan()
hubs = Hubs(lan, 1)
commit("good", "0s", [definition("v1")], [])
hubs.reaches("Complete")
site = hubs.start_site("shop", url_of(hubs.alive[0]))
hubs.sees("shop", "Healthy")
site.ask("POST", MAPS, config_map("adopted"))

commit("bad", "1h", [definition("v1", "v2"), *map(config_map, [*EXTRAS, "adopted"])], [DEAD_WEBHOOK, job("hangs", notes={"helm.sh/hook": "post-upgrade"})])
lan.until("the bad commit is applied up to a hook that hangs", lambda: get("/apis/batch/v1/namespaces/default/jobs/hangs"))
check(site.ask("POST", MAPS, config_map("probe"))[0] == 500, "and its webhook rejects ConfigMaps")
lan.until("an Application without pruning has a new object", lambda: get("/api/v1/namespaces/default/secrets/bad"))
hubs.do("abort")
lan.until("both Applications are rolled back", lambda: value("base") == value("till") == "good" and reason("till") == "Synced")
check((value("pre-upgrade"), value("pre-rollback")) == ("bad", "good"), "with rollback hooks, and without upgrade hooks")
lan.until("what the commit added is pruned, beyond pruneLimit", lambda: not any(map(value, EXTRAS)))
check(value("adopted"), "what it adopted stays")
lan.until("the CRD that cannot go back is reported", lambda: reason("base") == "RollbackIncomplete")
lan.until("also at the hub", lambda: "offers.shop.example" in json.dumps(hubs.status("shop")))
lan.until("so is an object that may not be pruned", lambda: "cannot roll back Secret default/bad" in get(APPS + "log")["status"]["message"])

commit("fixed", "0s", [definition("v1", "v2")], [])
hubs.reaches("Complete")
lan.until("the next commit is an upgrade", lambda: value("pre-upgrade") == "fixed" and reason("base") == "Synced")

chart = helm_chart("early", chart_archive([config_map("early")]), targetNamespace="later")
chart["metadata"]["annotations"] = {"skerry.io/health": "ignore"}
commit("early", "0s", [definition("v1", "v2")], [chart])
lan.until("a chart lacks its namespace", lambda: reason("helm-early") == "DryRunFailed" and reason("till") == "Synced")
lan.until("and the hub knows", lambda: "later" in json.dumps(hubs.status("shop").get("applications")))
check(hubs.status()["state"] == "Progressing", "that does not stop the rollout")
site.ask("POST", "/api/v1/namespaces", {"metadata": {"name": "later"}})
hubs.reaches("Complete")
done()
