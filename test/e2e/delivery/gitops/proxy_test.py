#!/usr/bin/env python3
"""Docker Hub, git and an agent's server behind a real proxy (tinyproxy) that wants a password; pull quotas and outages.

    node-1 (the server) -- gateway: the proxy, the registry, git, node-2 -- node-3

The gateway forwards no packets, and only the proxy knows the registry's names.
"""

import atexit
import base64
import io
import itertools
import json
import os
import subprocess
import tarfile

from docker_hub import NAMES, DockerHub
from git_server import GitServer
from lib import IMAGES, IP, Agent, Host, Net, Server, check, done, inside, new_host, poll, require, sh, temp_dir

OUTSIDE, PASSWORD = "198.51.100.10", "open-sesame"
PODS, SOURCES = "/api/v1/namespaces/default/pods", "/apis/skerry.io/v1/namespaces/%s/sources"
names = (f"n{n}" for n in itertools.count())
work = temp_dir()


def write(name, text):
    with open(f"{work}/{name}", "w") as file:
        file.write(text)
    return f"{work}/{name}"


def read(path):
    with open(path) as file:
        return file.read()


net = Net()
gateway, far = new_host(net.name + "-g"), new_host(net.name + "-f")
Host("/run/netns/" + net.name).ip("link set gate netns " + gateway.name, "route add unreachable 198.51.100.0/24")
gateway.sysctl("ipv4/ip_forward", "0")
gateway.ip("link set gate up", "addr add 10.98.7.1/24 dev gate", f"addr add {OUTSIDE}/32 dev lo",
           "link add lan up type veth peer name eth0 netns " + far.name, "addr add 10.98.9.1/24 dev lan")
far.ip("link set eth0 up", "addr add 10.98.9.3/24 dev eth0", "route add default via 10.98.9.1", "route add unreachable 10.98.7.0/24")
sh("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=hub", "-keyout", work + "/key",
   "-out", work + "/ca", "-addext", "subjectAltName=" + ",".join("DNS:" + name for name in NAMES))
with inside(gateway.path):
    hub = DockerHub(OUTSIDE, work + "/ca", work + "/key")
    git, lan_git = GitServer(work + "/git", OUTSIDE), GitServer(work + "/git", "10.98.7.1")
write("hosts", OUTSIDE + " " + " ".join(NAMES) + "\n")
write("proxy.conf", f'Port 3128\nListen 0.0.0.0\nTimeout 600\nLogLevel Connect\nLogFile "{work}/proxy.log"\nBasicAuth user {PASSWORD}\n')
proxy = subprocess.Popen(["nsenter", "--net=" + gateway.path, "unshare", "--mount", "sh", "-c",
                          f"mount --bind {work}/hosts /etc/hosts && exec tinyproxy -d -c {work}/proxy.conf"])
atexit.register(proxy.kill)
require("the proxy listens", lambda: ":3128" in gateway.run("ss", "-ltn"))

for variable in [name for name in os.environ if name.lower().endswith("_proxy")]:
    del os.environ[variable]
os.environ.update(http_proxy=f"user:{PASSWORD}@10.98.7.1:3128", HTTPS_PROXY=f"http://user:{PASSWORD}@10.98.7.1:3128", no_proxy="10.98.7.0/31")
os.mkdir(work + "/images")
registries = write("registries.yaml", json.dumps({"auths": {"a": {}}, "configs": {"*": {"tls": {"ca_file": work + "/ca"}}}}))
s = Server("--private-registry", registries, "--images-dir", work + "/images", node=True, net=False)
s.images = work + "/images"
s.wait_node()
s.until("there is a service account", lambda: s.admin("GET", "/api/v1/namespaces/default/serviceaccounts/default")[0] == 200)


def pull_secret(namespace, login):
    name = next(names)
    config = {"auths": {"https://index.docker.io/v1/": {"auth": base64.b64encode(login.encode()).decode()}}}
    s.must("POST", f"/api/v1/namespaces/{namespace}/secrets",
           {"metadata": {"name": name}, "type": "kubernetes.io/dockerconfigjson", "stringData": {".dockerconfigjson": json.dumps(config)}})
    return {"name": name}


def run(image, *secrets, node="node-1"):
    """The pod's output, or why its image was not pulled."""
    name = next(names)
    s.must("POST", PODS, {"metadata": {"name": name}, "spec": {"nodeName": node, "restartPolicy": "Never", "imagePullSecrets": secrets, "containers": [
        {"name": "c", "image": image, "command": ["echo", "ran"]}]}})

    def outcome():
        state = s.must("GET", f"{PODS}/{name}")["status"].get("containerStatuses", [{}])[0].get("state", {})
        return s.admin("GET", f"{PODS}/{name}/log")[1].strip() if "terminated" in state else state.get("waiting", {}).get("message")

    result = s.until(f"the pod of {image} has an outcome", outcome)
    s.must("DELETE", f"{PODS}/{name}?gracePeriodSeconds=0")
    print("        " + result)
    return result


def fetch(name, namespace="kube-system", **spec):
    """Creates the Source or has it fetched again. Returns the reason and message of its condition."""
    token, path = next(names), SOURCES % namespace
    metadata = {"name": name, "annotations": {"skerry.io/sync": token}}
    if spec:
        s.must("POST", path, {"apiVersion": "skerry.io/v1", "kind": "Source", "metadata": metadata, "spec": {"interval": "1h", **spec}})
    else:
        s.patch(f"{path}/{name}", {"metadata": metadata})
    poll(lambda: s.must("GET", f"{path}/{name}").get("status", {}).get("lastHandledSync") == token)
    ready = s.must("GET", f"{path}/{name}")["status"]["conditions"][0]
    print("        " + ready["reason"], ready["message"])
    return ready["reason"] + " " + ready["message"]


def chart(text):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w:gz") as archive:
        member = tarfile.TarInfo("web/Chart.yaml")
        member.size = len(text)
        archive.addfile(member, io.BytesIO(text))
    return out.getvalue()


# Images
hub.push_image("library/app", IMAGES + "/busybox.oci.tar")
check(run("app") == "ran" and hub.pulls == 1, "an image comes through the proxy")
check(run("app") == "ran" and hub.pulls == 1, "a cached tag costs no pull")
hub.tells_digest = False
check(run("app") == "ran" and hub.pulls == 2, "the manifest is fetched if HEAD gives no digest")
hub.tells_digest, hub.outage = True, 429
check(run("app") == "ran", "on 429 the image on disk is used")
hub.outage = 0
hub.push_image("private/app", IMAGES + "/demo-1.oci.tar")
login = pull_secret("default", "me:word")
check(run("private/app", login) == "ran", "a private image comes with a pull secret")
check("denied" in run("private/app"), "its copy on disk does not serve a pod without one")
hub.outage = 429
check("429" in run("private/app"), "nor on 429")
check(run("private/app", login) == "ran", "when it still serves the pod with the secret")
hub.outage, hub.login = 0, "me:changed"
check("401" in run("private/app", login), "a revoked password is refused")
hub.outage = 503
check("503" in run("private/app", login), "and an outage does not lift the refusal")
hub.outage, hub.login = 0, "me:word"

# Charts and git
s.until("Sources are served", lambda: s.admin("GET", SOURCES % "kube-system")[0] == 200)
hub.push_chart("private/web", "1.0.0", chart(b"name: web"))
pinned = {"url": "oci://docker.io/private", "name": "web", "version": "1.0.0"}
check(fetch("pinned", chart=pinned, secretRef=pull_secret("kube-system", "me:word")).startswith("Succeeded"),
      "a chart comes from docker.io with a docker-registry Secret and the CA of registries.yaml")
before = hub.pulls
check(fetch("pinned").startswith("Succeeded") and hub.pulls == before, "it costs no pull while it is unchanged")
hub.push_chart("private/web", "1.0.0", chart(b"name: web\nversion: 1.0.0"))
check(fetch("pinned").startswith("Succeeded") and hub.pulls == before + 1, "and one when its tag has moved")
check(fetch("anonymous", chart=pinned).startswith("AuthenticationFailed"), "it is refused without the Secret")
write("registries.yaml", json.dumps({
    "mirrors": {"charts.internal": {"endpoint": ["https://registry-1.docker.io"], "rewrite": {"^team/(.*)": "private/$1"}}},
    "configs": {"docker.io": {"auth": {"username": "me", "password": "word"}, "tls": {"ca_file": work + "/ca"}}}}))
check(fetch("mirrored", chart={**pinned, "url": "oci://charts.internal/team"}).startswith("Succeeded"), "mirrors, rewrites and credentials apply to charts")
s.patch("/api/v1/namespaces/default", {"metadata": {"annotations": {"skerry.io/source-hosts": ",".join([*NAMES, "10.98.7.1"])}}})
check(fetch("shared", "default", chart=pinned).startswith("Succeeded"), "a tenant pulls with the credentials of registries.yaml")
check(fetch("unverified", "default", chart=pinned, insecureSkipTLSVerify=True).startswith("AuthenticationFailed"),
      "but not if it accepts any certificate")
for key, value in {"ca.crt": read(work + "/ca"), "proxy": os.environ["HTTPS_PROXY"]}.items():
    secret = s.must("POST", "/api/v1/namespaces/default/secrets", {"metadata": {"name": next(names)}, "stringData": {key: value}})
    check(fetch(next(names), "default", chart=pinned, secretRef={"name": secret["metadata"]["name"]}).startswith("AuthenticationFailed"),
          f"nor with a {key} of its own")
hub.login = "me:changed"
hub.push_chart("public/web", "1.0.0", chart(b"name: web"))
check(fetch("public", chart={**pinned, "url": "oci://docker.io/public"}).startswith("Succeeded"), "a public chart comes although those credentials have expired")
hub.login = "me:word"

git.commit({"a.yaml": "a: 1"})
check(fetch("git", git={"url": git.url()}).startswith("Succeeded") and "Via" in git.requests[-1]["headers"], "git comes through the proxy")
git.redirect = lan_git.base
check(fetch("moved", git={"url": git.url()}).startswith("Succeeded") and "Via" not in lan_git.requests[-1]["headers"],
      "a redirect to a host in NO_PROXY is followed directly")
check(fetch("tenant", "default", git={"url": "http://10.98.9.1/repo.git"}).startswith("Forbidden"), "the proxy does not carry a tenant to a private address")

# Agents
near = Agent(s, gateway, 2, "--node-ip", "10.98.7.1")
s.until("an agent on the server's subnet joins", lambda: s.admin("GET", "/api/v1/nodes/node-2")[0] == 200)
check(f"CONNECT {IP}" not in read(work + "/proxy.log"), "without the proxy")
near.stop()
os.environ["HTTPS_PROXY"] = f"http://user:{PASSWORD}@10.98.9.1:3128"
os.environ["CONTAINERD_HTTP_PROXY"] = "http://user:wrong-secret@10.98.9.1:3128"
remote = Agent(s, far, 3, "--private-registry", registries, "--insecure-registry", "plain.example")
require("an agent that reaches only the proxy joins", lambda: s.admin("GET", "/api/v1/nodes/node-3")[0] == 200, explain=remote.tail)
check(run("app", node="node-3") == "ran", "it pulls, and its pod's log comes through the tunnel")
run("plain.example/app", node="node-3")
check("plain.example" in read(work + "/proxy.log") and "wrong-secret" not in read(remote.log), "CONTAINERD_HTTP_PROXY applies to pulls")
said = read(s.log) + read(remote.log) + json.dumps(s.must("GET", "/api/v1/events"))
check(PASSWORD not in said and "wrong-secret" not in said, "no log or event has the proxy's password")
done()
