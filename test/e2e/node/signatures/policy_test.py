#!/usr/bin/env python3
"""An ImageSignaturePolicy with real cosign: formats, key types, what a signature binds, other names of an image, and key rotation."""
import json
import platform
import urllib.request
from pathlib import Path

from e2e.edge.registries import OCI, Registry, digest, pod_spec, state_of, tar_of
from lib import Lan, check, done, temp_dir
from lib.cosign import LOGIN, POLICIES, Key, policy, push_artifact
from lib.replacing import PODS

MARKER = "/api/v1/namespaces/kube-system/services/skerry-image-signatures"
UNSIGNED, UNTRUSTED = "no signature was found", "no signature matches a trusted key"

lan = Lan()
key, rsa, ed25519, p384, other = Key(), Key("rsa"), Key("ed25519"), Key("ec", "-pkeyopt", "ec_paramgen_curve:P-384"), Key()
registry, private = Registry(5000), Registry(5001, private=True)
settings = Path(temp_dir(), "registries.yaml")
settings.write_text(json.dumps({"mirrors": {"alias.example": {"endpoint": ["http://" + registry.host]}}}))
server = lan.machine().run("server", "--insecure-registry", f"{registry.host},{private.host}", "--private-registry", str(settings),
                           "--disable-default-registry-endpoint", node=True)
lan.until("the node is ready", lambda: server.is_ready(server))


def push(name, to=registry, content=""):
    return to.push(name + ":1", tar_of({"name": (name + content).encode()}))


def run(image, pull="IfNotPresent", volume=None, **options):
    spec = pod_spec(image, nodeName=server.name, hostNetwork=True, **options)
    spec["containers"][0]["imagePullPolicy"] = pull
    if volume:
        spec["volumes"] = [{"name": "files", "image": {"reference": volume}}]
        spec["containers"][0]["volumeMounts"] = [{"name": "files", "mountPath": "/files"}]
    return server.must("POST", PODS, {"metadata": {"generateName": "pod-"}, "spec": spec})["metadata"]["name"]


def runs(what, pod):
    lan.until(what, lambda: state_of(server, pod) == "running")
    return pod


def refused(what, pod, why=UNSIGNED, by="shop"):
    start = f'SignatureValidationFailed: ImageSignaturePolicy "{by}" refuses'
    lan.until(what, lambda: state_of(server, pod).startswith(start) and why in state_of(server, pod))
    return pod


def stored_signatures():
    return sum(path.read_text().count('"payload"') for path in Path(server.data, "images/origins").glob("*/signatures"))


def events(pod):
    return str(server.must("GET", f"/api/v1/namespaces/default/events?fieldSelector=involvedObject.name={pod},reason=SignatureValidationFailed"))


def manifest_of(repository, selector):
    request = urllib.request.Request(f"http://{registry.host}/v2/{repository}/manifests/{selector}", headers={"Accept": OCI + "manifest.v1+json"})
    return urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request).read()


def push_index(repository):
    """The tag `all` has the image of the tag 1 for this machine, and another for s390x. Returns all three by digest."""
    entries, images = [], []
    for architecture in "s390x", platform.machine():
        images.append(push(repository, content=architecture).by_digest)
        text = manifest_of(repository, "1")
        entries.append({"mediaType": OCI + "manifest.v1+json", "digest": digest(text), "size": len(text),
                        "platform": {"os": "linux", "architecture": architecture}})
    index = json.dumps({"schemaVersion": 2, "mediaType": OCI + "index.v1+json", "manifests": entries}).encode()
    registry.call("PUT", f"/v2/{repository}/manifests/all", index, OCI + "index.v1+json")
    return f"{registry.host}/{repository}@{digest(index)}", *images


def signature_tag(image):
    return "sha256-" + image.by_digest.split(":")[-1] + ".sig"


print("before there is a policy")
cached = push("shop/cached")
earlier = runs("an unsigned image runs", run(cached.name))
check("sha256-" not in Path(registry.dir, "log").read_text() and server.admin("GET", MARKER)[0] == 404, "and nothing asks for signatures")
for field, value, message in (("images", "shop/*", "spec.images"), ("publicKeys", Path(key.prefix + ".key").read_text(), "spec.publicKeys[0]"),
                              ("publicKeys", key.public * 1000, "128 KiB")):
    invalid = policy("shop", ["*"], key)
    invalid["spec"][field] = [value]
    code, answer = server.admin("POST", POLICIES, invalid)
    check(code == 403 and message in answer["message"] and "PRIVATE" not in answer["message"], "an invalid policy is rejected: " + message)
check(server.call("POST", POLICIES, policy("own", ["*"], key), token=server.account_token(role="admin", cluster=True))[0] == 403,
      "the role admin cannot write policies")

print("an unsigned image, under each of its names")
server.must("POST", POLICIES, policy("shop", [registry.host + "/shop", private.host], key, rsa, ed25519, p384))
waiting = refused("a cached image is refused right after the policy is created", run(cached.name))
lan.until("an event names the policy", lambda: 'ImageSignaturePolicy "shop"' in events(waiting))
lan.until("the running pod gets a warning", lambda: "cannot restart" in events(earlier))
outside = push("shopping/list")
runs("an image outside the policy runs", run(outside.name))
for how, pod in {"with Always": run(cached.name, "Always"), "with Never": run(cached.name, "Never"), "by digest": run(cached.by_digest),
                 "by ID": run(digest(cached.config)), "by a short ID": run(digest(cached.config)[7:19]),
                 "through a mirror": run("alias.example/shop/cached:1"), "as a volume": run(outside.name, volume=cached.name)}.items():
    server.must("DELETE", PODS + "/" + refused("it is refused " + how, pod))
status = server.must("GET", PODS + "/" + earlier)["status"]["containerStatuses"][0]
check("running" in status["state"] and status["restartCount"] == 0, "the running container has not been stopped")
key.sign(2, cached.by_digest)
runs("the waiting pod starts once the image is signed", waiting)
runs("and the image can be a volume", run(outside.name, volume=cached.name, command="test -e /files/name && exec sleep 999"))

print("formats and keys")
for name, signer in {"p256": key, "p384": p384, "rsa": rsa, "ed25519": ed25519}.items():
    for version in 2, 3:
        image = push(f"shop/{name}-{version}")
        signer.sign(version, image.by_digest)
        server.must("DELETE", PODS + "/" + runs(f"cosign {version} with {name}", run(image.name)))
image = push("till", private)
key.sign(3, image.by_digest, *LOGIN)
server.must("POST", "/api/v1/namespaces/default/secrets", private.secret("login"))
runs("signatures are fetched with the pod's pull secret", run(image.name, secret="login"))
artifact = push_artifact(registry.host + "/shop/artifact:1", "settings", "1")
pod = refused("an OCI artifact needs a signature too", run(outside.name, volume=artifact))
key.sign(3, artifact)
runs("and is mounted with one", pod)

print("what a signature binds")
image = push("shop/attested")
predicate = Path(temp_dir(), "predicate")
predicate.write_text("{}")
for version in 2, 3:
    key.sign(version, image.by_digest, "--predicate", str(predicate), command="attest")
pod = refused("an attestation is not a signature", run(image.name))
key.sign(3, push("shop/attested", content="fixed").by_digest)
runs("a refused tag is pulled again, even with IfNotPresent", pod)
image = registry.push("shop/cached:2", tar_of({"name": b"swapped"}))
registry.call("PUT", "/v2/shop/cached/manifests/" + signature_tag(image), manifest_of("shop/cached", signature_tag(cached)), OCI + "manifest.v1+json")
unsigned = refused("the signature of another image does not count", run(image.name))
key.sign(3, push_index("shop/index")[0])
runs("a signed index covers its images", run(registry.host + "/shop/index:all"))
_, foreign, own = push_index("shop/platform")
key.sign(2, foreign)
pod = refused("another platform's signature does not count", run(registry.host + "/shop/platform:all"))
key.sign(2, own)
runs("that of the node's platform does", pod)

print("rotation, and several policies")
newest = Key()
newest.sign(2, own)
before = stored_signatures()
server.patch(POLICIES + "/shop", {"spec": {"publicKeys": [key.public, rsa.public, ed25519.public, p384.public, newest.public]}})
lan.until("the signature by an added key is fetched before it is needed", lambda: stored_signatures() > before)
server.patch(POLICIES + "/shop", {"spec": {"publicKeys": [other.public]}})
pod = refused("a removed key no longer counts for a verified image", run(cached.name), UNTRUSTED)
other.sign(3, cached.by_digest)
runs("a signature by the new key does", pod)
server.must("POST", POLICIES, policy("audit", ["*"], rsa))
pod = refused("each policy must be satisfied", run(cached.name), UNTRUSTED, by="audit")
server.patch(POLICIES + "/audit", {"spec": {"exclude": [registry.host + "/shop/cached"]}})
runs("unless it excludes the image", pod)
server.must("DELETE", MARKER)
refused("the policies survive the deletion of their Service", run(outside.name), by="audit")
server.must("DELETE", POLICIES)
runs("a refused pod starts when the policies are deleted", unsigned)
done()
