#!/usr/bin/env python3
"""An abort leaves no hook of the bad commit in effect, and a commit can suspend a child."""
import json

from e2e.delivery.gitops.applying import APPS, config_map, deployment, documents, job, resource
from fleet import Hub, Site
from lib import MERGE, check, done
from remote_charts import manifest

CORE = "/api/v1/namespaces/default/"
JOBS = "/apis/batch/v1/namespaces/default/jobs/"
WEBHOOKS = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/"
NAMES = ("stuck", "running", "children")


def files(text, soak="0s"):
    till = deployment("till", replicas=0)
    till["spec"]["template"]["spec"]["containers"][0]["envFrom"] = [{"configMapRef": {"name": "env"}}]
    hooks = {name: [job(name, notes={"helm.sh/hook": "pre-upgrade"})] if text == "bad" else [] for name in NAMES}
    return {"fleet.yaml": json.dumps({"applications": [{"name": name, "path": name} for name in NAMES], "rollout": {"waves": [{"name": "all", "soak": soak}]}}),
            "stuck/a.yaml": documents(till, config_map("env", text, {"helm.sh/hook": "pre-install,pre-upgrade"}), *hooks["stuck"]),
            "running/a.yaml": documents(config_map("running", text), *hooks["running"]), "children/a.yaml": documents(config_map("children")),
            "argo/a.yaml": documents(config_map("argo", text), config_map("undone", text, {"helm.sh/hook": "pre-rollback"}))}


def child(**spec):
    application = resource("skerry.io/v1", "Application", "child", spec={"source": "own", "path": "child", "targetNamespace": "default", **spec})
    application["metadata"]["namespace"] = "kube-system"
    return {"children/child.yaml": documents(application)}


def value(name):
    return oslo.admin("GET", CORE + "configmaps/" + name)[1].get("data", {}).get("value")


def set_state(name, phase, state):
    pod, = hub.until(name + " has a pod", lambda: oslo.must("GET", CORE + "pods?labelSelector=job-name=" + name)["items"])
    container = {"name": "c", "image": "none", "imageID": "", "ready": False, "restartCount": 0, "state": state}
    oslo.patch(CORE + f"pods/{pod['metadata']['name']}/status", {"status": {"phase": phase, "containerStatuses": [container]}})


hub = Hub(files("good"))
oslo = Site(hub, "oslo", hub.token("oslo"))
hub.sees("oslo", "Healthy")
hub.push(child() | {"child/a.yaml": documents(config_map("child")), "children/source.yaml": manifest("Source", "kube-system/own", git={"url": hub.git.url()}),
                    "children/argo.yaml": manifest("Application", "argocd/argo", project="default", source={"repoURL": hub.git.url(), "path": "argo"},
                                                   destination={"server": "https://kubernetes.default.svc", "namespace": "default"}, syncPolicy={"automated": {}})})
hub.reaches("Complete")

hub.push(files("bad", "1h"))
set_state("stuck", "Pending", {"waiting": {"reason": "CreateContainerConfigError", "message": 'secret "db" not found'}})
set_state("running", "Running", {"running": {}})
hub.until("the bad commit is being applied", lambda: value("env") == value("argo") == "bad")
oslo.must("POST", WEBHOOKS, {"metadata": {"name": "down"}, "webhooks": [{
    "name": "down.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"], "clientConfig": {"service": {"namespace": "default", "name": "none"}},
    "matchConditions": [{"name": "env", "expression": "object.metadata.name == 'env'"}],
    "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["UPDATE"], "resources": ["configmaps"]}]}]})
hub.until("a webhook is down", lambda: oslo.admin("PATCH", CORE + "configmaps/env?dryRun=All", {"data": {"value": "x"}}, headers=MERGE)[0] != 200)
hub.do("abort")
hub.until("so the rollback is incomplete", lambda: "cannot roll back ConfigMap default/env" in oslo.must("GET", APPS + "stuck")["status"]["message"])
oslo.must("DELETE", WEBHOOKS + "down")
hub.until("a hook that could not start is deleted", lambda: oslo.admin("GET", JOBS + "stuck")[0] == 404)
hub.until("the ConfigMap that is a hook is rolled back", lambda: value("env") == value("argo") == "good")
hub.until("the rollback passes the hook that runs", lambda: oslo.must("GET", APPS + "running")["status"]["progress"]["occasion"] == "rollback")
check(oslo.admin("GET", JOBS + "running")[0] == 200, "and does not stop it")
check(value("undone") is None, "Argo CD has no rollback hooks")
set_state("running", "Succeeded", {"terminated": {"exitCode": 0}})

hub.push(files("good") | child(suspend=True))
hub.reaches("Complete")
check(oslo.must("GET", APPS + "child")["spec"]["suspend"], "a commit that suspends a child completes")
done()
