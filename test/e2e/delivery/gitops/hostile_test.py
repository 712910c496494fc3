#!/usr/bin/env python3
"""Small repositories and objects that ask for any amount of memory, stack or time, and a Source that asks for another's password."""
import resource
from follower import *

MOST_MB = 220
CHART = {"Chart.yaml": "{apiVersion: v2, name: c, version: 1.0.0}"}
LONG = "x" * 200_000


def kustomized(objects, **fields):
    return {"a.yaml": objects, "kustomization.yaml": json.dumps({"resources": ["a.yaml"], **fields})}


def copies(*paths):
    return [{"source": {"name": "a", "fieldPath": "data"}, "targets": [{"select": {"name": "a"}, "fieldPaths": paths, "options": {"create": True}}]}]


CASES = {
    "list": {"a.yaml": "[" + "1," * 2_000_000 + "1]"},
    "json": {"a.json": "[" + "{}," * 2_600_000 + "1]"},
    "resource": kustomized("[" + "1," * 500_000 + "1]"),
    "aliases": kustomized("a: &a %s\nb: [%s]" % (LONG, "*a," * 9000)),
    "replacements": kustomized(config("a", LONG), replacements=[
        {"source": {"name": "a", "fieldPath": "data"}, "targets": [{"select": {"name": "b"}, "fieldPaths": ["list.*"]}]}]),
    "deep": kustomized(config("a"), replacements=copies("a." * 100_000 + "a")),
    "annotations": kustomized(manifest("v1", "Thing", "a", list=[{"a": 1}] * 9000), commonAnnotations={"a": LONG}, configurations=["c.yaml"]) | {
        "c.yaml": "commonAnnotations: [{path: list/notes, create: true}]"},
    "vars": kustomized(config("a", LONG, notes={"a": "$(A)" * 9000}), vars=[
        {"name": "A", "objref": {"apiVersion": "v1", "kind": "ConfigMap", "name": "a"}, "fieldref": {"fieldPath": "data.value"}}]),
    "text": CHART | {"templates/a.yaml": "a: {{ range 470 }}%s{{ end }}" % LONG},
    "document": CHART | {"templates/a.yaml": "a: {{ range 190 }}%s{{ end }}" % LONG},
}
CASES["replacements"]["a.yaml"] += manifest("v1", "Thing", "b", list=[{}] * 9000)
git.commit({name + "/" + path: text for name, files in CASES.items() for path, text in files.items()})
s = Follower()
s.make("Source", "all", git={"url": git.url()})
s.must("POST", "/api/v1/namespaces/kube-system/configmaps", {"metadata": {"name": "long"}, "data": {"a": LONG}})


def megabytes(field):
    return next((int(line.split()[1]) >> 10 for line in open("/proc/%d/status" % s.process.pid) if line.startswith(field)), 0)


sanitized = megabytes("VmSize") > 1 << 20  # then nothing limits the memory of a rendering, and the server needs more
if not sanitized:
    s.stop()
    s.limit_mb = 4 * MOST_MB  # a rendering gets a quarter
    s.start()


def refused(collection, kind, name, **spec):
    """By the estimates, which are all that a hub has, and before the kernel has to."""
    if not sanitized:  # a failure must not fill the machine
        resource.prlimit(s.process.pid, resource.RLIMIT_DATA, (megabytes("VmData") + 700 << 20, resource.RLIM_INFINITY))
    with open("/proc/%d/clear_refs" % s.process.pid, "w") as peak:
        peak.write("5")
    before = megabytes("VmRSS")
    poll(lambda: s.get(collection))
    s.must("POST", collection, {"apiVersion": "/".join(collection.split("/")[2:4]), "kind": kind, "metadata": {"name": name}, "spec": spec})

    def failure():
        status = s.get(collection + name).get("status", {})
        return "Failed" in json.dumps(status) and status["conditions"][0].get("message")
    said = poll(failure) or ""
    taken = megabytes("VmHWM") - before
    estimated = (" too " in said or "more than" in said) and "this server's limit" not in said
    check(estimated and (sanitized or taken < MOST_MB), "%s: %d MB, %s" % (name, taken, said[-90:]))
    s.must("DELETE", collection + name)


for name in CASES:
    refused(APPS, "Application", name, source="all", path=name)
refused(APPS, "Application", "values", source="all", path="text", helm={"valuesFrom": [
    {"kind": "ConfigMap", "name": "long", "key": "a", "targetPath": "a%d" % n + "[1000]" * 29} for n in range(32)]})
refused("/apis/helm.cattle.io/v1/namespaces/default/helmcharts/", "HelmChart", "set", chart="https://example.com/a.tgz",
        set={"a%d" % n + "[1000]" * 29: 1 for n in range(500)})

s.must("POST", "/apis/rbac.authorization.k8s.io/v1/clusterroles", {"metadata": {"name": "only"}, "rules": [{"apiGroups": ["skerry.io"], "resources": ["sources"], "verbs": ["*"]}]})
narrow, editor = s.account_token(name="narrow", role="only"), s.account_token(name="editor", role="edit")
origin = {"git": {"url": git.url()}}
s.until("a Source needs no other right", lambda: s.make("Source", "open", "default", narrow, **origin) == 201)
s.until("an editor gives one a password", lambda: s.make("Source", "closed", "default", editor, secretRef={"name": "db"}, **origin) == 201)
check(s.make("Source", "thief", "default", narrow, secretRef={"name": "db"}, **origin) == 403, "who may not read it does not")
for what, patch, code in (("nor does he send it elsewhere", {"spec": {"git": {"url": "https://example.com/a"}}}, 403),
                          ("but he may have it fetched", {"metadata": {"annotations": {"skerry.io/sync": "now"}}}, 200)):
    check(s.call("PATCH", OWN % "default" + "sources/closed", patch, token=narrow, headers={"Content-Type": "application/merge-patch+json"})[0] == code, what)
s.must("POST", CORE + "resourcequotas", {"metadata": {"name": "none"}, "spec": {"hard": {"count/applications.skerry.io": "0"}}})
s.until("a quota keeps a tenant from rendering", lambda: s.make("Application", "a" + secrets.token_hex(4), "default", editor, source="open") == 403)

# What the estimates let pass is stopped by the kernel, where the server is small.
GREEDY = {
    "blanks": (CHART | {"templates/a.yaml": "{{ range 150 }}%s{{ end }}" % (" " * 200_000), "templates/b.yaml": config("b")}, "64 MiB of memory"),
    "references": (kustomized(config("a") + manifest("rbac.authorization.k8s.io/v1", "Role", "a", rules=[
        {"resources": ["configmaps"], "resourceNames": ["a"] * 9000}]), namePrefix=LONG), "64 MiB of memory"),
    "result": ({"%d.json" % n: config("c%d" % n, LONG)[4:] for n in range(90)}, "objects take more than 16 MiB"),
}
# Each of many patches tries a slow pattern on each of many long names.
SPINNING = kustomized("".join(config("c" * 200 + str(n)) for n in range(1000)), patches=[
    {"target": {"name": "(.?){250}x%d" % n}, "patch": json.dumps([{"op": "remove", "path": "/data"}])} for n in range(2000)])
trees = {name: files for name, (files, _) in GREEDY.items()} | {
    "hiding": CHART | {"templates/a.yaml": '{{ fail "say (hidden)!" }}'}, "spin": SPINNING, "good": {"a.yaml": config("good")}}
s.push({name + "/" + path: text for name, files in trees.items() for path, text in files.items()})
s.make("Application", "blanks", source="all", path="blanks")
s.becomes("a large server renders a greedy chart", "Synced", name="blanks")
s.close()
s = Follower(limit_mb=None if sanitized else 256)
s.account_token(role="edit")
s.patch("/api/v1/namespaces/default", {"metadata": {"annotations": {"skerry.io/source-hosts": "*"}}})
s.make("Source", "all", "default", git={"url": git.url()})
s.make("Application", "good", "default", source="all", path="good")
s.becomes("an ordinary Application is applied", "Synced", name="good", ns="default")


def fails(name, says):
    s.becomes("%s: %s" % (name, says), "RenderFailed", name=name, ns="default", says=says)
    s.must("DELETE", OWN % "default" + "applications/" + name)
    poll(lambda: not s.get(OWN % "default" + "applications/" + name))


if not sanitized:
    before = megabytes("VmRSS")
    for name in GREEDY:
        s.make("Application", name, "default", source="all", path=name)
    for name, (_, says) in GREEDY.items():
        fails(name, says)
    # If what hides these secrets in a message were searched for them again, it would grow without end.
    s.must("POST", CORE + "secrets", {"metadata": {"name": "parts"}, "stringData": {"a": json.dumps({"a": ["(hid", "den)"] * 40})}})
    s.make("Application", "hiding", "default", source="all", path="hiding", helm={"valuesFrom": [{"kind": "Secret", "name": "parts", "key": "a"}]})
    fails("hiding", "say (hidden)!")
    check(s.alive() and megabytes("VmHWM") - before < 40, "the server stays small: %d MB, %d MB at its peak" % (before, megabytes("VmHWM")))


def proc(pid, name):
    try:
        with open("/proc/%s/%s" % (pid, name)) as file:
            return file.read()
    except OSError:
        return ""


def spinning_child():
    """Once it has had a second of the processor: the others end long before."""
    def find():
        for pid in filter(str.isdigit, os.listdir("/proc")):
            stat = proc(pid, "stat").split()
            if stat[1:2] == ["(skerry-render)"] and int(stat[3]) == s.process.pid and int(stat[13]) >= os.sysconf("SC_CLK_TCK"):
                return int(pid)
    return s.until("a process renders", find)


def ended(pid):
    return proc(pid, "stat").split()[2:3] in ([], ["Z"])


s.make("Application", "spin", "default", source="all", path="spin")
child = spinning_child()
status = dict(line.split(":\t", 1) for line in proc(child, "status").splitlines() if ":\t" in line)
check((status["Seccomp"], status["NoNewPrivs"], int(status["CapPrm"], 16)) == ("2", "1", 0), "it has no rights")
check(proc(child, "oom_score_adj") == "1000\n", "it is the first to go when memory is short")
held = {fd: os.readlink("/proc/%d/fd/%s" % (child, fd)).split(":")[0] for fd in os.listdir("/proc/%d/fd" % child)}
inherited = [v for v in proc(child, "environ").split("\0") if v and not (sanitized and "SAN_OPTIONS=" in v)]
check(held == {"0": "socket", "1": "/dev/null", "2": "/dev/null"} and not inherited, "it has one socket, and nothing else of the server's")
s.push({"good/a.yaml": config("good", "2")})
s.until("meanwhile another Application of the tenant goes on", lambda: s.value("good") == "2")
check(not ended(child) and resource.prlimit(child, resource.RLIMIT_CPU) == (60, 61), "it has a minute of the processor")
resource.prlimit(child, resource.RLIMIT_CPU, (1, 61))  # so as not to wait for that
s.becomes("after which the Application says so", "RenderFailed", name="spin", ns="default", says="60 s of processor time")

child = spinning_child()
os.kill(child, signal.SIGSTOP)  # now it would never end by itself
s.stop()
check(s.process.returncode == 0 and ended(child), "a server that stops ends it")
s.start()
child = spinning_child()
check("processor time" in s.get(OWN % "default" + "applications/spin")["status"]["message"], "and has not blamed the Application for that")
os.kill(child, signal.SIGSTOP)
s.kill()
check(poll(lambda: ended(child)), "it dies with a server that is killed")
done()
