#!/usr/bin/env python3
"""`skerry upgrade` and an UpgradePlan, with versions that work and versions that do not.

Those that work are copies of the executable; the others are scripts that say which version they are."""
import hashlib, os, platform, sys, threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../control/servers")
from etcds import *
from lib import skip

if SANITIZED and os.path.getsize(SKERRY) > 200 << 20:
    skip("a sanitizer makes the executable larger than the 200 MiB that an upgrade downloads")

NAME = "skerry-linux-" + {"x86_64": "amd64", "aarch64": "arm64"}[platform.machine()]
PLANS = "/apis/skerry.io/v1/upgradeplans"
NEW, place = other_version("0.8.0"), scratch()
for key in ("key", "stranger"):
    sh("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", place + "/" + key)


def script(version, does):
    path = scratch() + "/skerry"
    with open(os.open(path, os.O_WRONLY | os.O_CREAT, 0o755), "w") as f:
        f.write('#!/bin/sh\n[ "$1" != version ] || exec echo skerry version v%s\n%s\n' % (version, does))
    return path


def publish(version, executable, key="key"):
    folder = place + "/v" + version
    os.mkdir(folder)
    shutil.copy(executable, folder + "/" + NAME)
    with open(executable, "rb") as f, open(folder + "/SHA256SUMS", "w") as sums:
        sums.write("%s  %s\n" % (hashlib.sha256(f.read()).hexdigest(), NAME))
    sh("ssh-keygen", "-q", "-Y", "sign", "-n", "file", "-f", place + "/" + key, folder + "/SHA256SUMS")


class Releases(BaseHTTPRequestHandler):
    """Sends only the first half of a large file, unless it is asked for the rest."""
    resumed = []

    def do_GET(self):
        if not os.path.isfile(place + self.path):
            return self.send_error(404)
        with open(place + self.path, "rb") as f:
            begin = f.seek(int(self.headers.get("Range", "bytes=0-")[6:-1]))
            content = f.read()
        self.send_response(206 if begin else 200)
        self.send_header("Content-Length", str(len(content)))
        if begin:
            self.send_header("Content-Range", "bytes %d-%d/%d" % (begin, begin + len(content) - 1, begin + len(content)))
            self.resumed.append(begin)
        self.end_headers()
        self.wfile.write(content if begin or len(content) < 1e6 else content[:len(content) // 2])

    def log_message(self, *_):
        pass


def command(machine, *argv):
    return [*machine.inside, machine.installed, "upgrade", *machine.own, "--config", "/dev/null", *FROM, *argv]


def upgrade(machine, *argv):
    ran = sh(*command(machine, *argv), check=False, timeout=300)
    return ran.stdout + ran.stderr


def installed(machine):
    return sh(machine.installed, "version").stdout.split()[2]


def on_trial(machine):
    """The process of the new version, once it is ready."""
    def ready():
        try:
            pid = int(open(machine.dir + "/run/ready").read())
            return pid if ".next" in os.readlink("/proc/%d/exe" % pid) else None
        except (OSError, ValueError):
            return None
    return lan.until("the new version serves on trial", ready)


def begin(machine, *argv):
    return subprocess.Popen(command(machine, *argv), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


def box(name, kind, *flags, **options):
    machine = lan.machine(name)
    machine.installed = other_version("0.7.0")
    return machine.run(kind, *flags, *FROM, executable=machine.installed, **options)


lan = Lan()
web = ThreadingHTTPServer((IP, 0), Releases)
threading.Thread(target=web.serve_forever, daemon=True).start()
FROM = ["--upgrade-from", "http://%s:%d" % web.server_address, "--upgrade-signers-file", place + "/key.pub", "--upgrade-soak", "1s"]
LONG = ["--executable", NEW, "--upgrade-soak", "1h", "--upgrade-timeout", "2h"]

# ---- one machine
alone = box("alone", "server")
alone.write("before")
check("there is no previous version" in upgrade(alone, "rollback"), "`rollback` needs a previous version, and is not taken for a channel")
publish("0.7.1", NEW, key="stranger")
check("not among the trusted keys" in upgrade(alone, "v0.7.1"), "a stranger's release is refused")
publish("0.7.2", script("0.7.2", ""))
open(place + "/v0.7.2/" + NAME, "a").write("changed\n")
check("does not match its checksum in SHA256SUMS" in upgrade(alone, "v0.7.2"), "so is one that was changed")
publish("0.7.3", script("0.6.0", ""))
check("it is 0.6.0" in upgrade(alone, "v0.7.3"), "and an old one in the place of a new one")
check("one minor version at a time" in upgrade(alone, "--executable", script("0.9.0", "")), "no version is skipped")
check("did not become ready" in upgrade(alone, "--executable", script("0.8.0", "exec sleep 999"), "--upgrade-timeout", "1100ms"), "one that hangs is given up")
alone.wait_ready()

waiting = begin(alone, *LONG)
child = on_trial(alone)
check("under way" in upgrade(alone, "--executable", NEW) and "Trying" in upgrade(alone, "status"), "one upgrade at a time")
alone.write("meanwhile")
os.kill(child, signal.SIGKILL)
check("signal 9" in waiting.communicate()[0] and waiting.returncode == 1, "one that dies is given up")
alone.wait_ready()
check(alone.ask("GET", MAPS + "/meanwhile")[0] == 200, "what it had acknowledged is kept")

os.makedirs(alone.data + "/agent", exist_ok=True)
open(alone.data + "/agent/reserve", "a").close()
said = upgrade(alone, "--executable", script("0.8.0", "for f in %s/server/state.db*; do echo spoiled >$f; done; exit 1" % alone.data))
alone.wait_ready()
check("the data from before the upgrade was restored" in said and alone.ask("GET", MAPS + "/meanwhile")[0] == 200, "data that it has spoiled come back")
check(not os.path.exists(alone.data + "/upgrade/spoiled/agent/reserve"), "the reserve of the disk is no data, and is not copied")

for damage, words in (("rm %s/server/state.db*", "the data from before the upgrade was restored"),
                      ("cd %s/server/tls; rm service.key .twins/service.key", "damaged key files were restored"),
                      ("for f in %s/server/tls/*; do [ -f $f ] && echo v2 >$f; done", "damaged key files were restored")):
    said = upgrade(alone, "--executable", script("0.8.0", damage % alone.data + "; exit 1"))
    alone.wait_ready()
    check(words in said and alone.ask("GET", MAPS + "/meanwhile")[0] == 200, words + ": " + said)

KEYS = place + "/keys.yaml"
with open(KEYS, "w") as file:
    file.write("{apiVersion: apiserver.config.k8s.io/v1, kind: EncryptionConfiguration,"
               " resources: [{resources: [secrets], providers: [{aescbc: {keys: [{name: a, secret: %s}]}}]}]}" % ("A" * 32))
keyed = box("keyed", "server", "--encryption-provider-config", KEYS)
waiting = begin(keyed, "--executable", script("0.8.0", "rm %s; exit 1" % KEYS))
lan.until("an intact store is not rolled back because its keys are missing", lambda: "would lose writes" in keyed.tail(10**6))
check(not os.path.exists(keyed.data + "/server/state.db-old"), "it stays in place")
waiting.kill()

waiting = begin(alone, *LONG)
for _ in range(3):
    child = on_trial(alone)
    os.killpg(alone.process.pid, signal.SIGKILL)
    alone.process.wait()
    os.remove(alone.dir + "/run/ready")
    alone.start(wait=False)
check("restarted repeatedly" in waiting.communicate()[0], "a trial goes on after a crash of the machine, but not for ever")
alone.wait_ready()

alone.skerry("snapshot", "save", "earlier")
alone.write("after-the-snapshot")
waiting = begin(alone, *LONG)
on_trial(alone)
alone.stop()
check(alone.skerry("snapshot", "restore", "mistyped").returncode != 0 and "Trying" in upgrade(alone, "status"), "a restore that is refused leaves an upgrade alone")
refused = sh(*alone.argv, "--cluster-reset-restore-path", "earlier", check=False, timeout=120)
check("requires cluster-reset" in refused.stderr and "Trying" in upgrade(alone, "status"), "so does one that lacks --cluster-reset")
restored = sh(*alone.argv, "--cluster-reset", "--cluster-reset-restore-path", "earlier", check=False, timeout=120)
alone.start()
check(restored.returncode == 0 and "restore of a snapshot" in waiting.communicate()[0], "a restore ends an unfinished upgrade " + restored.stderr[-300:])
check([alone.ask("GET", MAPS + name)[0] for name in ("/meanwhile", "/after-the-snapshot")] == [200, 404], "and no rollback replaces the restored data")
check(installed(alone) == "v0.7.0" and os.listdir(os.path.dirname(alone.installed)) == ["skerry"] and alone.alive(), "after all that it is as it was")

publish("0.8.0-rc.1", other_version("0.8.0-rc.1"))
publish("0.8.0", NEW)
check("from 0.7.0 to 0.8.0-rc.1" in upgrade(alone, "v0.8.0-rc.1", "--upgrade-from", place), "a release candidate is a version of its own")
check("0.8.0-rc.1 already" in upgrade(alone, "v0.8.0-rc.1", "--upgrade-from", place), "which is installed once")
check("from 0.8.0-rc.1 to 0.8.0" in upgrade(alone, "v0.8.0", "--upgrade-from", place) and installed(alone) == "v0.8.0", "and its release is an upgrade from it")
alone.close()

# ---- a cluster
server = box("server", "server", node=True)
node = box("till", "agent", "--server", server.url, "--token", server.join_token(), "--node-status-update-frequency=2s")
lan.until("the default account is there", lambda: server.ask("GET", "/api/v1/namespaces/default/serviceaccounts/default")[0] == 200)
for machine in (server, node):
    server.must("POST", PODS, {"metadata": {"name": machine.name}, "spec": {"nodeName": machine.name, "terminationGracePeriodSeconds": 0, "containers": [
        {"name": "c", "image": "skerry.local/busybox:1", "command": ["sleep", "9999"]}]}})


def containers():
    code, pods = server.ask("GET", PODS)
    found = [s["containerID"] for p in pods["items"] for s in p["status"].get("containerStatuses", []) if s["ready"]] if code == 200 else []
    return len(found) == 2 and found


def plan(state, words=""):
    code, got = server.ask("GET", PLANS + "/default")
    status = got.get("status", {}) if code == 200 else {}
    return status.get("state") == state and words in status["message"] and status["observedGeneration"] == got["metadata"]["generation"]


def fetched():
    code, nodes = server.ask("GET", NODES)
    return code == 200 and all("Fetched" in n["metadata"]["annotations"].get("skerry.io/upgrade-state", "") for n in nodes["items"])


def change(**spec):
    lan.until("the plan is changed", lambda: sh(*server.command("patch", "upgradeplan", "default", "--type=merge", "-p", json.dumps({"spec": spec})), check=False).returncode == 0)


before = lan.until("pods run on both nodes", containers)
publish("0.7.4-rc.2", script("0.7.4-rc.2", "exit 3"))
lan.until("a plan is made", lambda: server.ask("POST", PLANS, {"apiVersion": "skerry.io/v1", "kind": "UpgradePlan", "metadata": {"name": "default"},
                                                               "spec": {"version": "v0.7.4-rc.2"}})[0] == 201)
lan.until("a node that goes back stops the plan", lambda: plan("Stopped", "server: Returned: it exited with exit code 3"))
check("has not been upgraded" in upgrade(node, "status"), "the next one has not begun")

hour = time.gmtime().tm_hour
change(version="v0.8.0", windows=[{"from": "%d:00" % ((hour + 6) % 24), "to": "%d:00" % ((hour + 7) % 24)}])
lan.until("outside its window nodes fetch the version, and wait", lambda: plan("Waiting", "no maintenance window") and len(Releases.resumed) == 2 and fetched())
check(installed(server) == "v0.7.0" and min(Releases.resumed) > 1e6, "downloads went on where they were cut")
change(windows=[{"from": "0:00", "to": "24:00"}])
lan.until("in the window all are upgraded", lambda: plan("Complete"))
check([installed(server), installed(node)] == ["v0.8.0"] * 2 and server.alive() and node.alive(), "in the processes that the service manager knows")
check(os.stat(server.data + "/upgrade/record.json").st_mtime < os.stat(node.data + "/upgrade/record.json").st_mtime, "the server first")
check(lan.until("pods are ready", containers) == before, "no container was touched")

lan.cut(node)
lan.until("the node knows that its uplink is gone", lambda: "runs its pods by itself" in sh(*node.inside, SKERRY, "ready", *node.own, "--config", "/dev/null", "--server", server.url, check=False).stderr)
check("from 0.8.0 to 0.7.0" in upgrade(node, "back") and installed(node) == "v0.7.0", "`back` works, without the uplink too")
lan.heal()
lan.until("the server hears of it", lambda: server.must("GET", NODES + "/till")["status"]["nodeInfo"]["containerRuntimeVersion"] == "skerry://0.7.0")
lan.until("the plan stops, and does not undo that", lambda: plan("Stopped", "till was changed to 0.7.0 by hand"))
change(attempt=1)
lan.until("until its attempt is raised", lambda: plan("Complete") and installed(node) == "v0.8.0")
check(lan.until("pods are ready", containers) == before, "and still no container was touched")
done()
