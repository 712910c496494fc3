#!/usr/bin/env python3
"""The first sync of a Flux repository, and the manual's commands for SOPS with PGP and for image automation."""
import base64
import os
import pathlib
import re
import shutil
import subprocess

from follower import APPS, CORE, DEPLOYMENTS, HERE, Follower, config, git, manifest
from lib import check, done, skip, temp_dir

MANUAL = pathlib.Path(HERE, "../../../../docs/gitops/flux.md").read_text()
AGE_KEY = pathlib.Path(HERE, "sealed/test-only.agekey").read_text()
ENV = {"PATH": os.path.abspath(os.environ.get("TEST_TOOLS", "build/test-tools")) + "/bin:" + os.environ["PATH"],
       "GNUPGHOME": str(temp_dir()), "RECIPIENT": re.search(r"age1\w+", AGE_KEY)[0], "IMAGE": "example.com/till:2"}
ROOT = {"kind": "GitRepository", "name": "flux-system"}
TILL = """apiVersion: apps/v1
kind: Deployment
metadata: {name: till, namespace: default}
spec:
  replicas: 0
  selector: {matchLabels: {app: till}}
  template:
    metadata: {labels: {app: till}}
    spec:
      containers:
      - name: till
        image: example.com/till:1 # {"$imagepolicy": "flux-system:till"}
"""


def run(command):
    return subprocess.run(["sh", "-ec", command], cwd=git.folder(), env=ENV, check=True, text=True, stdout=subprocess.PIPE).stdout


def documented(word):
    return next(line for line in MANUAL.splitlines() if line.startswith("    ") and word in line)


def kustomization(name, **spec):
    return manifest("kustomize.toolkit.fluxcd.io/v1", "Kustomization", name, ns="flux-system", spec={"sourceRef": ROOT, "prune": True, **spec})


def root(site):
    return kustomization("flux-system", path="north", decryption={"provider": "sops", "secretRef": {"name": "sops-gpg"}},
                         postBuild={"substitute": {"site": site}, "substituteFrom": [{"kind": "Secret", "name": "settings"}]})


def applied_once(what, commit, runs):
    s.until(what, lambda: s.get(APPS + "gitops")["spec"].get("flux", {}).get("substitute") == {"site": what})
    status = s.becomes(what + " is synced", "Synced", commit)
    check(s.value("till") == what + "-secret" and status["progress"]["run"] == runs, "with its own settings, in one apply")


if not shutil.which("sops", path=ENV["PATH"]):
    skip("sops is not installed")
git.commit({"north/flux-system/kustomization.yaml": "resources: [gotk-sync.yaml]", "north/flux-system/gotk-sync.yaml": root("oslo"),
            "north/settings.yaml": manifest("v1", "Secret", "settings", ns="flux-system", stringData={"pin": "secret"}),
            "north/till.yaml": config("till", "${site}-${pin}"), "north/draft.yaml": config("draft"), ".sourceignore": "draft.yaml",
            "north/instance.yaml": manifest("fluxcd.controlplane.io/v1", "FluxInstance", "flux", ns="flux-system"),
            "north/apps.yaml": kustomization("apps", path="apps", wait=True), "apps/till.yaml": TILL,
            "apps/images.yaml": "".join(manifest("image.toolkit.fluxcd.io/v1", kind, "till", ns="flux-system")
                                        for kind in ("ImageRepository", "ImagePolicy", "ImageUpdateAutomation"))})
try:
    run("gpg -q --batch --passphrase '' --quick-generate-key test@example.com future-default")
    fingerprint = re.search(r"fpr:+(\w+)", run("gpg -q --with-colons --list-keys"))[1]
    run(f"sops encrypt --pgp {fingerprint} --encrypted-regex '^stringData$' --in-place north/settings.yaml")
    git.commit({})
    s = Follower("--gitops", git.url(), "--gitops-path", "north")
    s.becomes("a missing Secret with keys is named", "RenderFailed", says="there is no Secret flux-system/sops-gpg")
    s.must("POST", "/api/v1/namespaces", {"metadata": {"name": "flux-system"}})
    s.must("POST", "/api/v1/namespaces/flux-system/secrets", {"metadata": {"name": "sops-gpg"},
           "stringData": {"sops.asc": run("gpg --batch --armor --export-secret-keys")}})
    s.becomes("a file for PGP alone is refused with the remedy", "RenderFailed", says="sops rotate --in-place --add-age")
    run(documented("sops rotate --in-place --add-age"))
    check("pin: secret" in run("sops decrypt north/settings.yaml"), "after the remedy, the PGP key still decrypts it")
finally:
    run("gpgconf --kill all")
s.patch("/api/v1/namespaces/flux-system/secrets/sops-gpg", {"data": {"age.agekey": base64.b64encode(AGE_KEY.encode()).decode()}})
applied_once("oslo", s.push({}), 1)
check(not s.get(CORE + "configmaps/draft"), "an ignored file is not applied")
check("FluxInstance" in str(s.get(APPS + "gitops")["status"]["notes"]), "a skipped FluxInstance is named")
applied_once("bergen", s.push({"north/flux-system/gotk-sync.yaml": root("bergen")}), 2)

run(documented("imagepolicy"))
s.becomes("the objects of image automation do not delay a Kustomization", "Synced", s.push({}), "ks.flux-system.apps")
check(s.get(DEPLOYMENTS + "till")["spec"]["template"]["spec"]["containers"][0]["image"] == ENV["IMAGE"], "the manual's command updates a marked image")

s.push({"north/flux-system/gotk-sync.yaml": kustomization("flux-system", path="north", components=["../extra"]), "north/settings.yaml": None,
        "extra/kustomization.yaml": "{apiVersion: kustomize.config.k8s.io/v1alpha1, kind: Component, resources: [a.yaml]}", "extra/a.yaml": config("extra")})
s.until("the root gets a component", lambda: s.value("extra") and s.get(APPS + "gitops")["spec"]["flux"]["kustomize"].get("components"))
commit = s.push(dict.fromkeys(["north/flux-system/gotk-sync.yaml", "north/flux-system/kustomization.yaml", "north/instance.yaml", "extra/kustomization.yaml", "extra/a.yaml"]))
s.becomes("a commit without a root Kustomization is not built with the previous one", "Synced", commit)
done()
