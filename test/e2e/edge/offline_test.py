#!/usr/bin/env python3
"""Whatever is wrong with the link, a node goes on: pods, probes, hooks, back-off, Services, DNS, ingress and policies."""
from on_site import *
from datetime import datetime

s = Shop()
server, box, lan = s.server, s.box, s.lan
WAYS = ("lossy", "slow", "cut to the server", "cut from the server", "cut both ways")
EAGER = {"periodSeconds": 1, "failureThreshold": 1, "timeoutSeconds": 30}


def run(name, spec):
    server.must("POST", PODS, {"metadata": {"name": name, "labels": {"app": name}}, "spec": spec})


def inside(pod, script):
    return s.local("exec", pod, "--", "sh", "-c", script)[2].strip()


def is_backed_off(pod):
    """It waits, or it has waited."""
    status = s.pods(pod)[0]["status"]["containerStatuses"][0]
    if status["restartCount"] < 2 or "running" not in status["state"]:
        return status["state"].get("waiting", {}).get("reason") == "CrashLoopBackOff"
    when = lambda text: datetime.strptime(text, "%Y-%m-%dT%H:%M:%SZ")
    return (when(status["state"]["running"]["startedAt"]) - when(status["lastState"]["terminated"]["finishedAt"])).total_seconds() >= 9


s.until("the namespace has its account", lambda: server.admin("GET", "/api/v1/namespaces/default/serviceaccounts/default")[0] == 200)
# First: a pod starts only under the policies that were there before it.
server.must("POST", "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies", {"metadata": {"name": "stranger"}, "spec": {
    "podSelector": {"matchLabels": {"app": "stranger"}}, "policyTypes": ["Egress"]}})
run("web", pod_spec("mkdir /w; echo hello >/w/index.html; exec httpd -f -p 8080 -h /w", readinessProbe={"exec": {"command": ["test", "!", "-e", "/busy"]}, **EAGER}))
for name in ("friend", "stranger"):
    run(name, pod_spec("exec sleep 9999"))
for i in range(len(WAYS)):  # one each: only the first restart of a container is at once
    note = lambda word: {"exec": {"command": ["sh", "-c", "echo %s >>/kept/hooks" % word]}}
    spec = pod_spec("trap exit TERM; sleep 9999 & wait", livenessProbe={"exec": {"command": ["test", "!", "-e", "/sick"]}, **EAGER},
                    lifecycle={"postStart": note("start"), "preStop": note("stop")}, volumeMounts=[{"name": "kept", "mountPath": "/kept"}])
    run("sick-%d" % i, {**spec, "terminationGracePeriodSeconds": 60, "volumes": [{"name": "kept", "emptyDir": {}}]})
address = s.service("web")
server.must("POST", "/apis/networking.k8s.io/v1/namespaces/default/ingresses", {"metadata": {"name": "web"}, "spec": {"rules": [{"host": "shop.example", "http": {
    "paths": [{"path": "/", "pathType": "Prefix", "backend": {"service": {"name": "web", "port": {"number": 80}}}}]}}]}})
reaches = lambda pod, to, seconds=2: inside(pod, "timeout %s wget -q -O - http://%s/" % (seconds, to)) == "hello"
front = lambda: s.fetch(box.host, host="shop.example")
s.until("all runs", lambda: all(s.ready("sick-%d" % i, 1) for i in range(len(WAYS))) and front() == "hello" and reaches("friend", "web.default.svc.cluster.local")
        and s.ready("stranger", 1))

shape = lambda *argv: sh("tc", "-n", lan.switch, "qdisc", *argv, check=False).returncode == 0
lan.nft("add chain bridge cuts lossy { type filter hook forward priority 1; }")
for i, way in enumerate(WAYS):
    lan.nft("flush chain bridge cuts lossy")
    lan.heal()
    shape("del", "dev", box.plug, "root")
    if way == "lossy":
        for pair in ((box.plug, server.plug), (server.plug, box.plug)):
            lan.nft('add rule bridge cuts lossy ether type != arp iifname "%s" oifname "%s" numgen random mod 100 < 60 drop' % pair)
    elif way != "slow":
        lan.cut(*((server, box) if way == "cut from the server" else (box, server)), one_way=way != "cut both ways")
    elif not (shape("add", "dev", box.plug, "root", "netem", "delay", "3s", "rate", "4kbit") or
              shape("add", "dev", box.plug, "root", "tbf", "rate", "4kbit", "burst", "2k", "latency", "10s")):
        lan.nft('add rule bridge cuts lossy ether type != arp oifname "%s" limit rate over 1/second drop' % box.plug)
    sick = "sick-%d" % i
    inside(sick, "touch /sick")
    inside("web", "touch /busy")
    s.until(way + ": a pod that is not ready leaves its Service and its Ingress", lambda: not s.ready("web", 1) and not s.fetch(address) and not front())
    inside("web", "rm /busy")
    s.until(way + ": a probe restarts a container, with its hooks", lambda: inside(sick, "cat /kept/hooks").split() == ["start", "stop", "start"])
    inside(sick, "touch /sick")
    check(not reaches("stranger", s.pods("web")[0]["status"]["podIP"] + ":8080", 0.5), way + ": a policy holds")
    s.until(way + ": the pod comes back, by name, Service and Ingress", lambda: front() == "hello" and reaches("friend", "web.default.svc.cluster.local"))
    s.until(way + ": a second failure is backed off", lambda: is_backed_off(sick))
done()
