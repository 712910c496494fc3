#!/usr/bin/env python3
"""A cluster runs on CAs that share a root and are about to expire, and accepts the tokens and node passwords of k3s."""
import base64
import hashlib
import os
import secrets
import shutil
import ssl
import time
from pathlib import Path

from identities import MAPS, NODES, YEAR, Lan, check, done, kept, restart, serves, sh

SECRETS = "/api/v1/namespaces/kube-system/secrets"
CA = "basicConstraints=critical,CA:true%s\nkeyUsage=critical,keyCertSign"
EC, RSA = ["ecparam", "-name", "prime256v1", "-genkey"], ["genrsa", "-traditional"]
PKCS8 = ["genpkey", "-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-384"]
lan = Lan()
server = lan.machine()
work, tls = Path(server.dir, "pki"), Path(server.data, "server/tls")
work.mkdir()
tls.mkdir(parents=True)


def make(name, issuer, extensions, key_command=EC, subject=None):
    """Returns the paths of the certificate, which is followed by its issuers, and of the key."""
    cert, key = work / f"{name}.crt", work / f"{name}.key"
    key.write_text(sh("openssl", *key_command).stdout)
    (work / "extensions").write_text(extensions)
    request = sh("openssl", "req", "-new", "-key", str(key), "-subj", subject or f"/CN={name}").stdout
    signer = ["-CA", f"{work}/{issuer}.crt", "-CAkey", f"{work}/{issuer}.key"] if issuer else ["-key", str(key)]
    pem = sh("openssl", "x509", "-req", "-days", "60", "-extfile", f"{work}/extensions", *signer, input=request).stdout
    cert.write_text(pem + ((work / f"{issuer}.crt").read_text() if issuer else ""))
    return str(cert), str(key)


def client(issuer, subject):
    return make("client-" + secrets.token_hex(4), issuer, "extendedKeyUsage=clientAuth", subject=subject)


def k3s_token(credentials):
    root = ssl.PEM_cert_to_DER_cert((work / "root.crt").read_text())
    return f"K10{hashlib.sha256(root).hexdigest()}::{credentials}"


def join(name, credentials):
    return server.call("POST", "/v1-skerry/join", {"nodeName": name, "nodePassword": "0" * 32}, token=k3s_token(credentials))


def bootstrap_token(token_id, group):
    data = {"token-id": token_id, "token-secret": "a" * 16, "usage-bootstrap-authentication": "true", "auth-extra-groups": group}
    server.must("POST", SECRETS, {"metadata": {"name": "bootstrap-token-" + token_id}, "type": "bootstrap.kubernetes.io/token", "stringData": data})
    return token_id + "." + "a" * 16


def status():
    return server.skerry("status", "--config", "/dev/null", "--run-dir", server.dir + "/run", "--instance", server.instance).stdout


make("root", None, CA % "")
make("intermediate", "root", CA % "")
make("sibling", "intermediate", CA % "")
for ca, command in (("server-ca", EC), ("client-ca", RSA), ("request-header-ca", PKCS8)):
    for path in make(ca, "intermediate", CA % ",pathlen:0", command):
        shutil.copy(path, tls)
(tls / "service.key").write_text(sh("openssl", *RSA).stdout + sh("openssl", *RSA).stdout)
supplied = {path: path.read_text() for path in tls.iterdir()}
chain = supplied[tls / "server-ca.crt"]
server.run("server", "--token", "secret-of-k3s")
check(all(path.read_text() == text for path, text in supplied.items()), "the server starts and leaves the files as they are")
lan.until("pods get the whole chain", lambda: server.must("GET", MAPS + "/kube-root-ca.crt")["data"]["ca.crt"] == chain)
check("kube-system" in server.kubectl("get", "namespaces", "--server", server.url), "the kubeconfig works")

ADMIN, PROXY = "/CN=admin/O=system:masters", "/CN=system:auth-proxy"
FORWARDED = {"X-Remote-User": "admin", "X-Remote-Group": "system:masters"}
for ca in ("client-ca", "request-header-ca", "server-ca", "sibling", "intermediate", "root"):
    as_user = server.call("GET", NODES, cert=client(ca, ADMIN))[0]
    as_proxy = server.call("GET", NODES, cert=client(ca, PROXY), headers=FORWARDED)[0]
    expected = {"client-ca": (200, 403), "request-header-ca": (401, 200)}.get(ca, (401, 401))
    check((as_user, as_proxy) == expected, f"a certificate of {ca} gets {as_user} as a user and {as_proxy} as a front proxy")

node = lan.machine("node-of-k3s")
password, salt = secrets.token_hex(16), os.urandom(8)
digest = base64.b64encode(hashlib.scrypt(password.encode(), salt=salt, n=1 << 15, r=8, p=1, maxmem=64 << 20)).decode().rstrip("=")
reservation = node.name + ".node-password.k3s"
server.must("POST", SECRETS, {"metadata": {"name": reservation}, "stringData": {"hash": f"$1:{salt.hex()}:15:8:1:{digest}"}})
code, answer = join(node.name, "node:secret-of-k3s")
check(code == 403 and reservation in answer["message"], "another host cannot take a name that k3s reserved")
Path(node.data, "agent").mkdir()
Path(node.data, "agent/node-password").write_text(password + "\n")
node.run("agent", "--server", server.url, "--token", k3s_token("server:secret-of-k3s"))
serves(lan, server, node, "the node joins with k3s's token and password")
check(kept(node)["serverCA"].count("BEGIN") == 1 and chain.startswith(kept(node)["serverCA"]), "it trusts only the server CA")
check(server.admin("GET", SECRETS + "/" + reservation)[0] == 404, "k3s's Secret is deleted")
check(join("second", "node:secret-of-k3s")[0] == 200, "k3s's agent token works")
check(join("third", bootstrap_token("ofk3s0", "system:bootstrappers:k3s:default-node-token"))[0] == 200, "so do its bootstrap tokens")
check(join("fourth", "ofk3s0." + "b" * 16)[0] == 401, "but not with a wrong secret")
check(join("fourth", bootstrap_token("other0", "system:bootstrappers:other"))[0] == 401, "and other bootstrap tokens do not")

check("server-ca expires within 90 days" in server.skerry("certificate", "check").stdout, "`certificate check` reports the expiry")
check("Certificate server-ca expires in" in status() and "skerry certificate rotate-ca" in status(), "so does `status`, with a remedy")
check(server.skerry("snapshot", "save", "own", "--config", "/dev/null").returncode == 0, "a snapshot is saved")
server.stop()
(snapshot,) = Path(server.data, "server/snapshots").glob("own-*.db")
snapshot = shutil.move(snapshot, work)
shutil.rmtree(tls)
restored = server.skerry("snapshot", "restore", snapshot, "--token", "secret-of-k3s", "--config", "/dev/null")
check(restored.returncode == 0 and all(path.read_text() == text for path, text in supplied.items()), "a restore brings the files back " + restored.stderr)

for ahead, when in ((100 - time.time(), "in 1970"), (YEAR / 4, "after the CAs have expired")):
    restart(server, "--cluster-init", ahead=ahead)
    restart(node, "--server", server.url, ahead=ahead)
    serves(lan, server, node, "the cluster works " + when)

restart(server)
other = lan.machine()
shutil.copytree(work, other.data + "/server/tls", ignore=lambda _, names: [name for name in names if tls / name not in supplied])
other.run("server", "--server", server.url, "--token", k3s_token(server.token().split("::")[1]))
lan.wait_voters(server, 2)
check(other.write("by-the-second-server"), "a second server joins by the hash of the root")

node.stop()
check(server.skerry("certificate", "rotate-ca").returncode == 0, "the remedy runs")
check(other.skerry("certificate", "rotate-ca", "--path", str(tls / "pending.json")).returncode == 0, "on both servers")
restart(server)
restart(other)
check("rotate-ca" not in status() + server.skerry("certificate", "check").stdout, "the warning is gone")
restart(node, "--server", server.url)
serves(lan, server, node, "the node follows the rotation, although the old CA had a path length of 0")
late = lan.machine("late").run("agent", "--server", server.url, "--token", k3s_token("node:secret-of-k3s"))
serves(lan, server, late, "k3s's token still works")
done()
