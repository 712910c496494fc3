#!/usr/bin/env python3
"""S3, OIDC, ACME, webhooks and upgrades go through the host's proxy (tinyproxy), which alone can resolve their hosts."""
import atexit
import base64
import http.server
import json
import pathlib
import ssl
import subprocess
import threading

from lib import IP, SKERRY, Net, Server, check, done, require, sh, temp_dir

HOSTS = [f"{name}.outside.test" for name in ("s3", "oidc", "acme", "webhook", "releases")]
work = pathlib.Path(temp_dir())
ca, key = str(work / "ca"), str(work / "key")
asked = set()


class Outside(http.server.BaseHTTPRequestHandler):
    """Notes which hosts were asked. It denies every admission review, and has nothing else."""

    def log_message(self, *_):
        pass

    def answer(self):
        asked.add(self.headers["Host"])
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        text = b""
        if self.headers["Host"].startswith("webhook"):
            review = json.loads(body)
            review["response"] = {"uid": review.pop("request")["uid"], "allowed": False, "status": {"message": "denied outside"}}
            text = json.dumps(review).encode()
        self.send_response(200 if text else 404)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_HEAD = do_POST = do_PUT = answer


net = Net()
sh("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=outside",
   "-keyout", key, "-out", ca, "-addext", "subjectAltName=" + ",".join("DNS:" + host for host in HOSTS))
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(ca, key)
outside = http.server.ThreadingHTTPServer(("127.0.0.2", 443), Outside)
outside.socket = tls.wrap_socket(outside.socket, server_side=True)
threading.Thread(target=outside.serve_forever, daemon=True).start()

(work / "hosts").write_text("127.0.0.2 " + " ".join(HOSTS) + "\n")
(work / "proxy.conf").write_text(f'Port 3128\nListen {IP}\nTimeout 600\nLogFile "{work}/proxy.log"\n')
proxy = subprocess.Popen(["unshare", "--mount", "sh", "-c",
                          f"mount --bind {work}/hosts /etc/hosts && exec tinyproxy -d -c {work}/proxy.conf"])
atexit.register(proxy.kill)
require("the proxy listens", lambda: ":3128" in sh("ss", "-ltn").stdout)

(work / "issuers.yaml").write_text(json.dumps(
    [{"name": "outside", "directory": "https://acme.outside.test/directory", "caFile": ca, "email": "pki@example.com"}]))
(work / "config.yaml").write_text(json.dumps({
    "https-proxy": f"{IP}:3128", "issuers-file": str(work / "issuers.yaml"),
    "oidc-issuer-url": "https://oidc.outside.test", "oidc-client-id": "skerry", "oidc-ca-file": ca,
    "s3": True, "s3-endpoint": "s3.outside.test", "s3-endpoint-ca": ca, "s3-bucket": "shelf", "s3-bucket-lookup-type": "path",
    "s3-access-key": "access", "s3-secret-key": "secret", "upgrade-from": "https://releases.outside.test"}))
config = ["--config", str(work / "config.yaml")]
s = Server(*config, node=True, net=False)
s.wait_node()


def url64(value):
    return base64.urlsafe_b64encode(json.dumps(value).encode()).rstrip(b"=").decode()


token = ".".join(map(url64, ({"alg": "RS256"}, {"iss": "https://oidc.outside.test", "aud": "skerry", "sub": "a"}, "signature")))
s.call("GET", "/api", token=token)
s.until("the OIDC provider is asked for its keys", lambda: "oidc.outside.test" in asked)

sh(SKERRY, "snapshot", "save", "one", *s.own, *config, check=False)
check("s3.outside.test" in asked, "a snapshot is sent to the bucket")

s.must("POST", "/apis/networking.k8s.io/v1/namespaces/default/ingresses", {
    "metadata": {"name": "shop", "annotations": {"skerry.io/issuer": "outside"}},
    "spec": {"tls": [{"hosts": ["shop.example.com"], "secretName": "shop"}], "rules": [{"host": "shop.example.com"}]}})
s.until("the ACME directory is asked", lambda: "acme.outside.test" in asked)

s.must("POST", "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations", {"metadata": {"name": "outside"}, "webhooks": [{
    "name": "webhook.outside.test", "sideEffects": "None", "admissionReviewVersions": ["v1"],
    "clientConfig": {"url": "https://webhook.outside.test/", "caBundle": base64.b64encode(pathlib.Path(ca).read_bytes()).decode()},
    "rules": [{"operations": ["CREATE"], "apiGroups": [""], "apiVersions": ["v1"], "resources": ["limitranges"]}]}]})
s.until("a webhook decides", lambda: "denied outside" in str(
    s.admin("POST", "/api/v1/namespaces/default/limitranges?dryRun=All", {"metadata": {"name": "a"}, "spec": {"limits": []}})))

# The host does not trust the test's CA, so this request ends at the TLS handshake.
said = sh(SKERRY, "upgrade", *s.own, *config, check=False)
check("CONNECT releases.outside.test:443" in (work / "proxy.log").read_text(), "a release is requested: " + said.stderr)
done()
