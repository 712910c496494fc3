#!/usr/bin/env python3
"""Host programs as pods: what the isolated form sees and does not see, a Debian daemon, a JAR on the node's Java, and the raw
form in the node's namespaces (docs/workloads/mixed-workloads.md)."""
import functools
import hashlib
import http.server
import os
import threading
from pathlib import Path

from lib import Server, check, done, guests, own_mounts, poll, sh, temp_dir

PODS = "/api/v1/namespaces/default/pods"
FILES_PORT = 8123
TILL = """
import com.sun.net.httpserver.HttpServer;
public class Till {
  public static void main(String[] arguments) throws Exception {
    HttpServer server = HttpServer.create(new java.net.InetSocketAddress(Integer.parseInt(arguments[0])), 0);
    server.createContext("/", exchange -> {
      byte[] body = ("till of " + System.getProperty("user.name")).getBytes();
      exchange.sendResponseHeaders(200, body.length);
      exchange.getResponseBody().write(body);
      exchange.close();
    });
    server.start();
  }
}
"""

# The test's own /opt holds a vendor's program, a file system of its own, a secret, and Skerry's directories.
own_mounts()
sh("mount", "--bind", temp_dir(), "/opt")
os.chmod("/opt", 0o755)
vendor = Path("/opt/vendor")
(vendor / "disk").mkdir(parents=True)
sh("mount", "-t", "tmpfs", "-o", "mode=777", "disk", str(vendor / "disk"))
(vendor / "disk/prices").write_text("apples 3\n")
(vendor / "scale").write_text("#!/bin/sh\necho weighing $1\n")
(vendor / "scale").chmod(0o755)
(vendor / "license").write_text("secret\n")
(vendor / "license").chmod(0o600)
elsewhere = Path(temp_dir())
sh("cp", "/bin/true", str(elsewhere / "tool"))

server = Server("--enable-runtime", "host,host-raw", "--insecure-registry", f"127.0.0.1:{FILES_PORT}", node=True, data="/opt/skerry")
served = Path(temp_dir())
(served / "Till.java").write_text(TILL)
sh("javac", "-d", str(served), str(served / "Till.java"))
sh("jar", "--create", "--file", str(served / "till.jar"), "--main-class", "Till", "-C", str(served), "Till.class")
(served / "greet").write_text("#!/bin/sh\necho hello from $0\n")


class QuietHandler(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass


files = http.server.ThreadingHTTPServer(("127.0.0.1", FILES_PORT), functools.partial(QuietHandler, directory=str(served)))
threading.Thread(target=files.serve_forever, daemon=True).start()
server.wait_node()
for path in ("/apis/node.k8s.io/v1/runtimeclasses/host", "/apis/node.k8s.io/v1/runtimeclasses/host-raw",
             "/api/v1/namespaces/default/serviceaccounts/default"):
    server.until(path + " exists", lambda path=path: server.admin("GET", path)[0] == 200)


def url(name):
    return f"http://127.0.0.1:{FILES_PORT}/{name}@sha256:" + hashlib.sha256((served / name).read_bytes()).hexdigest()


def start(name, runtime_class, container, **spec):
    spec = {"runtimeClassName": runtime_class, "restartPolicy": "Never", "terminationGracePeriodSeconds": 5,
            "containers": [{"name": "c", "image": "host", **container}], **spec}
    server.must("POST", PODS, {"metadata": {"name": name, "labels": {"app": name}}, "spec": spec})


def status(name):
    return server.must("GET", f"{PODS}/{name}")["status"]


def output(name):
    poll(lambda: status(name)["phase"] in ("Succeeded", "Failed"), 60)
    return server.kubectl("logs", name).strip()


def facts(name, runtime_class, scripts, container=None, **spec):
    """Runs one shell command for each name, and returns what each has printed."""
    script = "; ".join(f'echo "{key}=$({{ {command}; }} 2>/dev/null | tr "\\n" " ")"' for key, command in scripts.items())
    start(name, runtime_class, {"command": ["sh", "-c", script.replace("$(", "$$(")], **(container or {})}, **spec)
    text = output(name)
    print(name, "reports:\n" + text)
    return {key: value.strip() for key, _, value in (line.partition("=") for line in text.splitlines())}


def warns(name, text):
    def events():
        return [e["message"] for e in server.must("GET", "/api/v1/events")["items"] if e["involvedObject"]["name"] == name]
    found = poll(lambda: any(text in message for message in events()), 60)
    check(found, f"pod {name} gets an event with {text!r}" + ("" if found else f": {events()}"))


NAMESPACES = {kind: f"readlink /proc/self/ns/{kind}" for kind in ("mnt", "pid", "net", "ipc", "uts")}
OURS = {kind: os.readlink(f"/proc/self/ns/{kind}") for kind in NAMESPACES}
server.must("POST", "/api/v1/namespaces/default/configmaps", {"metadata": {"name": "settings"}, "data": {
    "unit": "kg", "tinyproxy.conf": 'Port 8080\nStatHost "shop.test"\n'}})
SETTINGS = [{"name": "settings", "configMap": {"name": "settings"}}]

# The isolated form.
seen = facts("isolated", "host", {
    **NAMESPACES, "user": "id -un", "vendor": "/opt/vendor/scale 5", "mounted": "cat /opt/vendor/disk/prices",
    "license": "cat /opt/vendor/license", "setting": "cat /opt/settings/unit", "seccomp": "awk '/^Seccomp:/ {print $2}' /proc/self/status",
    "writable": "touch here /tmp/there && echo yes", "cgroup": "cat /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes",
}, {"volumeMounts": [{"name": "settings", "mountPath": "/opt/settings"}], "resources": {"limits": {"memory": "64Mi"}}}, volumes=SETTINGS)
check(all(seen.get(kind) not in (None, "", OURS[kind]) for kind in NAMESPACES), "a host program has the pod's namespaces")
check(seen.get("user") == "nobody" and seen.get("license") == "", "it runs as nobody, and cannot read root's files")
check(seen.get("vendor") == "weighing 5" and seen.get("mounted") == "apples 3", "it sees /opt, also a file system mounted there")
check(seen.get("setting") == "kg" and seen.get("writable") == "yes", "it has its volumes, a working directory and /tmp")
check(seen.get("seccomp") == "2" and seen.get("cgroup") == str(64 << 20), "it has the default seccomp profile and its memory limit")

seen = facts("root", "host", {
    "user": "id -u", "written": "for d in /usr/bin /opt/vendor /opt/vendor/disk /etc/ssl/certs; do touch $d/x && echo $d; done",
    "secrets": "ls -d /etc/shadow /etc/ssh /etc/ssl/private /root /home /var/lib /var/log",
    "own": "find /opt/skerry -type f -size +0 ! -name log.txt", "devices": "find /dev -type b",
}, securityContext={"runAsUser": 0})
check(seen.get("user") == "0" and seen.get("written") == "", "even root cannot write to the node's directories")
check(seen.get("secrets") == "" and seen.get("devices") == "", "it sees none of the node's secrets or disks")
check(seen.get("own") == "", "it sees neither Skerry's data nor its kubeconfig, although they are in /opt")

start("sidecar", "host", {"image": "skerry.local/busybox:1", "command": ["sh", "-c", "id -u; ls /opt/vendor 2>&1 | wc -l"]})
check(output("sidecar").split() == ["0", "1"], "an ordinary image in a host pod runs as an ordinary container")
start("download", "host", {"image": url("greet")})
check(output("download").startswith("hello from "), "a URL of one file needs no command")

start("absent", "host", {"command": ["weigh"]})
start("outside", "host", {"command": [str(elsewhere / "tool")]})
start("no-command", "host", {})
start("raw-absent", "host-raw", {"command": ["/usr/bin/weigh"]})
start("raw-confined", "host-raw", {"command": ["true"], "securityContext": {"readOnlyRootFilesystem": True}})
start("wrong-sum", "host", {"image": url("greet").replace("/greet@", "/Till.java@")[:-4] + "0000"})
server.must("POST", PODS, {"metadata": {"name": "plain-url"}, "spec": {"containers": [{"name": "c", "image": url("greet")}]}})
warns("absent", 'program "weigh" is not installed on this node')
warns("outside", "Mount its directory as a hostPath volume")
warns("no-command", "needs a command")
warns("raw-absent", 'program "/usr/bin/weigh" is not installed on this node')
warns("raw-confined", "securityContext.readOnlyRootFilesystem cannot apply")
warns("wrong-sum", "checksum")
warns("plain-url", "only with runtimeClassName")

# A Debian daemon and a JAR, each behind a Service.
start("proxy", "host", {"command": ["tinyproxy", "-d", "-c", "/etc/tinyproxy/tinyproxy.conf"],
                        "volumeMounts": [{"name": "settings", "mountPath": "/etc/tinyproxy"}],
                        "readinessProbe": {"exec": {"command": ["pidof", "tinyproxy"]}, "periodSeconds": 1, "timeoutSeconds": 10}},
      volumes=SETTINGS, restartPolicy="Always")
JAVA = ["java", "-Xmx32m", "-XX:TieredStopAtLevel=1", "-jar", "till.jar"]
start("till", "host", {"image": url("till.jar"), "command": [*JAVA, "8080"]}, restartPolicy="Always")
start("raw-till", "host-raw", {"image": url("till.jar"), "command": [*JAVA, "8081"]}, securityContext={"runAsUser": 65534})
addresses = {name: server.must("POST", "/api/v1/namespaces/default/services", {"metadata": {"name": name}, "spec": {
    "selector": {"app": name}, "ports": [{"port": 80, "targetPort": port}]}})["spec"]["clusterIP"]
    for name, port in (("proxy", 8080), ("till", 8080), ("raw-till", 8081))}


def serves(name, text):
    return poll(lambda: text in (guests.fetch(addresses[name], timeout=3, host="shop.test") or ""), 90)


check(serves("proxy", "inyproxy"), "Debian's tinyproxy serves behind a Service, with an exec probe")
check(serves("till", "till of nobody"), "a JAR from a URL runs on the node's Java")
check(serves("raw-till", "till of nobody"), "the same JAR runs raw, as another user than root")
check(guests.fetch("127.0.0.1", port=8081) == "till of nobody", "the raw program listens in the node's network")
check(server.kubectl("exec", "raw-till", "--", "sh", "-c", "id -u; ls").split() == ["65534", "till.jar"],
      "exec has the raw program's user and directory")

# The raw form.
terminals = [os.stat(path).st_ino for path in ("/dev/ptmx", "/dev/null")]
seen = facts("raw", "host-raw", {**NAMESPACES, "user": "id -u", "license": "cat /opt/vendor/license", "cgroup": "cat /proc/self/cgroup"},
             {"tty": True, "stdin": True})
check(all(seen.get(kind) == OURS[kind] for kind in NAMESPACES), "a raw program has the node's namespaces")
check(seen.get("user") == "0" and seen.get("license") == "secret", "it is root, and sees every file")
check("/kubepods/" in seen.get("cgroup", ""), "it is in the pod's cgroup")
check(terminals == [os.stat(path).st_ino for path in ("/dev/ptmx", "/dev/null")], "the node's /dev is unchanged")

seen = facts("raw-volumes", "host-raw", {
    "setting": "cat /opt/settings/unit", "written": "touch /opt/settings/x && echo yes", "license": "cat /opt/vendor/license",
}, {"volumeMounts": [{"name": "settings", "mountPath": "/opt/settings"}]}, volumes=SETTINGS, automountServiceAccountToken=False)
check(seen.get("setting") == "kg" and seen.get("written") == "" and seen.get("license") == "secret", "a raw program gets its volumes")
check(os.listdir("/opt/settings") == [], "the node does not see them")

start("raw-parent", "host-raw", {"command": ["sh", "-c", "sleep 600 >/dev/null 2>&1 & echo $!"]})
child = Path("/proc", output("raw-parent"))
check(child.name.isdigit() and poll(lambda: not child.exists()), "the children of a raw program are killed when it exits")

start("raw-hook", "host-raw", {"command": ["sh", "-c", "trap 'echo stopped >/opt/hook; exit' TERM; sleep 600 & wait"],
                               "lifecycle": {"postStart": {"exec": {"command": ["sh", "-c", "echo started >/opt/hook"]}}}})
hook = Path("/opt/hook")
check(poll(lambda: hook.exists() and hook.read_text() == "started\n"), "a postStart hook runs on the node")

# Both forms outlive Skerry.
before = {name: status(name)["containerStatuses"][0]["containerID"] for name in addresses}
server.kill()
check(serves("till", "till of") and serves("raw-till", "till of"), "both forms serve while Skerry is not running")
server.start()
server.wait_node()
check(server.until("exec works", lambda: server.kubectl("exec", "raw-till", "--", "ls").strip() == "till.jar"), "exec works after the restart")
check(before == {name: status(name)["containerStatuses"][0]["containerID"] for name in addresses}, "no program was restarted")
server.must("DELETE", PODS + "/raw-hook")
check(poll(lambda: hook.read_text() == "stopped\n"), "deleting a raw pod sends SIGTERM")
done()
