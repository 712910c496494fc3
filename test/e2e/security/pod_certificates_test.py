#!/usr/bin/env python3
"""Pods get certificates and trust bundles from the SPIFFE signer and from a third party, and keep them over an offline reboot."""
import atexit
import base64
import shutil
import socket
import ssl
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from lib import IMAGES, MERGE, SKERRY, Server, check, done, sh
from lib.workloads import CORE, events

Object = dict[str, Any]
API = "/apis/certificates.k8s.io/v1beta1/"
BUNDLES, REQUESTS = API + "clustertrustbundles", API + "namespaces/default/podcertificaterequests"
CA_SECRET = "/api/v1/namespaces/kube-system/secrets/skerry-spiffe-ca"
SPIFFE, THIRD_PARTY = "skerry.io/spiffe", "example.com/signer"
KEY_TYPES = {"RSA3072": "3072 bit", "RSA4096": "4096 bit", "ECDSAP256": "P-256", "ECDSAP384": "P-384", "ECDSAP521": "P-521",
             "ED25519": "ED25519"}

server = Server()
work = Path(server.dir)
agent_flags = ["--data-dir", f"{work}/agent/data", "--run-dir", f"{work}/agent/run", "--instance", server.instance]


def start_agent() -> "subprocess.Popen[bytes]":
    return server.start_agent(*agent_flags, "--log-dir", f"{work}/agent/log", "--images-dir", IMAGES)


def power_off_agent() -> None:
    agent.kill()
    agent.wait()
    sh(SKERRY, "killall", *agent_flags, check=False)


def openssl(*words: object) -> str:
    return sh("openssl", *map(str, words), check=False).stdout


def encoded(path: Path) -> str:
    return base64.b64encode(path.read_bytes()).decode()


def certificate(signer: str, path: str = "id.pem", **more: object) -> Object:
    return {"podCertificate": {"signerName": signer, "keyType": "ECDSAP256", "credentialBundlePath": path, **more}}


def bundle(signer: str, path: str = "ca.pem", **more: object) -> Object:
    return {"clusterTrustBundle": {"signerName": signer, "labelSelector": {}, "path": path, **more}}


def run_pod(name: str, *sources: Object, account: str = "default") -> None:
    """At each start, the pod copies its projected files to the test's directory."""
    script = f"mkdir /out/.{name} && cp /id/* /out/.{name} && mv /out/.{name} /out/{name}; exec sleep 999"
    server.must("POST", CORE + "pods", {"metadata": {"name": name}, "spec": {
        "serviceAccountName": account, "terminationGracePeriodSeconds": 0,
        "containers": [{"name": "c", "image": "skerry.local/busybox:1", "command": ["sh", "-c", script],
                        "volumeMounts": [{"name": "id", "mountPath": "/id"}, {"name": "out", "mountPath": "/out"}]}],
        "volumes": [{"name": "id", "projected": {"sources": list(sources)}},
                    {"name": "out", "hostPath": {"path": f"{work}/out", "type": "DirectoryOrCreate"}}]}})


def files_of(pod: str) -> Path:
    server.until(f"{pod} starts", (work / "out" / pod).exists)
    return work / "out" / pod


def current(pod: str, name: str) -> str:
    return server.kubectl("exec", pod, "--", "cat", "/id/" + name)


def verifies(cert: Path, ca: Path) -> bool:
    return all(openssl("verify", "-x509_strict", "-purpose", purpose, "-CAfile", ca, cert).endswith("OK\n")
               for purpose in ("sslserver", "sslclient"))


def handshake(serving: Path, calling: Path) -> list[object]:
    """Returns the names that the server and the client see of each other, or their errors."""
    def end(connection: socket.socket, files: Path, is_server: bool) -> object:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER if is_server else ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        context.verify_mode = ssl.CERT_REQUIRED
        context.load_cert_chain(files / "id.pem")
        context.load_verify_locations(files / "ca.pem")
        try:
            with context.wrap_socket(connection, server_side=is_server) as tls:
                tls.send(b"x")
                tls.recv(1)
                return (tls.getpeercert() or {})["subjectAltName"]
        except OSError:
            return "refused"

    with ThreadPoolExecutor() as pool:
        return list(pool.map(end, socket.socketpair(), (serving, calling), (True, False)))


def make_ca(name: str, days: int, key: str = "rsa:2048") -> Path:
    openssl("req", "-x509", "-newkey", key, "-nodes", "-subj", "/CN=" + name, "-days", days,
            "-addext", "keyUsage=keyCertSign", "-keyout", work / f"{name}.key", "-out", work / f"{name}.crt")
    return work / f"{name}.crt"


def pending_request(pod: str) -> Object:
    def pending() -> list[Object]:
        return [one for one in server.must("GET", f"{REQUESTS}?fieldSelector=spec.podName={pod}")["items"] if not one["status"]]
    return server.until(f"{pod} has a pending request", pending)[0]


def decision(kind: str, reason: str) -> Object:
    return {"conditions": [{"type": kind, "status": "True", "reason": reason, "message": "", "lastTransitionTime": "2027-01-01T00:00:00Z"}]}


def issue(request: Object) -> Object:
    """Returns the status with which the third party grants the request."""
    (work / "stub.der").write_bytes(base64.b64decode(request["spec"]["stubPKCS10Request"]))
    chain = openssl("x509", "-req", "-inform", "DER", "-in", work / "stub.der", "-subj", "/CN=guest", "-days", 1,
                    "-CA", work / "third.crt", "-CAkey", work / "third.key")
    (work / "leaf.crt").write_text(chain)
    dates = openssl("x509", "-in", work / "leaf.crt", "-noout", "-dates", "-dateopt", "iso_8601").splitlines()
    return {**decision("Issued", "Granted"), "certificateChain": chain, **dict(line.replace(" ", "T").split("=") for line in dates),
            "beginRefreshAt": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 3600))}


def answer(request: Object, status: Object) -> tuple[int, Any]:
    return server.call("PUT", f"{REQUESTS}/{request['metadata']['name']}/status", {**request, "status": status}, token=signer)


def refused(result: tuple[int, Any], field: str) -> bool:
    return result[0] in (403, 422) and field in result[1]["message"]


def grant_to_signer(name: str, **rule: list[str]) -> None:
    server.must("POST", "/apis/rbac.authorization.k8s.io/v1/clusterroles",
                {"metadata": {"name": name}, "rules": [{"apiGroups": ["certificates.k8s.io"], **rule}]})
    server.account_token(name="signer", role=name, cluster=True)


agent = start_agent()
atexit.register(power_off_agent)
server.wait_node()
tenant, signer = server.account_token(), server.account_token(name="signer")
server.account_token(name="web")
check(server.call("GET", BUNDLES, token=tenant)[1]["items"] == [] and server.admin("GET", CA_SECRET)[0] == 404,
      "an unused cluster has no bundle and no CA, and any service account may list bundles")

# The built-in signers.
run_pod("reader", bundle(SPIFFE), bundle("kubernetes.io/kube-apiserver-serving", "api.pem"), bundle("a.io/b", "none.pem", optional=True))
reader = files_of("reader")
check((reader / "api.pem").read_text() == (work / "data/server/tls/server-ca.crt").read_text() and not (reader / "none.pem").read_text(),
      "the first pod that projects a built-in bundle gets it, and an optional one may be empty")
run_pod("web", certificate(SPIFFE, maxExpirationSeconds=7862400), bundle(SPIFFE), account="web")
run_pod("caller", certificate(SPIFFE, keyPath="tls.key", certificateChainPath="tls.crt"), bundle(SPIFFE))
run_pod("keys", *(certificate(SPIFFE, name, keyType=name) for name in KEY_TYPES))
run_pod("annotated", certificate(SPIFFE, userAnnotations={"example.com/role": "admin"}))
run_pod("guest", certificate(THIRD_PARTY, userAnnotations={"example.com/role": "guest"}), bundle(THIRD_PARTY))
web, caller, keys = files_of("web"), files_of("caller"), files_of("keys")
check(handshake(web, caller) == [(("URI", f"spiffe://cluster.local/ns/default/sa/{name}"),) for name in ("default", "web")],
      "two pods' credentials complete mutual TLS and show their SPIFFE IDs")
check((caller / "id.pem").read_text() == (caller / "tls.key").read_text() + (caller / "tls.crt").read_text(), "the separate files agree")
for name, text in KEY_TYPES.items():
    check(verifies(keys / name, reader / "ca.pem") and text in openssl("x509", "-in", keys / name, "-text"), f"a key of type {name}")
check([openssl("x509", "-in", files / "id.pem", "-noout", "-checkend", hours * 3600).startswith("Certificate will not")
       for files, hours in ((web, 90 * 24), (caller, 23), (caller, 24))] == [True, True, False], "certificates last as long as they may")
try:
    code = server.call("GET", "/api", cert=(f"{caller}/tls.crt", f"{caller}/tls.key"))[0]
except OSError:
    code = 401
check(code == 401 and server.call("GET", CA_SECRET, token=tenant)[0] == 403, "an SVID opens no API, and a tenant cannot read the CA")
server.until("a denial is an event that names the field",
             lambda: "spec.unverifiedUserAnnotations[example.com/role]" in str(events(server, "FailedPodCertificate")))
check(server.kubectl("get", "podcertificaterequests", "--field-selector", "spec.podName=web").split()[8:13]
      == ["web", "web", server.name, SPIFFE, "Issued"], "kubectl shows a request's state")
server.must("DELETE", CORE + "pods/annotated")
server.until("requests go with their pod", lambda: not server.must("GET", REQUESTS + "?fieldSelector=spec.podName=annotated")["items"])

# A third party, with only the rights that it is granted.
grant_to_signer("writes", resources=["clustertrustbundles", "podcertificaterequests/status"], verbs=["create", "update"])
anchors: Object = {"metadata": {"name": "example.com:signer:1"},
                   "spec": {"signerName": THIRD_PARTY, "trustBundle": make_ca("third", 1, "ed25519").read_text()}}
request = pending_request("guest")
granted = issue(request)
check(request["spec"]["unverifiedUserAnnotations"] == {"example.com/role": "guest"}, "the request has the pod's annotations")
check(refused(server.call("POST", BUNDLES, anchors, token=signer), "attest") and refused(answer(request, granted), "spec.signerName"),
      "publishing and signing need the verbs attest and sign")
grant_to_signer("signs", resources=["signers"], resourceNames=["example.com/*"], verbs=["attest", "sign"])
for text in ("", granted["certificateChain"], (work / "third.key").read_text(), anchors["spec"]["trustBundle"] * 2,
             anchors["spec"]["trustBundle"] + (reader / "ca.pem").read_text()[:-40]):
    check(refused(server.admin("POST", BUNDLES, {**anchors, "spec": {**anchors["spec"], "trustBundle": text}}), "spec.trustBundle"),
          "a bundle holds distinct CA certificates, and at least one")
for field, value in (("certificateChain", (caller / "tls.crt").read_text()), ("notAfter", "2099-01-01T00:00:00Z"),
                     ("notBefore", "2020-01-01T00:00:00Z")):
    check(refused(answer(request, {**granted, field: value}), "status." + field), f"a wrong status.{field} is refused")
server.must("PATCH", f"{REQUESTS}/{request['metadata']['name']}", {"metadata": {"labels": {"seen": "yes"}}}, headers=MERGE)
check(server.call("POST", BUNDLES, anchors, token=signer)[0] == 201 and answer(pending_request("guest"), granted)[0] == 200, "it signs")
guest = files_of("guest")
check((guest / "id.pem").read_text().endswith(granted["certificateChain"]) and (guest / "ca.pem").read_text() == anchors["spec"]["trustBundle"],
      "the pod gets the third party's certificate and bundle")
check(handshake(web, guest) == ["refused"] * 2, "pods of different signers do not trust each other")

# The older form of a request, and another node.
openssl("pkey", "-in", keys / "RSA3072", "-pubout", "-outform", "DER", "-out", work / "public.der")
(work / "uid").write_text(request["spec"]["podUID"])
openssl("dgst", "-sha256", "-sigopt", "rsa_padding_mode:pss", "-sign", keys / "RSA3072", "-out", work / "proof", work / "uid")
older = {**request["spec"], "stubPKCS10Request": None, "pkixPublicKey": encoded(work / "public.der"), "proofOfPossession": encoded(work / "proof")}
check(server.admin("POST", REQUESTS + "?dryRun=All", {"metadata": {"name": "r"}, "spec": older})[0] == 201 and
      refused(server.admin("POST", REQUESTS, {"metadata": {"name": "r"}, "spec": {**older, "podUID": "other"}}), "spec.proofOfPossession"),
      "a proof of possession is for one pod")
other = server.join("other")[2]
other_uid = server.call("POST", "/api/v1/nodes", {"metadata": {"name": "other"}}, cert=other)[1]["metadata"]["uid"]
for field, change in (("nodeName", {}), ("podName", {"nodeName": "other", "nodeUID": other_uid})):
    check(refused(server.call("POST", REQUESTS, {"metadata": {"name": "r"}, "spec": {**request["spec"], **change}}, cert=other), "spec." + field),
          f"another node gets no certificate for the pod: spec.{field}")
check([server.call("GET", REQUESTS + tail, cert=other)[0] for tail in
       ("", "/" + request["metadata"]["name"], "?fieldSelector=spec.nodeName=" + server.name, "?fieldSelector=spec.nodeName=other")]
      == [403, 403, 403, 200], "a node reads only its own requests")
for field, value in (("signerName", SPIFFE), ("serviceAccountName", "web"), ("serviceAccountUID", "other")):
    check(refused(server.admin("POST", REQUESTS, {"metadata": {"name": "r"}, "spec": {**request["spec"], field: value}},
                               headers={"Impersonate-User": "system:node:" + server.name, "Impersonate-Group": "system:nodes"}), "spec." + field),
          f"the pod's own node cannot choose spec.{field}")

# A reboot without the server.
before = {path: path.read_text() for path in (work / "out").glob("*/*")}
server.kill()
power_off_agent()
check(not sh("find", "-L", f"{work}/agent", "-name", "id.pem", check=False).stdout, "the volumes are gone with the power")
shutil.rmtree(work / "out")
agent = start_agent()
for pod in ("reader", "web", "caller", "keys", "guest"):
    files_of(pod)
changed = [path.name for path, text in before.items() if path.read_text() != text]
check(before and not changed, f"offline, pods start with the files that they had: {changed}")

server.start()
server.until("a running pod gets a new key and certificate", lambda: current("web", "id.pem") != before[web / "id.pem"])
(web / "id.pem").write_text(current("web", "id.pem"))
check("refused" not in handshake(web, caller), "they work with the older credentials of a peer")
check(answer(pending_request("guest"), decision("Denied", "NoLongerWelcome"))[0] == 200, "the third party denies a refresh")
server.until("that is an event", lambda: "NoLongerWelcome" in str(events(server, "FailedPodCertificate")))
check(current("guest", "id.pem") == before[guest / "id.pem"], "and the pod keeps its certificate")

# A CA that expires in a year gets a successor, and signs until then.
aging = make_ca("aging", 365)
server.patch(CA_SECRET, {"data": {"ca.crt": encoded(aging), "ca.key": encoded(work / "aging.key")}})
run_pod("late", certificate(SPIFFE))
check(verifies(files_of("late") / "id.pem", aging), "the older CA still signs")
server.until("running pods get both CAs", lambda: current("reader", "ca.pem").count("BEGIN") == 2)
check(current("reader", "ca.pem").startswith(aging.read_text()), "the older CA stays in the bundle")
server.patch(CA_SECRET, {"data": {"ca.key": "AAAA"}})
run_pod("unlucky", certificate(SPIFFE))
server.until("a damaged CA fails the request and is named", lambda: "data[ca.key]" in str(events(server, "FailedPodCertificate")))
trusted = current("reader", "ca.pem")
server.must("DELETE", CA_SECRET)
run_pod("orphan", certificate(SPIFFE), bundle(SPIFFE))
server.until("so does a deleted one", lambda: "is missing" in str(events(server, "FailedPodCertificate")))
check(server.must("GET", BUNDLES + "/skerry.io:spiffe:bundle")["spec"]["trustBundle"] == trusted, "and the bundle keeps the CAs of running pods")
edwards = make_ca("edwards", 3000, "ed25519")
server.must("POST", CA_SECRET.rpartition("/")[0], {"metadata": {"name": "skerry-spiffe-ca"}, "data": {"ca.crt": encoded(edwards), "ca.key": encoded(work / "edwards.key")}})
check(verifies(files_of("orphan") / "id.pem", edwards), "a restored Secret signs again, also with an Ed25519 key")
server.must("DELETE", CA_SECRET)
server.must("DELETE", BUNDLES + "/skerry.io:spiffe:bundle")
server.until("deleting both gives a new CA", lambda: server.admin("GET", CA_SECRET)[0] == 200)
done()
