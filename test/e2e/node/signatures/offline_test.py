#!/usr/bin/env python3
"""Signatures without a registry: from archives, peers and node backups, and after a reboot without the server."""
import json
from pathlib import Path

from e2e.edge.registries import Registry, digest, pod_spec, run_pod, state_of, tar_of
from lib import SKERRY, Lan, check, done, own_mounts, sh
from lib.cosign import POLICIES, Key, policy, save
from lib.replacing import ledger, run_in, wipe

own_mounts()
lan = Lan()
key, registry = Key(), Registry(5000)
PLAIN = ("--insecure-registry", registry.host)
server = lan.machine("server").run("server")
till, peer = (lan.agent(server, *PLAIN, name=name) for name in ("till", "peer"))
early, two, three, unsigned = (registry.push(name + ":1", tar_of({"name": name.encode()})) for name in ("early", "two", "three", "unsigned"))
for version, image in (3, early), (2, two), (3, three):
    key.sign(version, image.by_digest)
archives = {two: save(2, two.by_digest), three: save(3, three.by_digest)}
key.sign(2, two.by_digest, "--annotations", "again=yes")
signed_twice = save(2, two.by_digest)
lan.until("the nodes are ready", lambda: server.is_ready(till) and server.is_ready(peer))


def runs(what, node, pod):
    lan.until(what, lambda: run_in(node, pod, "echo yes"))
    return pod


def images(*argv):
    result = till.skerry("images", *argv)
    assert result.returncode == 0, result.stderr
    return result.stdout


def origins(node, image):
    return Path(node.data, "images/origins", digest(image.config)[7:])


def is_refused_locally(pod):
    listed = sh(*till.inside, "curl", "-s", "--noproxy", "*", "--unix-socket", till.dir + "/run/api.sock", "http://node/api/v1/pods", check=False)
    items = json.loads(listed.stdout or "{}").get("items") or []
    return any(item["metadata"]["name"] == pod and "SignatureValidationFailed" in str(item["status"]) for item in items)


def enforces(when):
    runs(when + ", a signed image starts", till, signed_pod)
    for pod in unsigned_pod, "static-till":
        lan.until(f"and {pod}, which is unsigned, is refused", lambda pod=pod: is_refused_locally(pod))
        check(pod not in sh(*till.inside, SKERRY, "ps", *till.own).stdout, "and does not run")


signed_pod, unsigned_pod = (runs("a pod runs without a policy", till, run_pod(server, till, image.name)) for image in (early, unsigned))
static = Path(till.data, "agent/pod-manifests/static.json")
static.parent.mkdir(exist_ok=True)
static.write_text(json.dumps({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "static"}, "spec": pod_spec(unsigned.name, hostNetwork=True)}))
runs("so does a static pod", till, "static-till")
(origins(till, early) / early.by_digest.split(":")[-1]).write_text("corrupt")
server.must("POST", POLICIES, policy("shop", [registry.host], key))
lan.until("a new policy fetches a running image's signatures, and its lost manifest", (origins(till, early) / "signatures").exists)
registry.process.kill()

print("archives and peers")
images("import", two.save(till.dir + "/docker.tar"))
pod = run_pod(server, till, two.name)
lan.until("a Docker archive cannot be verified", lambda: "without its manifest" in state_of(server, pod))
for image, archive in archives.items():
    image_id = images("import", archive).split()[1]
    images("tag", image_id, image.name)
    runs("an archive of cosign save can", till, run_pod(server, till, image.name))
    runs("a peer gets the image with its signature", peer, run_pod(server, peer, image.by_digest))
check("does not have the digest" in till.skerry("images", "tag", unsigned.name, two.by_digest).stderr, "an image cannot get another's digest")
for file in origins(till, two).iterdir():
    if file.is_file():
        (origins(till, unsigned) / file.name).write_bytes(file.read_bytes())
pod = run_pod(server, peer, unsigned.by_digest)
lan.until("a peer's image is refused with another image's manifest and signature", lambda: "no signature was found" in state_of(server, pod))
check("cannot fetch signatures" in state_of(server, pod), "the message says that the registry is down")

print("without the server")
code = server.skerry("replace", "enable", "till", "peer", "--every", "200ms").stdout.strip()
lan.until("the peer has a node backup", lambda: ledger(till).get("state") == "kept by peer")
stamp = ledger(till)["parts"]["state"]["stamp"]
images("import", signed_twice)
lan.until("a new signature updates the backup", lambda: ledger(till)["parts"]["state"]["stamp"] != stamp)
server.stop()
till.lose_power()
till.start()
enforces("after a reboot")
wipe(till)
till.run("agent", "--server", server.url, "--replace-code", code, "--replace", "till", *PLAIN)
enforces("on a replacement")

print("a policy that has not reached the node")
server.argv += ["--disable", "image-signatures"]
server.start()
server.must("POST", POLICIES, policy("late", ["*"], key))
pod = run_pod(server, peer, "skerry.local/busybox:1")
lan.until("a new pod waits for it", lambda: "has not received the ImageSignaturePolicies" in state_of(server, pod))
server.must("DELETE", POLICIES)
server.stop()
del server.argv[-2:]
server.start()
runs("policies that were deleted meanwhile are withdrawn", peer, pod)
done()
