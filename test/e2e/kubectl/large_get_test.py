#!/usr/bin/env python3
"""`kubectl get` prints a large list as the stock client does, without holding it, and never as complete if it is not."""
import http.server
import json
import os
import subprocess
import threading

from lib import SKERRY, Server, check, check_memory, done, sh

STOCK = [os.path.join(os.environ.get("TEST_TOOLS", "build/test-tools"), "bin/kubectl-1.36")]
server = Server()


def test_output():
    """The list is parsed in several parts, and the names grow, so that later parts widen the columns."""
    for i in range(12):
        text = 'a "quoted" line with }], and \\\n' * 2000
        server.must("POST", "/api/v1/namespaces/default/configmaps", {
            "metadata": {"name": "m" * (i + 1), "labels": {"large": "yes"}, "annotations": {"text": text}}, "data": {"n": str(i)}})
    for arguments in ("-o json", "-o yaml", "-o yaml --chunk-size=7 --show-managed-fields", "-o kyaml", "-o name",
                      "-o custom-columns=NAME:.metadata.name,N:.data.n", "-o jsonpath={.items[*].data.n}", "-o json -l none", ""):
        words = ["get", "configmaps", "-l", "large", *arguments.split()]
        ours, stock = sh(*server.command(*words)).stdout, sh(*server.command(*words, client=STOCK)).stdout
        if not arguments:  # without the age
            ours, stock = ([line[:line.rindex(" ")] for line in text.splitlines()] for text in (ours, stock))
        check(ours and ours == stock, "the output is the stock client's: " + (arguments or "table"))


def test_memory():
    count = 40
    for i in range(count):
        server.must("POST", "/api/v1/namespaces/default/secrets", {"metadata": {"name": "s%d" % i}, "data": {"x": "eHh4" * 250_000}}, raw=True)
    for output in ("yaml", "json"):
        process = subprocess.Popen(server.command("get", "secrets", "-o", output), stdout=subprocess.PIPE)
        size = len(process.stdout.read((count - 1) * 1_000_000))  # it waits to write the last item
        with open("/proc/%d/status" % process.pid) as status:
            fields = {line.split(":")[0]: line.split()[1] for line in status if line.startswith(("VmHWM", "RssFile"))}
        peak_mb = (int(fields["VmHWM"]) - int(fields["RssFile"])) >> 10
        size += len(process.stdout.read())
        check(process.wait() == 0 and size > count * 1_000_000, "%d MB are printed as %s" % (count, output))
        check_memory(peak_mb < 30, "with %d MB of memory" % peak_mb)


class ExpiringServer(http.server.BaseHTTPRequestHandler):
    """The second page of its list has expired."""
    ANSWERS = {
        "/api": {"kind": "APIVersions", "versions": ["v1"]},
        "/apis": {"kind": "APIGroupList", "groups": []},
        "/api/v1": {"kind": "APIResourceList", "groupVersion": "v1", "resources": [{"name": "nodes", "kind": "Node", "namespaced": False, "verbs": ["list"]}]},
        "/api/v1/nodes": {"kind": "NodeList", "apiVersion": "v1", "metadata": {"continue": "next"}, "items": [{"metadata": {"name": "first"}}]},
    }

    def do_GET(self):
        expired = "continue=" in self.path
        answer = {"kind": "Status", "reason": "Expired", "message": "too old", "code": 410} if expired else self.ANSWERS.get(self.path.split("?")[0], {})
        self.send_response(410 if expired else 200)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(answer).encode())

    def log_message(self, *_):
        pass


def test_failed_page():
    other = http.server.ThreadingHTTPServer(("127.0.0.1", 0), ExpiringServer)
    threading.Thread(target=other.serve_forever, daemon=True).start()
    for output in ("yaml", "json", "jsonpath={.items[*].metadata.name}"):
        ended = sh(SKERRY, "kubectl", "--server=http://127.0.0.1:%d" % other.server_port, "--kubeconfig=/dev/null", "--cache-dir=",
                   "get", "nodes", "-o", output, check=False)
        check(ended.returncode == 1 and "too old" in ended.stderr and not ended.stdout, "half a list is not printed as %s: %s" % (output, ended.stderr.strip()))


test_output()
test_memory()
test_failed_page()
done()
