#!/usr/bin/env python3
"""Install hooks and Jobs run once for each release, whichever Application has it and wherever it is rendered."""
import json
import re

from e2e.delivery.gitops.applying import APPS, CHARTS, chart_archive, config_map, deployment, documents, finish_pods, helm_chart, job, resource
from fleet import Hub, Site
from git_server import GitServer
from lib import IP, check, done

CHART = "{apiVersion: v2, name: top, version: 1.0.0}"
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}


def release(name):
    return [deployment(name, replicas=0), *(job(f"{name}-{event}", notes={"helm.sh/hook": "pre-" + event}) for event in ("install", "upgrade"))]


def files(name="first", namespace="default"):
    applications = [{"name": name, "path": "chart", "targetNamespace": namespace, "helm": {"releaseName": "till"}, "pruneLimit": "100%"},
                    {"name": name + "-jobs", "path": "jobs"}, *({"name": other, "path": other} for other in ("children", "packed", "spare", "extra", "more"))]
    chart = chart_archive([*release("child"), config_map("mode", "{{ .Release.IsInstall }}"), resource("v1", "PersistentVolumeClaim", "data", spec=CLAIM)])
    return {"fleet.yaml": json.dumps({"applications": applications, "rollout": {"waves": [{"name": "all", "soak": "0s"}]}}),
            "children/a.yaml": documents(helm_chart("child", chart, targetNamespace=namespace))}


def answer(application, choice, path=None):
    """On the object at `path`, or on the Application."""
    question = hub.until(application + " asks", lambda: re.search(r"with (\S+)=skip(-\S+) or", oslo.must("GET", APPS + application)["status"]["message"]))
    oslo.patch(path or APPS + application, {"metadata": {"annotations": {question[1]: choice + question[2]}}})


def runs_of(commit, *answers):
    runs.clear()
    hub.push(commit)
    for one in answers:
        answer(*one)
    hub.reaches("Complete")
    return sorted(runs)


def value(namespace, name):
    return oslo.must("GET", f"/api/v1/namespaces/{namespace}/configmaps/{name}")["data"]["value"]


hub = Hub({"fleet.yaml": "applications: [{name: spare, path: spare}]", **{name + "/a.yaml": documents(config_map(name)) for name in ("spare", "extra", "more")}})
oslo = Site(hub, "oslo", hub.token("oslo"))
hub.sees("oslo", "Healthy")
oslo.must("POST", "/api/v1/namespaces", {"metadata": {"name": "other"}})
runs = finish_pods(oslo)
SEED = documents(job("seed", ttlSecondsAfterFinished=0))
ran = runs_of(files() | {"chart/Chart.yaml": CHART, "chart/templates/a.yaml": documents(*release("till")), "jobs/a.yaml": documents(config_map("jobs")), "jobs/seed.yaml": SEED,
                         "packed/Chart.yaml": CHART, "packed/charts/till.tgz": chart_archive([config_map("packed", "{{ .Release.IsUpgrade }}")])})
check(ran == ["child-install", "seed", "till-install"], f"the releases are installed: {ran}")
hub.until("the Job's TTL deletes it", lambda: oslo.admin("GET", "/apis/batch/v1/namespaces/default/jobs/seed")[0] == 404)

ran = runs_of(files("second") | {"packed/values.yaml": "changed: true"})
check(ran == ["till-upgrade"], f"renamed applications run neither install hooks nor completed Jobs: {ran}")
check(value("default", "packed") == "true", "a packed dependency sees that it is upgraded")
hub.until("the former ones are gone", lambda: all(oslo.admin("GET", APPS + name)[0] == 404 for name in ("first", "first-jobs")))
check(runs_of({"jobs/seed.yaml": None, "spare/seed.yaml": SEED}) == [], "a Job that moves to another application does not run again")
check(runs_of({"jobs/seed.yaml": SEED, "spare/seed.yaml": None}) == [], "nor when it moves back")
runs_of({"jobs/seed.yaml": None})
check(runs_of({"jobs/seed.yaml": SEED}) == ["seed"], "but one that is removed and added again does")

ran = runs_of(files("second", "other"), ("helm-child", "run", CHARTS + "child"))
check(ran == ["child-install", "till-upgrade"] and value("other", "mode") == "true", f"in another namespace, only a release with new claims asks, and is installed: {ran}")
ran = runs_of(files("second"))
check(ran == ["child-upgrade", "till-upgrade"] and value("default", "mode") == "false", f"unless its claim is there already: {ran}")


def guarded(namespace, notes=None):
    hooks = job("guarded-{{ .Release.IsInstall }}", notes={"helm.sh/hook": "pre-{{ ternary `install` `upgrade` .Release.IsInstall }}"})
    chart = helm_chart("guarded", chart_archive([config_map("guarded"), hooks]), targetNamespace=namespace)
    chart["metadata"]["annotations"] = notes or {}
    return {"children/c.yaml": documents(chart)}


check(runs_of(guarded("default")) == ["guarded-true"], "a chart without storage renders its install hook only for an installation")
check(runs_of(guarded("other")) == ["guarded-false"], "its move is an upgrade")
check(runs_of(guarded("default", {"skerry.io/install-hooks": "run-default/guarded"})) == ["guarded-true"], "unless the commit asks for an installation")


def seeded(namespace, text):
    chart = chart_archive([job("load", notes={"version": text}), config_map("seeded", text + " {{ .Release.IsInstall }}"),
                           resource("v1", "PersistentVolumeClaim", "seeded", spec=CLAIM), job("init", notes={"helm.sh/hook": "post-install"})])
    return {"children/b.yaml": documents(helm_chart("seeded", chart, targetNamespace=namespace))}


check(runs_of(seeded("default", "a")) == ["init", "load"], "a chart has a hook and a plain Job")
check(runs_of(seeded("other", "a"), ("helm-seeded", "skip")) == [] and value("other", "seeded") == "a false", "`skip` renders an upgrade without running the Job")
check(runs_of(seeded("other", "b")) == [] and value("other", "seeded") == "b false", "and so does the next version")
check(runs_of(seeded("default", "b")) == ["load"] and value("default", "seeded") == "b false", "without an answer, a move creates the Job, as Helm does")
soaking = json.loads(files("second")["fleet.yaml"]) | {"rollout": {"waves": [{"name": "all", "soak": "1h"}]}}
runs.clear()
hub.push(seeded("other", "c") | {"fleet.yaml": json.dumps(soaking)})
hub.until("another move soaks, for which the earlier answer holds", lambda: "soaking" in hub.status()["message"])
hub.do("abort")
hub.until("it is aborted", lambda: oslo.admin("GET", "/api/v1/namespaces/other/configmaps/seeded")[0] == 404)
check(oslo.admin("GET", "/apis/batch/v1/namespaces/default/jobs/load")[0] == 404 and not runs, "without repeating the Job")


def moved(name, result="Succeeded", choice=None, **volume):
    """The hooks that run when a chart gets this release name."""
    till = deployment(name, replicas=0)
    pod = till["spec"]["template"]["spec"]
    pod["volumes"] = [{"name": "v", **(volume or {"emptyDir": {}})}]
    pod["containers"][0]["volumeMounts"] = [{"name": "v", "mountPath": "/v"}]
    hooks = [job(event, result, {"helm.sh/hook": "post-" + event}) for event in ("install", "upgrade")]
    commit = hub.git.commit({"Chart.yaml": CHART, "templates/a.yaml": documents(till, resource("v1", "PersistentVolumeClaim", name, spec=CLAIM), *hooks)}, repo="own")
    runs.clear()
    oslo.must("POST", APPS.replace("applications", "sources"), {"metadata": {"name": commit}, "spec": {"git": {"url": reachable.url("own")}, "interval": "1h"}})
    oslo.patch(APPS + "own", {"spec": {"source": commit, "helm": {"releaseName": name}}})
    if choice:
        answer("own", choice)
    hub.until(f"{name} is applied", lambda: commit in (status := oslo.must("GET", APPS + "own").get("status", {})).get("revision", "")
              and status["phase"] == ("Synced" if result == "Succeeded" else "RolledBack"))
    return runs.copy()


reachable = GitServer(hub.git.root, IP)
oslo.must("POST", APPS, {"metadata": {"name": "own"}, "spec": {"source": "later", "targetNamespace": "default", "pruneLimit": "100%"}})
check(moved("one") == moved("two", "Failed", "run") == ["install"], "an installation under a new name fails")
check(moved("two", "Failed", persistentVolumeClaim={"claimName": "one"}) == ["upgrade"], "it is not repeated on the former claim")
check(moved("two", hostPath={"path": "/data"}) == ["install"], "but it is on the claim that it has created")
check(moved("three", hostPath={"path": "/data/"}) == ["upgrade"], "a shared directory prevents an installation too")
LATE = {"persistentVolumeClaim": {"claimName": "late"}}
check(moved("four", "Failed", "run", **LATE) == ["install"], "an installation fails without a claim that it only mounts")
oslo.must("POST", "/api/v1/namespaces/default/persistentvolumeclaims", resource("v1", "PersistentVolumeClaim", "late", spec=CLAIM))
check(moved("four", **LATE) == ["upgrade"], "and is not repeated on what a user has put there")
done()
