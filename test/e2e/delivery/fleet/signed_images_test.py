#!/usr/bin/env python3
"""A hub rolls out an ImageSignaturePolicy, and serves signatures to a site that has no access to the registry."""
import json
import shutil
from pathlib import Path

from fleet import Hub, Site
from e2e.edge.registries import Registry, digest, tar_of
from health import deployment
from lib import check, done, own_mounts, temp_dir
from lib.cosign import LOGIN, Key, policy, push_artifact
from lib.replacing import PODS

own_mounts()


def application(image):
    workload = json.loads(deployment("till", "exec sleep 999", "Recreate"))
    workload["spec"]["template"]["spec"]["containers"][0] |= {"image": image.name, "imagePullPolicy": "IfNotPresent"}
    return {"app/till.yaml": json.dumps(workload), "app/policy.yaml": json.dumps(policy("shop", [registry.host], key))}


hub = Hub({"fleet.yaml": "applications: [{name: till, path: app}]", "app/till.yaml": "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}"})
key, registry, public = Key(), Registry(5000, private=True), Registry(5001)
signed, unsigned = (registry.push("till:" + tag, tar_of({"tag": tag.encode()})) for tag in "12")
key.sign(3, signed.by_digest, *LOGIN)
settings = Path(temp_dir(), "registries.yaml")
settings.write_text(json.dumps({"configs": {registry.host: {"auth": {"username": "user", "password": "secret"}}}}))
hub.stop()
hub.argv += ["--hub-images", registry.host, "--insecure-registry", registry.host, "--private-registry", str(settings)]
hub.start()
hub.push(application(signed))
hub.reaches("Complete")

site = Site(hub, "oslo", hub.token("oslo"), node=True)
hub.sees("oslo", "Healthy")
origins = Path(site.dir, "data/images/origins", digest(signed.config)[7:])
check((origins / "signatures").exists(), "the site has the signature from the hub")

artifact = push_artifact(public.host + "/settings:latest", "settings", "1")
META = {"name": "settings", "namespace": "default"}
SOURCE = {"url": f"oci://{public.host}/settings", "insecure": True, "verify": {"provider": "cosign", "secretRef": {"name": "settings"}}}
hub.push({"app/flux.yaml": "\n---\n".join(json.dumps(one | {"metadata": META}) for one in (
    {"apiVersion": "v1", "kind": "Secret", "stringData": {"cosign.pub": key.public}},
    {"apiVersion": "source.toolkit.fluxcd.io/v1", "kind": "OCIRepository", "spec": SOURCE},
    {"apiVersion": "kustomize.toolkit.fluxcd.io/v1", "kind": "Kustomization",
     "spec": {"sourceRef": {"kind": "OCIRepository", "name": "settings"}, "targetNamespace": "default", "prune": True}}))})
hub.until("an unsigned Flux artifact stops the commit at the hub", lambda: "no signature was found" in hub.status().get("message", ""))
key.sign(2, artifact)
hub.push({"README": "The artifact is signed."})
REPOSITORY = "/apis/source.toolkit.fluxcd.io/v1/namespaces/default/ocirepositories/settings"
site.until("a signed one reaches the site as verified", lambda: "verified signature of revision" in str(site.admin("GET", REPOSITORY)))

hub.push(application(unsigned))
site.until("the site refuses an unsigned image", lambda: "no signature was found" in str(site.must("GET", PODS)))
hub.until("the hub shows the policy", lambda: 'ImageSignaturePolicy "shop"' in str(hub.must("GET", "/apis/skerry.io/v1/sites/oslo")))

registry.process.kill()
hub.stop()
shutil.rmtree(origins)
hub.start()
hub.push(application(signed))
site.until("a restarted hub serves stored signatures while the registry is down", (origins / "signatures").exists)
done()
