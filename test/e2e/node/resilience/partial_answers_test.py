#!/usr/bin/env python3
"""An answer that is cut short, or is one page of several, is not taken for a whole one."""
import gzip
import http.client
import io
import json
import socketserver
import ssl
import tarfile
import threading
import urllib.parse

from e2e.api.extension.sample_api import make_certificate
from lib import IP, SKERRY, Server, check, done, require, sh

server = Server()
answers = {}  # by target or path: the bytes to send before the connection is closed, or a function of the method


class Peer(socketserver.StreamRequestHandler):
    def handle(self):
        method, target, _ = self.rfile.readline().decode().split()
        self.rfile.read(int(http.client.parse_headers(self.rfile)["Content-Length"] or 0))
        answer = answers.get(target) or answers.get(urllib.parse.urlsplit(target).path) or framed(b"", status=404)
        self.wfile.write(answer(method) if callable(answer) else answer)


def listen(address, tls=None):
    peer = socketserver.ThreadingTCPServer((address, 0), Peer)
    peer.daemon_threads = True
    if tls:
        peer.socket = tls.wrap_socket(peer.socket, server_side=True)
    threading.Thread(target=peer.serve_forever, daemon=True).start()
    return peer.server_address[1]


def unframed(body, *headers, status=200):
    return "\r\n".join([f"HTTP/1.1 {status} X", "Connection: close", *headers, "", ""]).encode() + body


def framed(body, *headers, status=200):
    return unframed(body, f"Content-Length: {len(body)}", *headers, status=status)


def document(value, *headers, status=200):
    return framed(json.dumps(value).encode(), "Content-Type: application/json", *headers, status=status)


def run(*argv):
    result = sh(*argv, check=False)
    return result.returncode, result.stdout + result.stderr


port = listen(IP)
base = f"http://{IP}:{port}"

# HTTP bodies. The first half of this manifest is a valid manifest too.
first, second = (f"apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: {name}}}\n---\n".encode() for name in "ab")
GZIP = "Content-Encoding: gzip"
without_trailer = gzip.compress(first)[:-8]
for what, answer, names in [
    ("a body that ends with the connection", unframed(first + second), "ab"),
    ("gzip", unframed(gzip.compress(first + second), GZIP), "ab"),
    ("gzip in two members", framed(gzip.compress(first) + gzip.compress(second), GZIP), "ab"),
    ("gzip that expands a lot", framed(gzip.compress(first + b"# comment\n" * 20000 + second), GZIP), "ab"),
    ("gzip without its end", unframed(without_trailer, GZIP), None),
    ("gzip without its end, but with a length", framed(without_trailer, GZIP), None),
    ("gzip that is cut in its second member", framed(gzip.compress(first) + gzip.compress(second)[:5], GZIP), None),
    ("an unknown encoding", framed(first, "Content-Encoding: br"), None),
    ("a body shorter than its length", framed(first + second)[:-len(second)], None),
    ("chunks without the last", unframed(b"%x\r\n%s\r\n" % (len(first), first), "Transfer-Encoding: chunked"), None),
]:
    answers["/m.yaml"] = answer
    code, out = run(*server.command("create", "--dry-run=client", "--validate=false", "-o", "name", "-f", base + "/m.yaml"))
    if names:
        check(code == 0 and out.split() == ["configmap/" + name for name in names], f"{what} is read whole: {out}")
    else:
        check(code != 0 and "configmap/" not in out, f"{what} is refused: {out}")
for cut in (b"HTTP/1.1 200 OK\r\nContent-Type: a/b\r\n", b"HTTP/1.1 200 OK\r\nContent-Type: a/b\r\nContent-Le"):
    answers["/m.yaml"] = cut
    code, out = run(*server.command("create", "--dry-run=client", "-f", base + "/m.yaml"))
    check(code != 0 and "unexpected EOF" in out, f"headers that are cut short are no empty body: {out}")


# S3 listings.
def list_backups():
    return run(SKERRY, "backup", "list", "--config", "/dev/null", "--s3", "--s3-endpoint", f"{IP}:{port}", "--s3-insecure", "--s3-bucket", "b",
               "--s3-bucket-lookup-type", "path", "--s3-access-key", "access", "--s3-secret-key", "secret", "--s3-passphrase", "sesame")


for what, body, complaint in [
    ("a whole listing", b"<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>", None),
    ("a listing that is cut short", b"<ListBucketResult><IsTruncated>false</IsTruncated><Contents><Key>", "cut short"),
    ("a listing that cannot be continued", b"<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>", "continuation token"),
    ("an error with status 200", b"<Error><Code>InternalError</Code></Error>", "InternalError"),
]:
    answers["/b/"] = unframed(body)
    code, out = list_backups()
    check(code != 0 and complaint in out if complaint else code == 0, f"{what}: {out}")


# Helm indexes and tag lists: the highest version of a part of the list would be a downgrade.
def fetched(**spec):
    """The revision of a new Source, or the reason why it has none."""
    sources = "/apis/skerry.io/v1/namespaces/kube-system/sources"
    require("Sources are served", lambda: server.admin("GET", sources)[0] == 200)
    made = server.must("POST", sources, {"apiVersion": "skerry.io/v1", "kind": "Source", "metadata": {"generateName": "s"}, "spec": spec})
    path = f"{sources}/{made['metadata']['name']}"
    status = require("the Source has a status", lambda: server.must("GET", path).get("status"))
    server.must("DELETE", path)
    return status.get("revision") or status["conditions"][0]["message"]


chart = io.BytesIO()
with tarfile.open(fileobj=chart, mode="w:gz") as tar:
    tar.addfile(tarfile.TarInfo("web/Chart.yaml"))
answers["/web.tgz"] = framed(chart.getvalue())
old, new = (b"  - urls: [web.tgz]\n    version: %s\n" % version for version in (b"1.0.0", b"2.0.0"))
index = b"apiVersion: v1\nentries:\n  web:\n" + old
for what, answer, expected in [
    ("a whole index without a length", unframed(index + new + b"generated: today\n"), "2.0.0@"),
    ("an index with a length needs no field at its end", framed(index + new), "2.0.0@"),
    ("an index that ends within its entries", unframed(index), "cut short"),
]:
    answers["/index.yaml"] = answer
    result = fetched(chart={"url": base, "name": "web"})
    check(expected in result, f"{what}: {result}")

TAGS = "/v2/app/tags/list"
full_page = [f"1.0.{n}" for n in range(1000)]
answers["/previous"] = document({"name": "app", "tags": []})
asked = []
for tag in ("1.0.999", "2.0.0"):
    answers["/v2/app/manifests/" + tag] = lambda _, tag=tag: asked.append(tag) or framed(b"", status=404)
answers[TAGS + "?n=1000&last=1.0.999"] = answers["/next"] = document({"name": "app", "tags": ["2.0.0"]})
answers["/failed"] = document({"errors": [{"code": "UNAVAILABLE"}]})
for what, headers, expected in [
    ("a full page of tags without a Link is continued", [], {"2.0.0"}),
    ("the next page is the link with rel=next", ['Link: </previous>; rel="prev", </next>; rel="next"'], {"2.0.0"}),
    ("an error in place of a page selects no tag", ['Link: </failed>; rel="next"'], set()),
]:
    asked.clear()
    answers[TAGS] = document({"name": "app", "tags": full_page}, *headers)
    result = fetched(oci={"url": f"oci://{IP}:{port}/app", "semver": "*", "plainHTTP": True})
    check(set(asked) == expected, f"{what}: {asked} {result}")

# The API server's proxy holds a page back to rewrite its links, and sends it with a length of its own.
node = server.join("n2")[2]
server.call("POST", "/api/v1/nodes", {"metadata": {"name": "n2"}}, cert=node)
address = require("the node has a range", lambda: server.must("GET", "/api/v1/nodes/n2")["spec"].get("podCIDR")).rsplit(".", 1)[0] + ".9"
sh("ip", "-n", server.net.name, "addr", "add", address + "/32", "dev", "lo")
PODS = "/api/v1/namespaces/default/pods"
require("a pod is admitted", lambda: server.admin("POST", PODS, {
    "metadata": {"name": "web"}, "spec": {"nodeName": "n2", "containers": [{"name": "c", "image": "x"}]}})[0] == 201)
server.patch(PODS + "/web/status", {"status": {"phase": "Running", "podIP": address, "podIPs": [{"ip": address}]}})
proxied = f"{PODS}/web:{listen(address)}/proxy/page"
HTML, page = "Content-Type: text/html", b"<p>one</p><p>two</p>"
for what, answer, expected in [
    ("a whole page passes the proxy", framed(page, HTML), 200),
    ("so does one that ends with the connection", unframed(page, HTML), 200),
    ("a page shorter than its length does not", framed(page, HTML)[:-10], 502),
    ("nor one without its last chunk", unframed(b"a\r\n<p>one</p>\r\n", HTML, "Transfer-Encoding: chunked"), 502),
]:
    answers["/page"] = answer
    code, body = server.admin("GET", proxied, raw=True)
    check(code == expected and (code != 200 or body == page), f"{what}: {code} {body}")
large = page * 200000
answers["/page"] = framed(large, HTML)
check(server.admin("GET", proxied, raw=True) == (200, large), "a page that is too large to rewrite passes whole")
answers["/page"] = framed(large, HTML)[:-10]
try:
    server.admin("GET", proxied, raw=True)
    check(False, "and the client notices if it is cut")
except (http.client.IncompleteRead, OSError):
    check(True, "and the client notices if it is cut")

# An aggregated API server whose discovery is cut short may have objects in a namespace.
_, certificate, key = make_certificate(server.dir, "things.default.svc")
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(certificate, key)
tls_port = listen("127.0.0.1", tls)
API, NAMESPACE = "/apis/example.com/v1", "/api/v1/namespaces/shop"
discovery = json.dumps({"kind": "APIResourceList", "groupVersion": "example.com/v1", "resources": [
    {"name": "things", "kind": "Thing", "namespaced": True, "verbs": ["list", "delete"]}]}).encode()
things = [{"metadata": {"name": "one", "namespace": "shop"}}]
answers[API] = framed(discovery[:-20])
answers[API + "/namespaces/shop/things"] = lambda method: framed(b"", status=405) if method == "DELETE" else document(
    {"kind": "ThingList", "apiVersion": "example.com/v1", "items": things})
answers[API + "/namespaces/shop/things/one"] = lambda _: document({"kind": "Thing", **things.pop()})
server.namespace("shop")
server.must("POST", "/api/v1/namespaces/default/services", {"metadata": {"name": "things"}, "spec": {
    "type": "ExternalName", "externalName": "127.0.0.1", "ports": [{"port": tls_port}]}})
SERVICES = "/apis/apiregistration.k8s.io/v1/apiservices"
server.must("POST", SERVICES, {"metadata": {"name": "v1.example.com"}, "spec": {
    "group": "example.com", "version": "v1", "groupPriorityMinimum": 1, "versionPriority": 1, "insecureSkipTLSVerify": True,
    "service": {"namespace": "default", "name": "things", "port": tls_port}}})


def reasons(path):
    code, found = server.admin("GET", path)
    return [c["reason"] for c in found.get("status", {}).get("conditions", [])] if code == 200 else ["gone"]


require("the APIService is available", lambda: "Passed" in reasons(SERVICES + "/v1.example.com"))
server.must("DELETE", NAMESPACE)
check("DiscoveryFailed" in require("the namespace is looked at", lambda: reasons(NAMESPACE)), "a namespace waits for a whole discovery document")
answers[API] = framed(discovery)
server.patch(SERVICES + "/v1.example.com", {"spec": {"versionPriority": 2}})
require("the namespace is deleted", lambda: reasons(NAMESPACE) == ["gone"])
check(not things, "objects of a resource without deletecollection are deleted one by one")
done()
