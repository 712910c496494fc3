#!/usr/bin/env python3
"""Large lists are streamed in every form, within a budget of memory, and one that fails never looks complete."""
import base64
import gzip
import http.client
import http.server
import json
import socket
import ssl
import subprocess
import threading

from lib import IP, Server, check, check_memory, done, require, sh

JSON, YAML, PROTOBUF = "application/json", "application/yaml", "application/vnd.kubernetes.protobuf"
TABLE = JSON + ";as=Table;g=meta.k8s.io;v=v1"
METADATA = ";as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"

server = Server(limit_mb=128)  # the store takes 32 MiB, and lists from 256 KiB are streamed
CERT = tuple(server.dir + "/data/server/tls/client-admin." + suffix for suffix in ("crt", "key"))


def begin(path, accept=JSON, encoding="identity", method="GET"):
    """The response, with its body unread."""
    connection = http.client.HTTPSConnection(server.host, server.port, context=server.context(CERT), timeout=120)
    connection.connect()
    connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 256 << 10)
    connection.request(method, path, headers={"Accept": accept, "Accept-Encoding": encoding, "Connection": "close"})
    return connection.getresponse()


def is_aborted(response):
    try:
        response.read()
    except (http.client.IncompleteRead, OSError):
        return True
    return False


def over_http2(path, accept=JSON):
    return subprocess.run(["curl", "-sk", "--noproxy", "*", "--http2", "--cert", CERT[0], "--key", CERT[1], "-H", "Accept: " + accept,
                           "https://127.0.0.1:%d%s" % (server.port, path)], capture_output=True)


def protobuf_fields(message, wanted):
    """The values of a field, in a message whose fields are all length-delimited."""
    values, at = [], 0
    while at < len(message):
        number, length, shift = message[at] >> 3, 0, 0
        while True:
            at += 1
            length |= (message[at] & 0x7f) << shift
            shift += 7
            if message[at] < 0x80:
                break
        at += 1 + length
        assert at <= len(message)
        if number == wanted:
            values.append(message[at - length:at])
    return values


def items_of(body, accept):
    if accept.startswith(PROTOBUF):
        return protobuf_fields(protobuf_fields(body[4:], 2)[0], 2)
    if accept == YAML:
        return body[body.index(b"\nitems:"):body.rindex(b"\nkind: ")].split(b"\n- ")[1:]
    document = json.loads(body)
    return [(row["cells"][0], row["object"]) for row in document["rows"]] if "rows" in document else document["items"]


def memory_mb(field):
    with open("/proc/%d/status" % server.process.pid) as status:
        return next(int(line.split()[1]) >> 10 for line in status if line.startswith(field))


def test_forms():
    """Each half of the list is small enough to be sent whole."""
    maps = "/api/v1/namespaces/default/configmaps"
    for i in range(20):
        text = "line \"%d\" é\n" % i * (5000 if i == 3 else 800)
        server.must("POST", maps, {"metadata": {"name": "m%02d" % i, "labels": {"half": str(i // 10)}}, "data": {"text": text}})
    for accept in (JSON, JSON + ";pretty=1", YAML, PROTOBUF, TABLE, JSON + METADATA, PROTOBUF + METADATA):
        halves = [begin(maps + "?labelSelector=half=%d" % i, accept) for i in (0, 1)]
        expected = [item for half in halves for item in items_of(half.read(), accept)]
        path = maps + "?labelSelector=half"
        streamed = begin(path, accept)
        check(streamed.chunked and not any(half.chunked for half in halves), accept + ": only the large list is streamed")
        check(len(expected) == 20 and items_of(streamed.read(), accept) == expected, accept + ": it has the same items")
        check(items_of(gzip.decompress(begin(path, accept, "gzip").read()), accept) == expected, accept + ": also with gzip")
        check(items_of(over_http2(path, accept).stdout, accept) == expected, accept + ": and over HTTP/2")
    page = json.load(begin(maps + "?labelSelector=half&limit=19"))
    rest = json.load(begin(maps + "?labelSelector=half&continue=" + page["metadata"]["continue"]))
    check([item["metadata"]["name"] for item in rest["items"]] == ["m19"], "a streamed page has a continue token")
    server.must("POST", maps, {"metadata": {"name": "control"}, "data": {"text": "\x9b"}})
    for target in (maps, "https://localhost" + maps):
        check("\x9b" in sh(*server.command("get", "--raw", target)).stdout, "kubectl prints it unescaped with --raw " + target)
    deleted = begin(maps + "?labelSelector=half", PROTOBUF, method="DELETE")
    check(deleted.chunked and len(items_of(deleted.read(), PROTOBUF)) == 20, "the reply of a deletecollection is streamed")


class Webhook(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    refused_names = set()

    def do_POST(self):
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        request = review.pop("request")
        objects = [{**o, "apiVersion": request["desiredAPIVersion"], "spec": {**o["spec"], "converted": True}} for o in request["objects"]]
        refused = any(o["metadata"]["name"] in self.refused_names for o in objects)
        result = {"status": "Failure", "message": "out of order"} if refused else {"status": "Success"}
        answer = json.dumps({**review, "response": {"uid": request["uid"], "result": result, "convertedObjects": objects}}).encode()
        self.send_response(200)
        self.send_header("Content-Type", JSON)
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)

    def log_message(self, *_):
        pass


def start_webhook():
    certificate, key = server.dir + "/hook.crt", server.dir + "/hook.key"
    sh("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2", "-subj", "/CN=hook",
       "-addext", "subjectAltName=IP:" + IP, "-keyout", key, "-out", certificate)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(certificate, key)
    hook = http.server.ThreadingHTTPServer((IP, 0), Webhook)
    hook.socket = tls.wrap_socket(hook.socket, server_side=True)
    threading.Thread(target=hook.serve_forever, daemon=True).start()
    with open(certificate, "rb") as f:
        return {"url": "https://%s:%d/" % (IP, hook.server_port), "caBundle": base64.b64encode(f.read()).decode()}


def test_conversion():
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    server.must("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {"metadata": {"name": "crates.example.com"}, "spec": {
        "group": "example.com", "scope": "Cluster", "names": {"plural": "crates", "kind": "Crate"},
        "versions": [{"name": name, "served": True, "storage": name == "v1", "schema": schema} for name in ("v1", "v2")],
        "conversion": {"strategy": "Webhook", "webhook": {"clientConfig": start_webhook(), "conversionReviewVersions": ["v1"]}}}})
    stored, converted = "/apis/example.com/v1/crates", "/apis/example.com/v2/crates"
    require("the CRD is served", lambda: server.admin("GET", converted)[0] == 200)
    for i in range(12):
        server.must("POST", stored, {"apiVersion": "example.com/v1", "kind": "Crate", "metadata": {"name": "c%02d" % i}, "spec": {"x": "x" * 60_000}})

    Webhook.refused_names = {"c00"}
    refused = begin(converted)
    check(refused.status == 500 and b"out of order" in refused.read(), "a webhook that fails from the start gives a Status")
    Webhook.refused_names = {"c11"}
    for accept, encoding in ((JSON, "identity"), (YAML, "identity"), (JSON, "gzip"), (PROTOBUF + METADATA, "identity")):
        check(is_aborted(begin(converted, accept, encoding)), "one that fails later aborts the list: %s, %s" % (accept, encoding))
    check(over_http2(converted, YAML).returncode != 0, "also over HTTP/2")
    for arguments in (["crates.v2.example.com", "-o", "yaml"], ["--raw", converted]):
        ended = sh(*server.command("get", *arguments), check=False)
        check(ended.returncode == 1 and "kind: List" not in ended.stdout, "kubectl get %s fails: %s" % (arguments[0], ended.stderr.strip()))
    Webhook.refused_names = set()
    items = json.load(begin(converted))["items"]
    check([(item["apiVersion"], item["spec"]["converted"]) for item in items] == [("example.com/v2", True)] * 12, "a streamed list is converted")


def test_slow_readers():
    secrets, count = "/api/v1/namespaces/default/secrets", 28
    for i in range(count):
        server.must("POST", secrets, {"metadata": {"name": "s%02d" % i}, "data": {"x": "eHh4" * 250_000}}, raw=True)
    at_rest = memory_mb("VmHWM")
    requests = [(secrets, YAML, "identity"), (secrets + "?watch=1", PROTOBUF, "identity"), (secrets, JSON, "identity"),
                (secrets + "?includeObject=Object", TABLE, "identity"), (secrets, PROTOBUF, "identity")]
    responses = [begin(*requests[i % len(requests)]) for i in range(50)]
    served = [response for response in responses if response.status == 200]
    refused = [response for response in responses if response.status == 429 and response.getheader("Retry-After")]
    check(len(served) >= 5 and refused and len(served + refused) == 50, "of 50 lists that nobody reads, %d are served and the others get 429" % len(served))
    check(server.admin("GET", secrets + "/s00", raw=True)[0] == 200, "other requests are answered meanwhile")
    check(len(items_of(responses[4].read(), PROTOBUF)) == count, "a reader that resumes gets the whole list")
    check_memory(memory_mb("VmHWM") - at_rest < 25, "the lists took %d MB" % (memory_mb("VmHWM") - at_rest))
    for response in responses:
        response.close()

    def begin_when_admitted(path):
        return require("the memory of closed lists is released", lambda: (response := begin(path)).status == 200 and response)

    watch = begin_when_admitted(secrets + "?watch=1&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true")
    types = [json.loads(watch.readline())["type"] for _ in range(count + 1)]
    check(types == ["ADDED"] * count + ["BOOKMARK"], "a watch sends its initial events")
    watch.close()

    # The stalled list and the reply of the deletion would each retain the whole store.
    stalled = begin_when_admitted(secrets)
    deleted = begin(secrets, method="DELETE")
    reply = json.load(deleted)
    check(deleted.status == 200 and not server.must("GET", secrets)["items"], "a full store is deleted")
    aborted = is_aborted(stalled)
    check(aborted != (reply["kind"] == "Status"), "only one of the two retains it: the list was aborted: %s; the reply is a %s" % (aborted, reply["kind"]))


test_forms()
test_conversion()
test_slow_readers()
check(server.alive(), "the server lives")
done()
