#!/usr/bin/env python3
"""Who is who: certificates that were asked for, tokens of a provider, fixed ones, a front proxy, tokens that others check."""
import http.client, http.server, threading
from lib import *

net = Net()
DIR = os.path.join(BASE, "u" + secrets.token_hex(3))
os.makedirs(DIR)
atexit.register(shutil.rmtree, DIR, True)
KUBECTL = os.path.join(os.environ.get("TEST_TOOLS", "build/test-tools"), "bin/kubectl-1.36")
KUBECTL = [KUBECTL]


def openssl(*argv, **kw):
    return subprocess.run(["openssl", *argv], check=True, capture_output=True, cwd=DIR, **kw).stdout


def url64(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def authority(name):
    openssl("req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", name + ".key", "-out", name + ".crt", "-subj", "/CN=" + name, "-days", "2")


def certificate(ca, name, *more):
    """Signed by an authority of ours; its files."""
    openssl("req", "-newkey", "rsa:2048", "-nodes", "-keyout", name + ".key", "-out", name + ".csr", "-subj", "/CN=" + name)
    with open(DIR + "/" + name + ".ext", "w") as f:
        f.write("extendedKeyUsage=clientAuth,serverAuth\nsubjectAltName=IP:127.0.0.1\n")
    openssl("x509", "-req", "-in", name + ".csr", "-CA", ca + ".crt", "-CAkey", ca + ".key", "-CAcreateserial", "-out", name + ".crt", "-days", "1", "-extfile", name + ".ext")
    return DIR + "/" + name + ".crt", DIR + "/" + name + ".key"


class Provider(http.server.BaseHTTPRequestHandler):
    """An OpenID Connect provider: two documents."""
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        if self.path.startswith(("/moved", "/plain")):
            self.send_response(302)
            self.send_header("Location", "/keys" if self.path == "/moved" else "http://127.0.0.1:1/")
            self.send_header("Content-Length", "0")
            return self.end_headers()
        modulus = openssl("rsa", "-in", "provider.key", "-noout", "-modulus").decode().strip().split("=")[1]
        key = {"kty": "RSA", "use": "sig", "alg": "RS256", "kid": key_id, "e": "AQAB", "n": url64(bytes.fromhex(modulus))}
        body = json.dumps({"keys": [key]} if self.path == "/keys" else {"issuer": ISSUER, "jwks_uri": ISSUER + "/moved"}).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *args):
        pass


def signed(**claims):
    claims = {"iss": ISSUER, "aud": "skerry", "sub": "jane", "exp": int(time.time()) + 600, **claims}
    text = url64(json.dumps({"alg": "RS256", "kid": key_id}).encode()) + "." + url64(json.dumps(claims).encode())
    return text + "." + url64(openssl("dgst", "-sha256", "-sign", "provider.key", input=text.encode()))


def eventually(question, answer, seconds=60):
    end = time.time() + seconds
    while question() != answer and time.time() < end:
        time.sleep(0.1)
    return question() == answer


key_id = "one"
authority("ids")
authority("proxies")
front, other = certificate("proxies", "front"), certificate("proxies", "other")
shown = certificate("ids", "provider")
provider = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Provider)
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(*shown)
provider.socket = tls.wrap_socket(provider.socket, server_side=True)
ISSUER = "https://127.0.0.1:%d" % provider.server_port
threading.Thread(target=provider.serve_forever, daemon=True).start()
with open(DIR + "/tokens", "w") as f:
    f.write('fixed-token,joe,7,"dev,ops"\n')

s = Server("--oidc-issuer-url=" + ISSUER + "/plain", "--oidc-client-id=skerry", "--oidc-ca-file=" + DIR + "/ids.crt", net=False)
check(eventually(lambda: "the keys of" in s.tail(20_000), True) and "answers 302" in s.tail(20_000), "a provider's keys are not looked for by plain HTTP")
s.close()

s = Server("--service-account-issuer=https://k8s.example", "--service-account-issuer=https://kubernetes.default.svc.cluster.local",
           "--oidc-issuer-url=" + ISSUER, "--oidc-client-id=skerry", "--oidc-ca-file=" + DIR + "/ids.crt", "--oidc-username-prefix=id:",
           "--oidc-groups-claim=groups", "--oidc-groups-prefix=id:", "--token-auth-file=" + DIR + "/tokens",
           "--requestheader-client-ca-file=" + DIR + "/proxies.crt", "--requestheader-allowed-names=front", net=False)


def kubectl(*argv, **kw):
    r = sh(*KUBECTL, "--kubeconfig", s.kubeconfig, *argv, check=False, **kw)
    return r.returncode, r.stdout.strip(), r.stderr.strip()


def who(**kw):
    """As the server sees it: name, groups; or the status."""
    code, answer = s.call("POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews", {}, **kw)
    if code != 201:
        return code
    user = answer["status"]["userInfo"]
    return user["username"], [g for g in user.get("groups", []) if g != "system:authenticated"]


# ---- certificates
def request(name, subject, signer="kubernetes.io/kube-apiserver-client", usages=("client auth",)):
    openssl("req", "-new", "-newkey", "rsa:2048", "-nodes", "-keyout", name + ".key", "-out", name + ".csr", "-subj", subject)
    with open(DIR + "/" + name + ".csr", "rb") as f:
        text = base64.b64encode(f.read()).decode()
    return kubectl("create", "-f", "-", input=json.dumps({
        "apiVersion": "certificates.k8s.io/v1", "kind": "CertificateSigningRequest", "metadata": {"name": name},
        "spec": {"signerName": signer, "usages": list(usages), "expirationSeconds": 3600, "request": text}}))


def status(name):
    return kubectl("get", "csr", name, "--no-headers")[1].split()[-1]


code, out, err = request("ann", "/O=dev/CN=ann")
check(code == 0 and status("ann") == "Pending", "a certificate can be asked for " + err)
code, out, err = kubectl("certificate", "approve", "ann")
check(code == 0 and eventually(lambda: status("ann"), "Approved,Issued"), "and approved " + err)
with open(DIR + "/ann.crt", "w") as f:
    f.write(base64.b64decode(kubectl("get", "csr", "ann", "-o", "jsonpath={.status.certificate}")[1]).decode())
ann = (DIR + "/ann.crt", DIR + "/ann.key")
check(who(cert=ann) == ("ann", ["dev"]), "then it names who asked")
check(s.call("GET", "/api/v1/secrets", cert=ann)[0] == 403, "who may do nothing yet")
request("bob", "/CN=bob", usages=["server auth"])
kubectl("certificate", "approve", "bob")
check(eventually(lambda: status("bob"), "Approved,Failed"), "what a signer does not sign fails")
request("eve", "/CN=eve")
kubectl("certificate", "deny", "eve")
check(status("eve") == "Denied" and kubectl("certificate", "approve", "eve")[0] != 0, "what was denied is not approved")
for subject, signer in (("/O=system:masters/CN=eve", "kubernetes.io/kube-apiserver-client"), ("/O=skerry:join/CN=eve", "kubernetes.io/kube-apiserver-client"),
                        ("/CN=eve", "kubernetes.io/legacy-unknown")):
    check(request("eve2", subject, signer)[0] != 0, "nobody asks for %s of %s" % (subject, signer))
_, _, node = s.join("n1")
code, answer = s.call("POST", "/apis/certificates.k8s.io/v1/certificatesigningrequests", {
    "metadata": {"name": "n2"}, "spec": {"signerName": "kubernetes.io/kubelet-serving", "usages": ["digital signature", "server auth"], "request": base64.b64encode(
        openssl("req", "-new", "-newkey", "rsa:2048", "-nodes", "-keyout", "n2.key", "-subj", "/O=system:nodes/CN=system:node:n2")).decode()}}, cert=node)
check(code == 403 and "CN=system:node:n1" in str(answer), "a node asks for its own name only")

# ---- a provider, fixed tokens
check(eventually(lambda: who(token=signed(groups=["a", "b"])), ("id:jane", ["id:a", "id:b"])), "a provider's token names its user and groups")
check(who(token=signed(exp=1)) == 401 and who(token=signed(aud="x")) == 401 and who(token=signed()[:-4] + "AAAA") == 401, "not when it has ended, is another's, or is forged")
openssl("genrsa", "-out", "provider.key", "2048")
key_id = "two"
check(who(token=signed()) == ("id:jane", []), "the first token of a rotated key is accepted")
provider.shutdown()
provider.server_close()
check(who(token=signed()) == ("id:jane", []), "also while the provider is away")
check(who(token="fixed-token") == ("joe", ["dev", "ops"]) and who(token="fixed") == 401, "a fixed token names who stands beside it")

# ---- a proxy
headers = {"X-Remote-User": "kim", "X-Remote-Group": "dev"}
check(who(cert=front, headers=headers) == ("kim", ["dev"]), "a proxy names users")
check(who(cert=front) == 401, "but is none itself")
check(who(cert=other, headers=headers) == 401, "one with another name does not")
check(who(cert=ann, headers=headers) == ("ann", ["dev"]) and who(headers=headers) == 401, "nor does anybody else")

with open(DIR + "/ca.cnf", "w") as f:
    f.write("[ca]\ndefault_ca=own\n[own]\ndatabase=index\nnew_certs_dir=.\nrand_serial=yes\ndefault_md=sha256\npolicy=any\n[any]\ncommonName=supplied\n")
open(DIR + "/index", "w").close()
end = int(time.time()) + 20
openssl("ca", "-batch", "-config", "ca.cnf", "-cert", "proxies.crt", "-keyfile", "proxies.key", "-in", "front.csr", "-out", "brief.crt",
        "-extfile", "front.ext", "-enddate", time.strftime("%y%m%d%H%M%SZ", time.gmtime(end)))
kept = http.client.HTTPSConnection(s.host, s.port, context=s.context((DIR + "/brief.crt", front[1])), timeout=60)


def on_kept_connection():
    kept.request("GET", "/api", headers=headers)
    with kept.getresponse() as response:
        response.read()
        return response.status, response.getheader("Connection")


check(on_kept_connection()[0] == 200, "a certificate that is about to expire is accepted")
time.sleep(max(0, end + 1.5 - time.time()))
check(on_kept_connection() == (401, "close"), "an open connection does not outlast its certificate")

# ---- service accounts
account = s.account_token("default", "default")
code, about = s.call("GET", "/.well-known/openid-configuration", token=account)
check(code == 200 and about["issuer"] == "https://k8s.example" and about["jwks_uri"] == "https://k8s.example/openid/v1/jwks", "service accounts read where tokens are checked")
claims = json.loads(base64.urlsafe_b64decode(account.split(".")[1] + "=="))
kid = json.loads(base64.urlsafe_b64decode(account.split(".")[0] + "=="))["kid"]
keys = s.call("GET", "/openid/v1/jwks", token=account)[1]["keys"]
check(claims["iss"] == "https://k8s.example" and [k["kid"] for k in keys] == [kid], "and with which keys")
check(s.call("GET", "/openid/v1/jwks")[0] == 401, "others do not")
s.must("POST", "/api/v1/namespaces/default/secrets", {"metadata": {"name": "kept", "annotations": {"kubernetes.io/service-account.name": "default"}},
                                                      "type": "kubernetes.io/service-account-token"})
kept = lambda: s.must("GET", "/api/v1/namespaces/default/secrets/kept")
eventually(lambda: "token" in (kept().get("data") or {}), True)
token = base64.b64decode(kept()["data"]["token"]).decode()
check(who(token=token)[0] == "system:serviceaccount:default:default", "a token in a Secret is good")
check(eventually(lambda: "kubernetes.io/legacy-token-last-used" in kept()["metadata"].get("labels", {}), True), "and the Secret tells when it was used")
s.must("PATCH", "/api/v1/namespaces/default/secrets/kept", json.dumps({"metadata": {"labels": {"kubernetes.io/legacy-token-invalid-since": "2026-01-01"}}}),
       headers={"Content-Type": "application/merge-patch+json"})
check(who(token=token) == 401, "until it is marked as forgotten")

# ---- what one may do
listed = kubectl("auth", "can-i", "--list", "--as=kim")[1]
check("selfsubjectreviews.authentication.k8s.io" in listed and "[/api/*]" in listed and "secrets" not in listed, "can-i --list tells what everybody may")
code, answer = s.admin("POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews", {}, headers={
    "Impersonate-User": "kim", "Impersonate-Uid": "9", "Impersonate-Group": "dev", "Impersonate-Extra-Example.com%2Fteam": "red"})
check(answer["status"]["userInfo"] == {"username": "kim", "uid": "9", "groups": ["dev", "system:authenticated"], "extra": {"example.com/team": ["red"]}},
      "an administrator may be anybody, with uid and extra")
done()
