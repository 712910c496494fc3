#!/usr/bin/env python3
"""`skerry migrate check` reports on a cluster and a host that imitate k3s, and changes neither.

The cluster is a Skerry server behind a proxy, which records requests and supplies the responses that only another server would give.
"""
import atexit
import base64
import json
import shutil
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from k3s_objects import HEALTHY, SECRET, TROUBLED, custom

from lib import SKERRY, Server, check, done, own_mounts, require, sh, temp_dir

own_mounts()
server = Server("--disable-controller-manager", "--disable-scheduler", "--disable", "ingress")
root = Path(temp_dir())
requests, responses = [], {}
CONFIG, UNIT = "etc/rancher/k3s/config.yaml", "etc/systemd/system/k3s.service"
CERTIFICATE = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"
ENCODED_SECRET = base64.b64encode(SECRET.encode()).decode()
FORBIDDEN = (403, {"reason": "Forbidden", "message": "forbidden"})


class Proxy(BaseHTTPRequestHandler):
    def do_GET(self):
        code, value = responses.get(self.path.split("?")[0]) or server.admin("GET", self.path)
        body = json.dumps(value, default=str).encode()
        self.send_response(code)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        requests.append((self.command, self.path))


def write(path, text=""):
    (root / path).parent.mkdir(parents=True, exist_ok=True)
    (root / path).write_text(text)


def write_unit(*arguments):
    write(UNIT, f"[Service]\nEnvironmentFile=-/etc/default/%N\nEnvironmentFile=-/{UNIT}.env\nExecStartPre=-/sbin/modprobe overlay\n"
                "ExecStart=/usr/local/bin/k3s \\\n" + "".join(f"\t'{word}' \\\n" for word in arguments) + "\n")


def create(entries):
    for entry in entries:
        require("an object is created in " + entry[0], lambda entry=entry: server.admin("POST", *entry)[0] == 201)


def run(*flags):
    result = sh("unshare", "-m", "sh", "-c", 'mount --bind "$0/etc" /etc && HOME="$0" KUBECONFIG= exec "$@"', str(root),
                SKERRY, "migrate", "check", "--data-dir", f"{root}/disk/skerry", *flags, check=False)
    output = result.stdout + result.stderr
    check(SECRET not in output and ENCODED_SECRET not in output, "no secret is printed")
    return result


class Report:
    def __init__(self, code, *flags):
        result = run("-o", "json", *flags)
        assert result.stdout, result.stderr
        self.findings = json.loads(result.stdout)["findings"]
        check(result.returncode == code, f"the exit code is {code}" + ("" if result.returncode == code else result.stdout))

    def matching(self, verdict, reason, text):
        return [f for f in self.findings if (f["verdict"], f["reason"]) == (verdict, reason) and text in f"{f['subject']}: {f['message']}"]

    def has(self, verdict, reason, text=""):
        found = self.matching(verdict, reason, text)
        check(found, f"{verdict} {reason} {text}" + ("" if found else str([f for f in self.findings if f["reason"] == reason])))

    def lacks(self, verdict, reason, text=""):
        check(not self.matching(verdict, reason, text), f"not {verdict} {reason} {text}")


def set_up_host():
    proxy = ThreadingHTTPServer(("127.0.0.1", 0), Proxy)
    threading.Thread(target=proxy.serve_forever, daemon=True).start()
    write("etc/rancher/k3s/k3s.yaml", json.dumps({
        "clusters": [{"name": "k3s", "cluster": {"server": f"http://127.0.0.1:{proxy.server_port}"}}],
        "contexts": [{"name": "k3s", "context": {"cluster": "k3s"}}], "current-context": "k3s"}))
    write(CONFIG, f"data-dir: {root}/k3s\n")
    write(CONFIG + ".d/runtime.yaml", "snapshotter: native\n")
    write_unit("server", "--pause-image", "pause")
    write(UNIT + ".env", f"K3S_TOKEN='{SECRET}'\nK3S_NODE_NAME='shop'\n")
    for ca in ("server", "client", "request-header"):
        write(f"k3s/server/tls/{ca}-ca.crt", CERTIFICATE)
        write(f"k3s/server/tls/{ca}-ca.key")
    for name in ("server/tls/service.key", "server/token", "server/cred/passwd", "server/db/state.db", "agent/client-kubelet.crt",
                 "agent/client-kubelet.key", "agent/server-ca.crt", "agent/containerd/layer"):
        write("k3s/" + name, SECRET)
    (root / "disk").mkdir()
    sh("mount", "-t", "tmpfs", "-o", "size=4m", "tmpfs", f"{root}/disk")
    atexit.register(sh, "umount", f"{root}/disk")


def test_healthy_cluster():
    def files():
        return {path: path.stat().st_ctime_ns for path in root.rglob("*")}
    before = files()
    report = Report(0)
    check(files() == before, "no file changes")
    for name in ("coredns", "local-path-provisioner", "metrics-server", "traefik", "svclb-traefik", "helm-install-traefik"):
        report.has("replaced", "Packaged", "kube-system/" + name)
    report.has("works", "Accepted", "deployments.apps (1 of 5)")
    report.has("works", "Accepted", "limitranges (20 of 20)")
    check(any("/limitranges?" in path and "continue=" in path for _, path in requests), "lists are paged")
    report.has("replaced", "Datastore", "SQLite")
    report.has("works", "DiskSpace")
    report.lacks("replaced", "Packaged", "default/coredns")
    report.has("differs", "Settings", "snapshotter")
    report.has("differs", "Settings", "pause-image")


def test_unreadable_cluster():
    for path in ("/api/v1/secrets", "/apis/traefik.io/v1alpha1/ingressroutes", "/apis/networking.k8s.io/v1/ingressclasses", "/apis/batch/v1",
                 "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"):
        responses[path] = FORBIDDEN
    report = Report(3, "--k3s-data-dir", f"{root}/missing")
    for subject in ("secrets", "batch/v1", "addons.k3s.cattle.io", "this host"):
        report.has("notChecked", "Unreadable", subject)
    report.has("notChecked", "Ingress", "default/plain")
    report.has("notChecked", "OtherHost", "nodes shop")
    report.lacks("works", "Accepted", "ingresses")
    report.lacks("replaced", "Packaged", "replaces Traefik")
    responses["/apis"] = FORBIDDEN
    Report(3).has("notChecked", "Unreadable", "cluster")
    responses.clear()
    for user in (f'{{token: "{SECRET}', f"{{client-key-data: {SECRET}}}", SECRET):
        write("damaged.yaml", f"users:\n- name: admin\n  user: {user}\n")
        Report(3, "--kubeconfig", f"{root}/damaged.yaml").has("notChecked", "Unreadable", "damaged.yaml")


def test_troubled_cluster():
    create(TROUBLED)
    responses["/apis/policy/v1"] = (200, {"resources": [{"name": "podsecuritypolicies", "verbs": ["list"]}]})
    responses["/apis/policy/v1/podsecuritypolicies"] = (200, {"items": [{"metadata": {"name": "strict"}}]})
    secrets = {"later": {"novelty": SECRET}, "garbled": {"data": {"key": SECRET}},
               "labelled": {"metadata": {"name": "labelled", "namespace": "default", "resourceVersion": "1", "labels": {"a": SECRET + "!"}}},
               "pull": {"type": "kubernetes.io/dockerconfigjson", "data": {".dockerconfigjson": ENCODED_SECRET}}}
    responses["/api/v1/secrets"] = (200, {"apiVersion": "v1", "kind": "SecretList", "items": [
        {"metadata": {"name": name, "namespace": "default", "resourceVersion": "1"}, **fields} for name, fields in secrets.items()]})
    report = Report(1)
    report.has("blocker", "NotServed", "podsecuritypolicies.policy")
    report.has("blocker", "Invalid", "default/garbled")
    report.has("blocker", "Invalid", "default/labelled: Skerry rejects metadata.labels")
    report.has("differs", "InvalidIfNew", "default/pull: In a new object, Skerry rejects data[.dockerconfigjson]")
    report.has("blocker", "NotHonoured", "default/flex")
    report.has("blocker", "Containerd", "default/scanner")
    report.has("blocker", "Ingress", "default/guarded")
    report.has("blocker", "OperatingSystem", "till")
    report.has("differs", "UnknownField", "novelty")
    report.has("differs", "NotHonoured", "default/windows")
    report.has("differs", "DNS", "dnssec")
    report.has("notChecked", "RuntimeClass", "default/wasm")
    report.has("notChecked", "OtherHost", "till")
    report.has("notChecked", "Unreadable", "dead.example.test")
    report.has("works", "Accepted", "ingresses.networking.k8s.io (1 of 2)")
    text = run().stdout
    check("/run/^[[2J forged/" in text.split("\nWill not work:\n")[1], "an object's text neither controls the terminal nor starts a line")
    check("experimental" in text, "the report says that the command is experimental")

    create([custom("traefik.io/v1alpha1", "IngressRoute", "dashboard")])
    report = Report(1)
    report.has("differs", "NeedsTraefik", "dashboard")
    report.lacks("replaced", "Packaged", "replaces Traefik")
    report.lacks("blocker", "Ingress")
    responses.clear()


def test_troubled_host():
    write_unit("server", "--node-name", "renamed", "--selinux", "--tls-san", "bad name " + SECRET)
    write("k3s/server/tls/client-ca.crt", CERTIFICATE * 2)
    (root / "k3s/server/token").unlink()
    with open("/dev/urandom", "rb") as random:
        (root / "k3s/agent/containerd/layer").write_bytes(random.read(5 << 20))
    write("etc/default/k3s", f"K3S_DATASTORE_ENDPOINT=postgres://k3s:{SECRET}@127.0.0.1/k3s\n")
    report = Report(1)
    for setting in ("selinux", "tls-san"):
        report.has("blocker", "Settings", setting)
    report.has("blocker", "NodeName", "renamed")
    report.has("differs", "CAChain", "client-ca.crt")
    report.has("blocker", "Layout", "server/token")
    report.has("blocker", "DiskSpace", "5 MiB for images")
    report.has("replaced", "Datastore", "external")
    report.lacks("blocker", "Settings", "datastore-endpoint")


def test_other_installations():
    responses["/apis"] = FORBIDDEN
    for name in ("etc/default/k3s", "k3s/agent/containerd/layer", "k3s/server/token", "k3s/server/db/etcd/member/wal/0.wal", CONFIG):
        write(name)
    write("k3s/server/tls/client-ca.crt", CERTIFICATE)
    write("etc/other.yaml", "docker: true\n")
    write_unit("server", "-d", f"{root}/k3s", "--config=/etc/other.yaml")
    report = Report(3)
    report.has("replaced", "Datastore", "embedded etcd")
    report.has("differs", "Settings", "docker")

    shutil.rmtree(root / "k3s/server")
    write_unit("agent")
    write(UNIT + ".env", f"K3S_URL=https://127.0.0.1:6443\nK3S_TOKEN={SECRET}\nK3S_DATA_DIR={root}/k3s\nK3S_NODE_NAME=shop\n")
    report = Report(3)
    report.has("works", "Layout")
    report.has("works", "Settings")
    write(UNIT + ".d/override.conf", "[Service]\nEnvironment=K3S_DEBUG=true\n")
    write("k3s/agent/etc/containerd/config.toml.tmpl")
    report = Report(3)
    report.has("notChecked", "Layout", "config.toml.tmpl")
    report.has("notChecked", "Settings", "drop-ins")
    report.lacks("works", "Settings")
    write_unit("agent", "--novel=" + SECRET)
    Report(1).has("blocker", "Settings", "--novel")
    (root / UNIT).unlink()
    Report(3, "--k3s-data-dir", f"{root}/k3s").has("notChecked", "Settings", "No systemd unit")
    write(CONFIG, f'token: "{SECRET}\n')
    Report(1, "--k3s-data-dir", f"{root}/k3s").has("blocker", "Settings", "config.yaml")


set_up_host()
create(HEALTHY)
for path in ("/apis/traefik.io/v1alpha1/ingressroutes", "/apis/k3s.cattle.io/v1/addons"):
    require(path + " is served", lambda path=path: server.admin("GET", path)[0] == 200)
test_healthy_cluster()
test_unreadable_cluster()
test_troubled_cluster()
test_troubled_host()
test_other_installations()
check({method for method, _ in requests} == {"GET"}, "the command sends only GET requests")
for wrong in (["-o", "yaml"], ["extra"], ["--data-dir", "relative"]):
    check(run(*wrong).returncode == 2, f"{wrong} is a usage error")
done()
