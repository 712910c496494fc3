#!/usr/bin/env python3
"""Secrets are planted wherever people leave them. No support bundle has one: of a server, of an agent, with all down."""
import os, sys, tarfile
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../../security")
from lib import *
import pods

CORE, OWN = "/api/v1/namespaces/default/", "/apis/skerry.io/v1/namespaces/default/"
planted = {}


def plant(where):
    """Of letters alone, so that its looks do not give it away."""
    return planted.setdefault(where, "".join(secrets.choice("bcdfghjklmnpqrstvw") for _ in range(14)))


def bundle(what, own, *flags):
    path = s.dir + "/bundle.tar.gz"
    sh(SKERRY, "support-bundle", *own, "--config", s.dir + "/config.yaml", "--log", s.log, *flags, path)
    with tarfile.open(path) as archive:
        files = {m.name.split("/", 1)[1]: archive.extractfile(m).read().decode(errors="replace") for m in archive if m.isfile()}
    leaks = [(where, name) for where, secret in planted.items() for name, text in files.items()
             if secret in text or base64.b64encode(secret.encode()).decode() in text]
    check(not leaks and os.stat(path).st_mode & 0o77 == 0, "%s: none of %d secrets is in the bundle %s" % (what, len(planted), leaks or ""))
    return files


own_mounts()
s = Server("--token", plant("join token"), node=True)
planted["key"] = open(s.dir + "/data/server/tls/client-admin.key").read().split("\n")[2]
s.account_token()
s.must("POST", CORE + "secrets", {"metadata": {"name": "db", "annotations": {"copy": plant("Secret")}}, "stringData": {"word": plant("Secret")}})
s.must("POST", CORE + "configmaps", {"metadata": {"name": "settings"}, "data": {"name": plant("ConfigMap")}})
poll(lambda: all(s.admin("GET", OWN + plural)[0] == 200 for plural in ("sources", "applications")))
for kind, spec in (("Source", {"archive": {"url": "https://me:%s@127.0.0.1:1/a.tgz?sig=%s" % (plant("URL"), plant("query"))}}),
                   ("Application", {"source": "a", "helm": {"values": {"image": {"name": plant("values")}}}, "variables": {"path": plant("variables")}})):
    s.must("POST", OWN + kind.lower() + "s", {"apiVersion": "skerry.io/v1", "kind": kind, "metadata": {"name": "a"}, "spec": spec})
container = pods.shell(
    "echo opened with $WORD and $DB_PASSWORD; exec sleep 9999 # " + plant("command"), args=[plant("args")],
    env=[{"name": "PLAIN", "value": plant("env")}, {"name": "DB_PASSWORD", "value": plant("printed env")},
         {"name": "WORD", "valueFrom": {"secretKeyRef": {"name": "db", "key": "word"}}}],
    readinessProbe={"httpGet": {"port": 1, "path": "/?k=" + plant("probe"), "httpHeaders": [{"name": "X", "value": plant("header")}]}})
pods.make(s, "till", container)
s.patch(CORE + "pods/till", {"metadata": {"annotations": {"note": plant("annotation")}}})
s.must("POST", CORE + "events", {"metadata": {"name": "e"}, "involvedObject": {"namespace": "default"}, "message": "refused " + plant("Secret")})
s.until("the pod has printed its secrets", lambda: plant("Secret") in pods.log(s, "till"))
with open(s.log, "a") as log:
    log.write("joined by %s\nAuthorization: Bearer %s\n" % (plant("join token"), plant("log")))

files = bundle("a server", s.own, "--pod-logs")
check(all(word in files["objects/pods.yaml"] for word in (pods.IMAGE, "DB_PASSWORD", "nodeName: node-1")), "it has pods")
check("127.0.0.1:1/a.tgz" in files["objects/sources.yaml"] and "refused [hidden]" in files["objects/events.yaml"], "sources and events")
check("opened with [hidden] and [hidden]" in files["pods/default/till/c/0.log"] and "the API answers" in files["skerry.log"], "logs")
check("skerry runs" in files["summary.txt"] and "MemTotal" in files["machine/proc/meminfo"], "and the machine")

s.stop()
with open(s.dir + "/config.yaml", "w") as config:
    config.write("token: %s\nserver: https://me:%s@hub\nmax-pods: many\n" % (plant("config"), plant("config URL")))
    config.write("https-proxy: me:%s@proxy.example:3128\n" % plant("proxy without a scheme"))
files = bundle("all down, with broken settings", s.own)
check("till" in files["containers.txt"] and "max-pods" in files["settings.txt"] and "server's objects" in files["missing.txt"], "it says what there is")
check(not any(name.startswith("pods/") for name in files), "logs of pods only when they are asked for")

# The service of install.sh, in folders that only this process sees.
for folder in "/etc/init.d", "/var/log":
    sh("mount", "-t", "tmpfs", "tmpfs", folder)
with open("/etc/init.d/shop", "w") as script:
    script.write("# Written by Skerry's install.sh\ncommand=\"/bin/skerry\"\ncommand_args=\"server %s --hub-token %s\"\n" % (" ".join(s.own), plant("service")))
shutil.copy(s.log, "/var/log/shop.log")
files = bundle("an installed server", [], "--service=shop", "--log=")
check("till" in files["containers.txt"] and "the API answers" in files["skerry.log"], "its settings and its log are found")
s.close()

s = Server("--token", plant("join token"), net=False)
own = ["--data-dir", s.dir + "/agent", "--run-dir", s.dir + "/agent-run", "--instance", s.instance]
agent = s.start_agent(*own, "--log-dir", s.dir + "/log", "--images-dir", IMAGES)
atexit.register(lambda: (agent.terminate(), agent.wait(), sh(SKERRY, "killall", *own, check=False)))
s.account_token()
s.must("POST", CORE + "secrets", {"metadata": {"name": "db"}, "stringData": {"word": plant("Secret")}})
pods.make(s, "till", container)
s.until("the pod runs on an agent", lambda: plant("Secret") in pods.log(s, "till"))
s.stop()
files = bundle("an agent without its server", own, "--pod-logs")
check("name: till" in files["objects/pods.yaml"] and "opened with" in files["pods/default/till/c/0.log"], "it has the node's pods")
done()
