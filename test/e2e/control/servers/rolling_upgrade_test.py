#!/usr/bin/env python3
"""Three servers and a node go from one version to the next, one at a time.

The versions are copies of the executable: the older one does not know the field minReadySeconds, the newer one has other definitions."""
from etcds import *

OLD = other_version("0.7.0", (rb"minReadySeconds", lambda m: b"minReadySecondz"))
NEW = other_version("0.8.0", (rb"(applications\.skerry\.io )([0-9a-f]+) ", lambda m: m[1] + b"0" * len(m[2]) + b" "))
NEXT = other_version("0.9.0")
DEFINITION = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/applications.skerry.io"
WEB = "/apis/apps/v1/namespaces/default/deployments"

lan = Lan()
servers = a, b, c = lan.servers(3, executable=OLD)
node = lan.agent(a, executable=NEW)
lan.until("the default account is there", lambda: a.ask("GET", "/api/v1/namespaces/default/serviceaccounts/default")[0] == 200)
sleeper = {"terminationGracePeriodSeconds": 0, "containers": [{"name": "c", "image": "skerry.local/busybox:1", "command": ["sleep", "9999"]}]}
a.must("POST", PODS, {"metadata": {"name": "p"}, "spec": sleeper})


def running(name):
    for server in servers:
        code, pod = server.ask("GET", PODS + "/" + name)
        if code == 200:
            return pod["status"]["phase"] == "Running" and pod["status"]["containerStatuses"][0]["containerID"]


def become(machine, executable):
    machine.stop()
    machine.argv[len(machine.inside)] = executable
    machine.start()


def definition():
    return poll(lambda: (got := a.ask("GET", DEFINITION))[0] == 200 and got[1])


def skew_events():
    return a.ask("GET", "/api/v1/events?fieldSelector=reason=VersionSkew")[1]["items"]


container = lan.until("a node that is one version ahead runs a pod", lambda: running("p"))
check("one minor version apart" in refusal(lan.machine(), *a.joining(), executable=NEXT), "a server that is two ahead does not join")
lan.wait_voters(a, 3)

become(c, NEW)
check(any("upgrade-" in line for line in c.skerry("snapshot", "list").stdout.splitlines()), "a member takes a snapshot before its upgrade")
lan.until("member list tells the versions", lambda: sorted(w for row in a.members() for w in row if w.startswith("0.")) == ["0.7.0", "0.7.0", "0.8.0"])
c.must("POST", WEB, {"metadata": {"name": "web"}, "spec": {"replicas": 0, "minReadySeconds": 7, "selector": {"matchLabels": {"app": "web"}},
                                                           "template": {"metadata": {"labels": {"app": "web"}}, "spec": sleeper}}})
a.must("PATCH", WEB + "/web?fieldValidation=Strict", {"spec": {"paused": True}}, headers=MERGE)
check(a.ask("GET", WEB + "/web", headers={"Accept": "application/vnd.kubernetes.protobuf"}, raw=True)[0] == 200, "an older server shows what a newer has written")
check(c.must("GET", WEB + "/web")["spec"].get("minReadySeconds") == 7, "and changes it without losing a field that it does not know")

b.stop()
check("one minor version apart" in refusal(b, executable=NEXT), "a member does not skip a version")
become(b, NEW)
become(a, NEW)
lan.until("a newer leader brings its definitions", lambda: definition()["metadata"]["labels"]["skerry.io/built-in"].startswith("0000"))
become(node, OLD)
a.must("POST", PODS, {"metadata": {"name": "q"}, "spec": sleeper})
lan.until("a node that is one version behind runs another", lambda: running("q"))
check(not skew_events(), "nobody has been warned")
lan.until("the definition is settled", lambda: any(one["type"] == "Established" for one in definition()["status"]["conditions"]))
newer = definition()

for server in servers:
    server.kill()
for server in servers:
    server.run("server", executable=OLD, wait=False)
for server in servers:
    server.wait_ready()
become(node, NEXT)
lan.until("a node that is two versions away gets a warning", skew_events)
lan.until("an older leader has begun its work", lambda: lan.leader().ask("GET", "/readyz")[0] == 200)
check(definition() == newer, "and leaves the definitions of the newer as they are")
check(running("p") == container, "the pod has noticed nothing of it all")
if failures:
    print(lan.explain())
done()
