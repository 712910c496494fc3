#!/usr/bin/env python3
"""A node is enrolled by a key of its own, and gets back in by that alone: after years, in 1970 and in 2099, until it is revoked. With a wrong
clock it still pulls from a registry."""
import http.server, threading
from identities import *

lan = Lan()
server = lan.machine().run("server")
node = lan.agent(server)
serves(lan, server, node, "a node has joined")
alone = ("--server", server.url)  # no token from here on
check(certificate_days(kept(node)["clientCertificate"]) == 7, "its certificate lasts a week")
enrolled = claim(server, node)["skerry.io/node-key"]
check(len(base64.b64decode(enrolled)) == 32 and enrolled != kept(node, "node-key")["key"], "the cluster has its public key")

# ---- what a stranger can do with that
challenge = server.call("GET", "/v1-skerry/challenge")[1]["challenge"]
forged = "K10%s::key.%s:%s.%s.%s" % (64 * "0", node.name, challenge, 64 * "0", 86 * "A")
check(server.call("POST", "/v1-skerry/join", {"nodeName": node.name}, token=forged)[0] == 401, "a proof that is not by its key opens nothing")
code, answer, _ = server.join("older")
check(code == 200 and certificate_days(answer["clientCertificate"]) == 365, "an agent of the version before is answered as it was")


# ---- registries
def registry(days):
    """One that has no image, and notes who got through the handshake. Its certificate expires in so many days."""
    base = "%s/registry%d" % (server.dir, days)
    sh("openssl", "req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=r", "-addext", "subjectAltName=IP:" + IP,
       "-keyout", base + ".key", "-out", base + ".csr")
    # `openssl x509` takes no dates in version 3.0, and no negative -days in 3.5.
    with open(base + ".index", "w"), open(base + ".cnf", "w") as config:
        config.write(f"[own]\ndatabase={base}.index\nnew_certs_dir={server.dir}\ndefault_md=sha256\nrand_serial=yes\ncopy_extensions=copy\n"
                     "policy=names\n[names]\ncommonName=supplied\n")
    start, end = (time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + day * 86400)) for day in (min(0, days - 1), days))
    sh("openssl", "ca", "-batch", "-notext", "-selfsign", "-config", base + ".cnf", "-name", "own", "-in", base + ".csr", "-keyfile", base + ".key",
       "-startdate", start, "-enddate", end, "-out", base + ".crt")

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.server.asked.append(self.path)
            self.send_error(404)
        do_HEAD, log_message = do_GET, lambda *_: None
    it = http.server.ThreadingHTTPServer((IP, 0), Handler)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(base + ".crt", base + ".key")
    it.socket, it.asked, it.host = context.wrap_socket(it.socket, server_side=True), [], "%s:%d" % it.server_address
    threading.Thread(target=it.serve_forever, daemon=True).start()
    with open(node.dir + "/registries.yaml", "a") as f:
        f.write('%s  "%s": {tls: {ca_file: %s.crt}}\n' % ("" if f.tell() else "configs:\n", it.host, base))
    return it


def pod_of(it, name):
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": {"containers": [{"name": "c", "image": it.host + "/" + name}]}}


good, expired = registry(2), registry(-1)
alone += ("--private-registry", node.dir + "/registries.yaml")
lan.cut(node, server)
node.stop()
with open(node.data + "/agent/pod-manifests/offline.json", "w") as f:
    json.dump(pod_of(good, "in1970"), f)
restart(node, *alone, ahead=100 - time.time())
lan.until("in 1970 and without its server it believes a registry", lambda: any("in1970" in path for path in good.asked))
os.remove(node.data + "/agent/pod-manifests/offline.json")
lan.heal()

restart(node, *alone, ahead=73 * YEAR)
lan.until("in 2099 it says that its clock is not the server's", lambda: said(node, "this machine's clock says 2"))
for it, name in ((good, "in2099"), (expired, "expired")):
    pod = pod_of(it, name)
    pod["spec"]["nodeName"] = node.name
    server.must("POST", PODS, pod)
lan.until("it believes a registry", lambda: any("in2099" in path for path in good.asked))
lan.until("but not one whose certificate is not valid by the server's time",
          lambda: "certificate has expired" in json.dumps(server.must("GET", PODS + "/expired")["status"]) and not expired.asked)
check(renewals(server, node) == 0, "and its own certificates are not due by its clock")

# ---- years pass
for years, ahead, text in ((3, 100 - time.time(), "1970"), (6, 73 * YEAR, "2099")):
    node.stop()
    os.remove(node.data + "/agent/node-password")
    before = renewals(server, node)
    restart(server, ahead=years * YEAR)
    restart(node, *alone, ahead=ahead)
    serves(lan, server, node, "three years later, and with its clock in %s, it is back" % text)
    check(renewals(server, node) > before, "by its key")
    with open(node.data + "/agent/last-known-time") as f:
        check(abs(int(f.read(4)) - time.gmtime().tm_year - years) <= 1, "and keeps the server's time, not its own")

# ---- while it runs
before = renewals(server, node)
restart(server, "--node-certificate-lifetime", "10s")
lan.until("it takes other certificates when their lifetime is changed", lambda: renewals(server, node) > before)
restart(node, *alone)
before = renewals(server, node)
lan.until("and renews them while it runs", lambda: renewals(server, node) > before)
check(claim(server, node)["skerry.io/node-key"] == enrolled, "all by the same key")

server.must("DELETE", claim_path(node))
restart(node, *alone)
lan.until("once it is revoked its key opens nothing", lambda: said(node, "no longer accepts this machine"))
check(node.alive() and server.admin("GET", claim_path(node))[0] == 404, "and it runs on")
done()
