#!/usr/bin/env python3
"""A changed ConfigMap or Secret restarts the workloads that ask for it, once, also if the server was down."""
from lib import Server, check, done
from lib.workloads import APPS, CORE, events, ready_pods, workload

AUTO, STATE = {"reloader.stakater.com/auto": "true"}, "skerry.io/reload-state"
ENV = [{"configMapRef": {"name": "prices"}}, {"secretRef": {"name": "keys"}}]
SCRIPT = "echo $price $key; exec sleep 9999"
PATHS = {"web": APPS + "deployments/", "db": APPS + "statefulsets/", "agent": APPS + "daemonsets/",
         "canary": "/apis/argoproj.io/v1alpha1/namespaces/default/rollouts/"}
s = Server(node=True)


def output(name):
    logs = [s.admin("GET", CORE + f"pods/{pod['metadata']['name']}/log", raw=True)[1] for pod in ready_pods(s, name)]
    return b"".join(logs).decode().strip()


def set_price(price):
    s.patch(CORE + "configmaps/prices", {"data": {"price": price}})


def state(name):
    return s.must("GET", PATHS.get(name, APPS + "deployments/") + name)["metadata"].get("annotations", {}).get(STATE)


def versions(name):
    return len(s.must("GET", APPS + "replicasets?labelSelector=app=" + name)["items"])


s.must("POST", CORE + "configmaps", {"metadata": {"name": "prices"}, "data": {"price": "1"}})
s.must("POST", CORE + "secrets", {"metadata": {"name": "keys"}, "stringData": {"key": "a"}})
for name, path in PATHS.items():
    body = workload(name, SCRIPT, None if name == "agent" else 1, AUTO, envFrom=ENV)
    if name == "canary":
        body = {**body, "apiVersion": "argoproj.io/v1alpha1", "kind": "Rollout", "spec": {**body["spec"], "strategy": {"canary": {}}}}
    s.must("POST", path, body)
s.must("POST", APPS + "deployments", workload("undone", SCRIPT, 1, {**AUTO, "deployment.reloader.stakater.com/pause-period": "1h"}, envFrom=ENV))
s.must("POST", APPS + "deployments", workload("plain", SCRIPT, envFrom=ENV))
s.must("POST", APPS + "deployments", workload("patient", SCRIPT, 0, {**AUTO, "deployment.reloader.stakater.com/pause-period": "1h"}, envFrom=ENV))
s.must("POST", APPS + "deployments", workload("typo", SCRIPT, 0, {"reloader.stakater.com/auto": "yes"}))
s.until("all run", lambda: [output(name) for name in (*PATHS, "plain", "undone")] == ["1 a"] * 6
        and all(state(name) for name in (*PATHS, "patient", "undone")))
check(versions("web") == 1 and not state("plain"), "the annotation alone restarts nothing, and other workloads are not written")
s.until("a bad value is named", lambda: any("typo: reloader.stakater.com/auto" in event for event in events(s, "InvalidAnnotation")))

set_price("2")
s.until("a changed ConfigMap restarts all four kinds", lambda: [output(name) for name in PATHS] == ["2 a"] * 4)
s.patch(CORE + "secrets/keys", {"stringData": {"key": "b"}})
s.until("and so does a Secret", lambda: [output(name) for name in PATHS] == ["2 b"] * 4)
check((versions("web"), output("plain"), versions("patient")) == (3, "1 a", 1), "once each, and neither the plain nor the paused workload")
check(any("secret/keys" in event for event in events(s, "Reloaded")), "an event names the cause")

waiting = state("patient")
s.kubectl("set", "env", "deployment/patient", "version=2")
s.until("a rollout after the change makes the restart unnecessary", lambda: state("patient") != waiting and versions("patient") == 2)
check("last-reloaded-from" not in str(s.must("GET", APPS + "deployments/patient")["spec"]), "so its template is left alone")

waiting = state("undone")
s.patch(APPS + "deployments/undone", {"spec": {"template": {"spec": {"nodeSelector": {"nowhere": "true"}}}}})
s.until("so does a rollout that gets stuck", lambda: state("undone") != waiting and versions("undone") == 2)
s.kubectl("rollout", "undo", "deployment/undone")
s.kubectl("annotate", "deployment", "undone", "deployment.reloader.stakater.com/pause-period-")
s.until("when it is undone, the old pod is restarted after all", lambda: output("undone") == "2 b")

s.patch(APPS + "deployments/web", {"metadata": {"annotations": {"deployment.reloader.stakater.com/pause-period": "1h"}}})
set_price("3")
before = state("web")
s.kubectl("annotate", "deployment", "web", STATE + "-")
s.until("a state that is removed during a pause returns", lambda: state("web") == before)
s.kill()
s.start()
s.kubectl("annotate", "deployment", "web", "deployment.reloader.stakater.com/pause-period-")
s.until("a restart that was due is made after a crash", lambda: [output(name) for name in PATHS] == ["3 b"] * 4)
check(versions("web") == 4, "with one restart")

s.namespace("tools")
reloader = workload("reloader", replicas=0, image="registry.example/stakater/reloader:v1.4.0")
s.must("POST", "/apis/apps/v1/namespaces/tools/deployments", reloader)
set_price("4")
s.until("an image of Reloader's name without its rights turns nothing off", lambda: output("web") == "4 b")
s.kubectl("create", "clusterrolebinding", "reloader", "--clusterrole=edit", "--serviceaccount=tools:default")
set_price("5")
s.until("with its rights, the restarts are left to Reloader", lambda: not state("web"))
check(versions("web") == 5, "and Skerry has made none")
s.must("DELETE", "/apis/apps/v1/namespaces/tools/deployments/reloader")
s.until("after its removal Skerry resumes", lambda: state("web"))
set_price("6")
s.until("and restarts again", lambda: output("web") == "6 b")

current = state("web")
s.kubectl("rollout", "undo", "deployment/web")
s.until("an undo does not bring old digests back", lambda: state("web") == current)
check(versions("web") == 6, "so no further rollout follows it")
s.stop()
s.argv += ["--disable", "reloader"]
s.start()
s.until("when it is disabled, its annotation is removed", lambda: not state("web") and not state("canary"))
done()
