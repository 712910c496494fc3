#!/usr/bin/env python3
"""--enable-runtime: the node's labels and handlers, the RuntimeClasses, and what admission does with their pods."""
import json
import os
import sqlite3

from lib import SKERRY, Server, check, done, poll, sh

CLASSES = "/apis/node.k8s.io/v1/runtimeclasses"
IMAGE = "skerry.local/busybox:1"
URL = "https://127.0.0.1:1/scale.tar.gz@sha256:" + "a" * 64


def pods_in(ns="default"):
    return "/api/v1/namespaces/%s/pods" % ns


def pod_spec(runtime_class, image=IMAGE, container=None, **spec):
    return {"runtimeClassName": runtime_class, "terminationGracePeriodSeconds": 0, **spec,
            "containers": [{"name": "c", "image": image, "command": ["sleep", "999"], **(container or {})}]}


def dry_run(spec, ns="default"):
    return server.admin("POST", pods_in(ns) + "?dryRun=All", {"metadata": {"name": "p"}, "spec": spec})


def workload(name, spec):
    labels = {"app": name}
    return {"metadata": {"name": name}, "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": spec}}}


def pods_with(selector):
    return server.must("GET", pods_in() + "?labelSelector=" + selector)["items"]


def events(reason):
    return [e for e in server.must("GET", "/api/v1/events")["items"] if e["reason"] == reason]


def classes():
    return {c["metadata"]["name"]: c for c in server.must("GET", CLASSES)["items"] if c["handler"] not in ("crun", "nvidia", "nvidia-experimental")}


def node():
    return server.must("GET", "/api/v1/nodes/" + server.name)


def runtime_labels():
    return {key.split("/")[1] for key in node()["metadata"]["labels"] if key.startswith("runtime.skerry.io/")}


def handlers():
    return {h["name"] for h in node()["status"]["runtimeHandlers"] if h["name"].startswith("skerry-")}


def restart_with(config):
    server.stop()
    with open(server.dir + "/config.yaml", "w") as file:
        file.write(config)
    server.start()
    server.wait_node()


def vm_checks():
    printed = sh(SKERRY, "check-config", *server.own, "--config", server.dir + "/config.yaml", "--output", "json", check=False).stdout
    return {c["name"]: c for c in json.loads(printed)["checks"] if c["group"] == "Virtual machines"}


def test_nothing_enabled():
    check(not classes() and not runtime_labels() and not handlers() and not vm_checks(), "by default there is no class, label, handler or check")
    code, answer = dry_run(pod_spec("host"))
    check(code == 403 and answer["message"].endswith('RuntimeClass "host" not found. To create it, start a node with --enable-runtime host'),
          "a pod of a missing class is refused with the setting that it needs")
    refused = sh(*server.argv, "--enable-runtime", "host,qemu", check=False)
    check(refused.returncode != 0 and 'enable-runtime: "qemu" is not host, host-raw or vm' in refused.stderr, "an unknown name is an error")


def test_waiting_workloads():
    """A label stands in for a node here, because restarting the server would reset the controllers' back-off."""
    spec = pod_spec("host", schedulerName="none")
    apps = "/apis/apps/v1/namespaces/default/"
    for kind in ("deployments", "statefulsets", "daemonsets"):
        server.must("POST", apps + kind, workload(kind, spec))
    server.must("POST", "/apis/batch/v1/namespaces/default/jobs",
                {"metadata": {"name": "jobs"}, "spec": {"template": {"metadata": {"labels": {"app": "jobs"}}, "spec": dict(spec, restartPolicy="Never")}}})
    server.until("four refusals", lambda: len({e["involvedObject"]["kind"] for e in events("FailedCreate")}) == 4)
    server.patch("/api/v1/nodes/" + server.name, {"metadata": {"labels": {"runtime.skerry.io/host": "true"}}})
    check(poll(lambda: len(pods_with("app")) == 4), "workloads that were applied before their class get their pods")
    for kind in ("deployments", "statefulsets", "daemonsets"):
        server.must("DELETE", apps + kind + "/" + kind)
    server.must("DELETE", "/apis/batch/v1/namespaces/default/jobs/jobs?propagationPolicy=Background")


def test_classes():
    foreign = server.must("POST", CLASSES, {"metadata": {"name": "vm"}, "handler": "kata"})
    restart_with("enable-runtime: host,host-raw,vm\n")
    server.until("the classes", lambda: set(classes()) == {"host", "host-raw", "vm"})
    checks = vm_checks()
    has_kvm = checks["KVM"]["state"] == "ok"
    check(set(checks) == {"QEMU", "tap devices", "KVM"}, "check-config tests what virtual machines need")
    check(poll(lambda: runtime_labels() == {"host", "host-raw", "vm"} | ({"kvm"} if has_kvm else set())), "the node has a label for each class")
    check(poll(lambda: handlers() == {"skerry-host", "skerry-host-raw", "skerry-vm"}), "and a handler")
    check(has_kvm or poll(lambda: "KVM missing" in server.tail(100000)), "a node without KVM logs that")

    conflict = server.until("the conflict", lambda: events("RuntimeClassConflict"))[0]
    check(conflict["type"] == "Warning" and '"kata"' in conflict["message"] and "Delete it" in conflict["message"], "a class with another handler gets a warning")
    check(classes()["vm"]["metadata"]["resourceVersion"] == foreign["metadata"]["resourceVersion"], "and is not changed")
    check("tty" not in dry_run(pod_spec("vm"))[1]["spec"]["containers"][0], "its pods are no virtual machines")
    server.must("DELETE", CLASSES + "/vm")
    made = server.until("Skerry's class", lambda: classes().get("vm"))
    check((made["handler"], made["scheduling"], made["overhead"]) ==
          ("skerry-vm", {"nodeSelector": {"runtime.skerry.io/vm": "true"}}, {"podFixed": {"memory": "128Mi"}}), "once it is deleted, Skerry's takes its place")


def test_admission():
    machine = dry_run(pod_spec("vm", "none"))[1]["spec"]["containers"][0]
    check(machine["stdin"] and machine["tty"] and [p["restartPolicy"] for p in machine["resizePolicy"]] == ["RestartContainer"] * 2,
          "a machine gets a terminal, and restarts when it is resized")
    check(dry_run(pod_spec("vm", "none", restartPolicy="Never"))[0] == 201, "a machine that never restarts is valid too")
    check(dry_run(pod_spec("host", URL))[1]["spec"]["containers"][0]["imagePullPolicy"] == "IfNotPresent", "a URL is fetched once")

    def apply(name):
        spec = pod_spec("host-raw", container={"ports": [{"containerPort": 18080}]}, dnsPolicy="ClusterFirst", hostPID=False)
        manifest = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "labels": {"raw": "true"}}, "spec": spec}
        return server.must("PATCH", "%s/%s?fieldManager=test&force=true" % (pods_in(), name), manifest, headers={"Content-Type": "application/apply-patch+yaml"})

    raw = apply("raw")["spec"]
    check(raw["hostNetwork"] and raw["hostPID"] and raw["hostIPC"], "a raw pod gets the host's namespaces")
    server.until("a node for it", lambda: pods_with("raw")[0]["spec"].get("nodeName"))
    check(apply("raw")["spec"] == dict(raw, nodeName=server.name), "applying its manifest again changes nothing")
    apply("twin")
    check(poll(lambda: any("free ports" in e["message"] for e in events("FailedScheduling"))), "the scheduler sees that two raw pods need the same port")
    server.must("DELETE", pods_in() + "/twin")


def test_pod_security():
    server.namespace("locked", {"pod-security.kubernetes.io/enforce": "baseline"})
    server.account_token("locked")
    server.must("POST", CLASSES, {"metadata": {"name": "vendor"}, "handler": "skerry-host"})
    for name in ("host", "host-raw", "vendor"):
        code, answer = dry_run(pod_spec(name), "locked")
        check(code == 403 and "host programs" in answer["message"], "baseline refuses a pod of the class " + name)
    check(dry_run(pod_spec("vm", "none"), "locked")[0] == 201, "baseline admits a virtual machine")
    server.must("POST", "/apis/apps/v1/namespaces/locked/deployments?dryRun=All", workload("d", pod_spec("vendor")))
    check("host programs" in str(server.last_headers), "a Deployment gets a warning")
    server.must("PATCH", "/api/v1/namespaces/default?dryRun=All", {"metadata": {"labels": {"pod-security.kubernetes.io/enforce": "baseline"}}},
                headers={"Content-Type": "application/merge-patch+json"})
    check("raw: host programs" in str(server.last_headers), "a stricter label names the host programs that already run")


def test_fetch_ahead():
    deployment = workload("ahead", pod_spec(None, container={"ports": [{"containerPort": 80, "hostPort": 18081}]}))
    deployment["metadata"]["annotations"] = {"skerry.io/fetch-ahead": "true"}
    path = "/apis/apps/v1/namespaces/default/deployments"
    server.must("POST", path, deployment)
    server.until("a ready pod", lambda: server.must("GET", path + "/ahead")["status"].get("readyReplicas"))
    server.patch(path + "/ahead", {"spec": {"template": {"spec": pod_spec("vm", URL)}}})
    spec = server.until("a fetch-ahead pod", lambda: pods_with("skerry.io/fetch-ahead"))[0]["spec"]
    check(spec["runtimeClassName"] == "vm" and "overhead" not in spec and "ports" not in spec["containers"][0],
          "a fetch-ahead pod keeps its class, and takes no memory or ports")
    server.patch(path + "/ahead", {"spec": {"template": {"spec": pod_spec("host", "host")}}})
    check(poll(lambda: any(p["spec"]["containers"][0]["image"] == "host" for p in pods_with("app=ahead"))), "a roll-out does not wait for the image host")
    server.must("DELETE", path + "/ahead")


def test_local_changes():
    def local(*argv):
        ended = sh(SKERRY, "kubectl", "--local", *argv, env=dict(os.environ, SKERRY_RUN_DIR=server.dir + "/run"), check=False)
        return ended.stdout + ended.stderr

    path = "/apis/apps/v1/namespaces/default/deployments"
    server.must("POST", path, workload("local", pod_spec("host-raw")))
    server.until("a ready pod", lambda: server.must("GET", path + "/local")["status"].get("readyReplicas"))
    patch = json.dumps({"spec": {"template": {"spec": {"runtimeClassName": "host"}}}})
    check(poll(lambda: "only the server can admit its pods with another runtimeClassName" in local("patch", "deployment", "local", "-p", patch)),
          "a local change cannot switch the class")


def test_static_pod():
    with open(server.dir + "/data/agent/pod-manifests/static.yaml", "w") as file:
        json.dump({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "static", "labels": {"static": "true"}},
                   "spec": pod_spec("host-raw", hostNetwork=True, hostPID=True, hostIPC=True)}, file)
    check(poll(lambda: [p["status"]["phase"] for p in pods_with("static")] == ["Running"]), "a static pod of a class runs, and has a mirror pod")


def test_mirror_and_disabling():
    server.stop()
    with sqlite3.connect(os.path.join(server.dir, "data/agent/mirror.db")) as mirror:
        stored = mirror.execute("SELECT key FROM object WHERE collection LIKE '%runtimeclasses%'").fetchall()
    check(any(key.endswith("host-raw") for key, in stored), "the node stores the classes of its pods for a restart without the server")
    restart_with("enable-runtime: [host-raw]\n")
    check(poll(lambda: runtime_labels() == {"host-raw"} and handlers() == {"skerry-host-raw"}), "a class that is no longer enabled loses its label and handler")
    check({"host", "vm"} <= set(classes()), "its RuntimeClass stays")


server = Server("--node-label", "skerry.io/on-site=true", node=True)
server.wait_node()
server.account_token()
test_nothing_enabled()
test_waiting_workloads()
test_classes()
test_admission()
test_pod_security()
test_fetch_ahead()
test_local_changes()
test_static_pod()
test_mirror_and_disabling()
done()
