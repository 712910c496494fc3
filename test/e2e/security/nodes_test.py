#!/usr/bin/env python3
"""What a machine that may join, or a node that was taken over, can do: run its own pods, and nothing else."""
import base64, gzip
from lib import *

print("joining with a name that is not one's own")
s = Server(node=True)
check(s.join("node-1")[0] == 403, "the name of the server's own node is taken before anybody joins")
s.must("DELETE", "/api/v1/namespaces/kube-system/secrets/node-1.node-password.skerry")
check(s.join("node-1")[0] == 403, "also while nothing in the cluster says so")
s.close()
s = Server(net=False)
code, _, n2 = s.join("n2", password="a-password-of-n2")
check(code == 200, "a name is the first machine's")
check(s.join("n2", password="not-that-password")[0] == 403, "and nobody else's")

print("a machine whose name was given back")
SERVICES = "/api/v1/namespaces/default/services"
check(s.call("GET", SERVICES, cert=n2)[0] == 200, "its certificate is good while it has the name")
watch = s.connect(n2)
watch.sendall(b"GET /api/v1/services?watch=1 HTTP/1.1\r\nHost: x\r\n\r\n")
heard = b""
while b'"name":"kubernetes"' not in heard:
    heard += watch.recv(65536)
s.must("DELETE", "/api/v1/namespaces/kube-system/secrets/n2.node-password.skerry")
check(s.call("GET", SERVICES, cert=n2)[0] == 401, "and not a moment longer")
s.must("POST", SERVICES, {"metadata": {"name": "news"}, "spec": {"ports": [{"port": 80}]}})
watch.settimeout(30)
heard = b""
try:
    while not heard.endswith(b"0\r\n\r\n"):
        heard += watch.recv(65536) or b"0\r\n\r\n"
except TimeoutError:
    heard += b"(goes on)"
check(b"news" not in heard and b"goes on" not in heard, "a watch that it has open ends before it hears anything")
watch.close()
old = [shutil.copy(file, s.dir + "/old" + file[-4:]) for file in n2]
anew = s.join("n2", password="another-machines-own")[2]
check(s.call("GET", SERVICES, cert=anew)[0] == 200 and s.call("GET", SERVICES, cert=old)[0] == 401, "who takes the name next is let in, the first one stays outside")

print("a machine that was stolen")
stolen = s.join("n9")[2]
assert s.call("POST", "/api/v1/nodes", {"metadata": {"name": "n9"}}, cert=stolen)[0] == 201
s.account_token()  # once it is there
PODS = "/api/v1/namespaces/default/pods"
pod = s.must("POST", PODS, {"metadata": {"name": "p9"}, "spec": {"nodeName": "n9", "containers": [{"name": "c", "image": "x"}]}})
asked = {"spec": {"boundObjectRef": {"apiVersion": "v1", "kind": "Pod", "name": "p9", "uid": pod["metadata"]["uid"]}}}
code, answer = s.call("POST", "/api/v1/namespaces/default/serviceaccounts/default/token", asked, cert=stolen)
check(code == 201 and s.call("GET", "/api/v1", token=answer["status"]["token"])[0] == 200, "a node has tokens of its pods' accounts")
SECRETS = "/api/v1/namespaces/default/secrets"
s.must("POST", SECRETS, {"metadata": {"name": "used"}})
s.must("POST", PODS, {"metadata": {"name": "moved"}, "spec": {"nodeName": "n9", "imagePullSecrets": [{"name": "used"}], "containers": [{"name": "c", "image": "x"}]}})
s.until("it reads the Secret of a pod", lambda: s.call("GET", SECRETS + "/used", cert=stolen)[0] == 200)
watch = http.client.HTTPConnection(IP)
watch.sock = s.connect(stolen)
watch.request("GET", SECRETS + "?watch=1&fieldSelector=metadata.name%3Dused&timeoutSeconds=300000")
events = watch.getresponse()
check(b"ADDED" in events.readline(), "and watches it")
s.must("DELETE", PODS + "/moved", {"gracePeriodSeconds": 0})
s.until("until the pod is gone", lambda: s.call("GET", SECRETS + "/used", cert=stolen)[0] == 403)
s.patch(SECRETS + "/used", {"stringData": {"password": "changed"}})
check(events.readline() == b"", "the watch ends with its right")
s.must("DELETE", "/api/v1/namespaces/kube-system/secrets/n9.node-password.skerry")
check(s.call("POST", "/api/v1/namespaces/default/serviceaccounts/default/token", asked, cert=stolen)[0] == 401, "without its name it gets no more")
s.must("DELETE", "/api/v1/nodes/n9")
s.must("DELETE", PODS + "/p9", {"gracePeriodSeconds": 0})
check(s.call("GET", "/api/v1", token=answer["status"]["token"])[0] == 401, "and those it has end with its pods")

s.must("POST", "/api/v1/namespaces/kube-system/secrets", {"metadata": {"name": "jewels"}, "stringData": {"k": "v"}})
JEWELS = "/api/v1/namespaces/kube-system/secrets/jewels"
merge = {"Content-Type": "application/merge-patch+json"}

print("a node that says its kubelet is the API server")
code, answer, cert = s.join("localhost")
check(code == 200 and s.call("POST", "/api/v1/nodes", {"metadata": {"name": "localhost"}}, cert=cert)[0] == 201, "a node may be called localhost")
code, a = s.call("PATCH", "/api/v1/nodes/localhost/status", json.dumps({"status": {
    "addresses": [{"type": "InternalIP", "address": IP}], "daemonEndpoints": {"kubeletEndpoint": {"Port": s.port}}}}), cert=cert, headers=merge)
check(code == 200, "and tell where its kubelet is")
through = "/api/v1/nodes/localhost/proxy" + JEWELS
check(s.call("GET", through, cert=cert)[0] == 403, "a node may not use its own proxy")
check(s.admin("GET", through)[0] == 503, "the API server does not take itself for a kubelet")
tls = s.dir + "/data/server/tls/client-kube-apiserver"
check(s.call("GET", "/api/v1/namespaces", cert=(tls + ".crt", tls + ".key"))[0] == 401, "what it shows kubelets opens nothing else")

print("a kubelet that pretends to be the API server")
for name in ("serving", "server"):
    with open(s.dir + "/" + name + ".pem", "w") as f:
        f.write(answer["servingCertificate" if name == "serving" else "serverCA"])
ok = sh("openssl", "verify", "-CAfile", s.dir + "/server.pem", "-purpose", "sslserver", s.dir + "/serving.pem", check=False)
check(ok.returncode != 0, "clients of the API do not believe a kubelet's certificate")

print("a node that makes up pods to read what they refer to")
uid = s.must("GET", "/api/v1/nodes/localhost")["metadata"]["uid"]
owner = {"apiVersion": "v1", "kind": "Node", "name": "localhost", "uid": uid, "controller": True}


def mirror(name, **spec):
    spec = {"nodeName": "localhost", "containers": [{"name": "c", "image": "x"}], **spec}
    return s.call("POST", "/api/v1/namespaces/kube-system/pods", {"metadata": {
        "name": name, "ownerReferences": [owner], "annotations": {"kubernetes.io/config.mirror": "x"}}, "spec": spec}, cert=cert)[0]


check(mirror("plain") == 201, "a node may show its static pods")
for what, spec in {
        "env": {"containers": [{"name": "c", "image": "x", "env": [{"name": "A", "valueFrom": {"secretKeyRef": {"name": "jewels", "key": "k"}}}]}]},
        "envfrom": {"containers": [{"name": "c", "image": "x", "envFrom": [{"secretRef": {"name": "jewels"}}]}]},
        "pull": {"imagePullSecrets": [{"name": "jewels"}]},
        "azure": {"volumes": [{"name": "v", "azureFile": {"secretName": "jewels", "shareName": "x"}}]},
        "csi": {"volumes": [{"name": "v", "csi": {"driver": "d", "nodePublishSecretRef": {"name": "jewels"}}}]}}.items():
    check(mirror(what, **spec) == 403 and s.call("GET", JEWELS, cert=cert)[0] == 403, "not with a secret by " + what)
code, a = s.call("PATCH", "/api/v1/nodes/localhost", json.dumps({"spec": {"podCIDR": "0.0.0.0/1"}}), cert=cert, headers=merge)
check(code in (403, 422), "nor choose the addresses that others lead to it")

print("a tenant whose bindings are too large for a node's book")


def rights_told():
    book = s.admin("GET", "/api/v1/namespaces/kube-node-lease/configmaps/on-site.localhost")[1]
    return gzip.decompress(base64.b64decode(book["binaryData"]["known"])) if "binaryData" in book else b""


RBAC = "/apis/rbac.authorization.k8s.io/v1"
s.must("POST", PODS, {"metadata": {"name": "tenants"}, "spec": {"nodeName": "localhost", "containers": [{"name": "c", "image": "x"}]}})
s.must("POST", RBAC + "/clusterrolebindings", {"metadata": {"name": "mallory"}, "roleRef": {"kind": "ClusterRole", "name": "cluster-admin"}, "subjects": [{"kind": "User", "name": "mallory"}]})
s.patch("/api/v1/nodes/localhost", {"metadata": {"labels": {"skerry.io/on-site": "true"}}})
s.until("the node is told a right", lambda: b"mallory" in rights_told())
s.must("POST", RBAC + "/namespaces/default/rolebindings", {"metadata": {"name": "large"}, "roleRef": {"kind": "ClusterRole", "name": "cluster-admin"},
                                                           "subjects": [{"kind": "User", "name": secrets.token_urlsafe(1100_000)}]})
s.must("DELETE", RBAC + "/clusterrolebindings/mallory")
check(poll(lambda: b"mallory" not in rights_told(), 30), "and that it was taken away")
done()
