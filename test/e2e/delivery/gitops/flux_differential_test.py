#!/usr/bin/python3
"""Skerry applies what the real `flux build` prints: for the root and its children, in the first sync and in a later one."""
import json
import os
import pathlib

import yaml
from follower import APPS, Follower, config, git, manifest
from lib import check, done, sh, skip, temp_dir

FLUX = os.path.abspath(os.environ.get("TEST_TOOLS", "build/test-tools")) + "/bin/flux"
GROUP = "kustomize.toolkit.fluxcd.io"
KINDS = {"ConfigMap": "/api/v1", "Secret": "/api/v1", "Deployment": "/apis/apps/v1", "Widget": "/apis/example.com/v1", "Kustomization": f"/apis/{GROUP}/v1"}
VARIABLES = {"host": "north.example.com", "path": "x/y/z", "empty": "", "n": "3", "flag": "yes", "fraction": "1.10", "octal": "0755",
             "map": "{a: [1]}", "date": "2024-01-01", "comment": "a #b", "lines": "a\nb\n", "upper": "AB"}
EXPRESSIONS = [*("${%s}" % name for name in VARIABLES), "a\n${n}\n", " ${n}", "${unset:=two words} " * 9, *r"""
    ${site} ${pin} ${unset} ${quote}${n}${quote} ${unset:="1"} *.${host} $host $${host} $$${n} $(n) \${n} ${empty:=a} ${empty=b} ${n:-c}
    ${unset:-${empty:-${n}}x} ${n:+d} ${empty:?e} ${#host} ${host^} ${host^^} ${upper,} ${upper,,} ${host:6} ${host:1:${n}} ${host#*.}
    ${host##*.} ${host%.*} ${host%%.*} ${path#*/} ${path##*/} ${path%/*} ${path%%/*} ${host/o/0} ${host//./} ${path//\//-}
    ${host/#north/south} ${host/%com/org}""".split()]
POST_BUILD = {"substitute": {**VARIABLES, "quote": '"'}, "substituteFrom": [
    {"kind": "ConfigMap", "name": "settings"}, {"kind": "Secret", "name": "settings"}, {"kind": "Secret", "name": "absent", "optional": True}]}
TILL = """apiVersion: apps/v1
kind: Deployment
metadata: {name: till, namespace: default, labels: {team: own}}
spec:
  replicas: 0
  selector: {matchLabels: {app: till}}
  template:
    metadata: {labels: {app: till}}
    spec:
      initContainers: [{name: setup, image: "setup:1"}]
      containers: [{name: till, image: "till:1", envFrom: [{configMapRef: {name: env}}, {secretRef: {name: key}}]}]
"""
BASE = """resources: [till.yaml]
configMapGenerator: [{name: env, namespace: default, literals: ["site=${site}"], envs: [till.env], files: [../shared.txt]}]
secretGenerator: [{name: key, namespace: default, literals: ["pin=${pin}"]}]
"""
TRANSFORMS = {
    "components": ["../component", "../absent"], "ignoreMissingComponents": True, "postBuild": POST_BUILD,
    "commonMetadata": {"labels": {"team": "shop"}, "annotations": {"note": "common"}},
    "images": [{"name": "till", "newName": "example.com/till", "newTag": "2"}, {"name": "setup", "digest": "sha256:" + "1" * 64}],
    "patches": [{"patch": manifest("apps/v1", "Deployment", "till", ns="default", spec={"minReadySeconds": 5})},
                {"patch": '[{"op": "add", "path": "/spec/revisionHistoryLimit", "value": 2}]', "target": {"labelSelector": "team=own"}}]}
CHILDREN = {"overlay": {**TRANSFORMS, "targetNamespace": "flux-system", "namePrefix": "a-", "nameSuffix": "-z"},
            "scanned": {"targetNamespace": "default", "namePrefix": "b-", "postBuild": POST_BUILD}, "lenient": {}, "unended": {"targetNamespace": "default"}, "emptied": {}}


def kustomization(name, **spec):
    return manifest(GROUP + "/v1", "Kustomization", name, ns="flux-system",
                    spec={"sourceRef": {"kind": "GitRepository", "name": "flux-system"}, "path": name, "interval": "1h", "prune": True, **spec})


def widget(name, value, **metadata):
    return manifest("example.com/v1", "Widget", name, metadata={"name": name, "namespace": "default", **metadata}, spec={"value": value})


def directory_without_kustomization(path):
    files = {"expressions.yaml": widget("expressions", {"values": EXPRESSIONS, "${upper}": "key"}, labels={"count": "${n}"}),
             "a/b/disabled.yml": "".join(widget(place, "${n}", **{place: {GROUP + "/substitute": "disabled"}}) for place in ("labels", "annotations")),
             ".hidden/named.yaml": widget("in-${site}", 1), "a/empty.yaml": "# nothing\n", "a/other.json": widget("json", 1),
             "a/stray.yaml": manifest("kustomize.config.k8s.io/v1beta1", "Kustomization", "stray"),
             "a/own/kustomization.yaml": "resources: [../../../base]", "a/own/unlisted.yaml": widget("unlisted", 1),
             ".sourceignore": "draft-*\n!draft-2.yaml\n", "a/draft-1.yaml": "not: an object", "a/draft-2.yaml": widget("draft", 1)}
    return {path + "/" + name: text for name, text in files.items()}


def settings(site):
    return {"north/flux-system/gotk-sync.yaml": kustomization("flux-system", path="north", **{**TRANSFORMS, "commonMetadata": {"labels": {"site": site}}}),
            "north/settings.yaml": manifest("v1", "ConfigMap", "settings", ns="flux-system", data={"site": site, "pin": "overridden", "n": "0"})
            + manifest("v1", "Secret", "settings", ns="flux-system", stringData={"pin": "secret"}), "shared.txt": site}


def with_defaults(built):
    path = "{}/namespaces/{namespace}/{}s/{name}".format(KINDS[built["kind"]], built["kind"].lower(), **built["metadata"])
    has_defaults = built["kind"] in ("Deployment", "Secret") and s.get(path)
    return s.must("PUT", path + "?dryRun=All", built) if has_defaults else built


def comparable(kind, item):
    metadata = item["metadata"]
    maps = {place: {key: value for key, value in metadata.get(place, {}).items() if not key.startswith(("skerry.io/", "deployment.kubernetes.io/"))}
            for place in ("labels", "annotations")}
    content = {key: value for key, value in item.items() if key not in ("apiVersion", "kind", "metadata", "status")}
    return json.dumps([kind, metadata["namespace"], metadata["name"], maps, content], sort_keys=True)


def compare(name, path, definition):
    (work / "definition.yaml").write_text(definition)
    ended = sh(FLUX, "build", "kustomization", name, "--path", git.folder() + "/" + path, "--kustomization-file", work / "definition.yaml",
               "--kubeconfig", s.kubeconfig, check=False, env={"HOME": work, "GOGC": "400"})
    if ended.returncode:
        raise RuntimeError(ended.stderr)
    built = {comparable(item["kind"], with_defaults(item)) for item in yaml.safe_load_all(ended.stdout) if item and item["kind"] != "CustomResourceDefinition"}
    applied = {comparable(kind, item) for kind, api in KINDS.items() for item in s.get(f"{api}/{kind.lower()}s?labelSelector={GROUP}/name={name}")["items"]}
    differences = "".join(f"\n    only {'Flux' if item in built else 'Skerry'}: {item}" for item in sorted(built ^ applied))
    check(not differences, f"{name}: the {len(built)} objects of flux build{differences}")


def compare_all(commit, site, runs):
    s.until("the root's settings are live", lambda: s.get(APPS + "gitops").get("spec", {}).get("flux", {}).get("labels", {}).get("site") == site)
    check(s.becomes("the root is synced", "Synced", commit)["progress"]["run"] == runs, "in one apply")
    compare("flux-system", "north", settings(site)["north/flux-system/gotk-sync.yaml"])
    for name, spec in CHILDREN.items():
        s.becomes(name + " has the commit", "Synced", commit, "ks.flux-system." + name)
        # A child can apply the commit before the root has updated its variables.
        check(s.gitops("sync", "ks.flux-system." + name)[0] == 0, name + " is synced")
        compare(name, name, kustomization(name, **spec))


if not os.path.exists(FLUX):
    skip("flux comes from conda-forge, and micromamba is not installed")
work = pathlib.Path(temp_dir())
first = git.commit({
    **directory_without_kustomization("north"), **directory_without_kustomization("scanned"), **settings("oslo"),
    "north/flux-system/kustomization.yaml": "resources: [gotk-sync.yaml]",
    "north/children.yaml": "".join(kustomization(name, **spec) for name, spec in CHILDREN.items()),
    "north/crd.yaml": manifest("apiextensions.k8s.io/v1", "CustomResourceDefinition", "widgets.example.com", spec={
        "group": "example.com", "scope": "Namespaced", "names": {"kind": "Widget", "plural": "widgets"}, "versions": [
            {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}]}),
    "base/kustomization.yaml": BASE, "base/till.yaml": TILL, "base/till.env": "mode=fast\n",
    "component/kustomization.yaml": "{apiVersion: kustomize.config.k8s.io/v1alpha1, kind: Component, resources: [a.yaml]}", "component/a.yaml": widget("extra", "${site}"),
    "overlay/kustomization.yaml": "{resources: [../base], namespace: replaced, namePrefix: replaced-, images: [{name: till, newTag: replaced}, {name: setup, newName: replaced}]}",
    "lenient/kustomization.yaml": "Resources: [../base]\nowner: shop\nnameSuffix: -1\nimages: [{name: till, newTag: 1.10, why: test}]\n"
                                  "commonAnnotations: {a: yes, b: 2.0, c: 3.14159265, d: 20240101.5}\n---\nnamePrefix: unread-\n",
    "unended/a.yaml": config("unended"), "unended/kustomization.yaml": "resources: [a.yaml]\nsecretGenerator:\n- name: unended\n  literals:\n  - |\n    password=abc",
    "emptied/kustomization.yaml": "resources: [a.yaml]", "emptied/a.yaml": config("emptied", ns="default")})
s = Follower("--gitops", git.url(), "--gitops-path", "north")
compare_all(first, "oslo", 1)
compare_all(s.push({**settings("bergen"), "emptied/kustomization.yaml": "resources:\n# - a.yaml\n"}), "bergen", 2)
notes = " ".join(s.get(APPS + "ks.flux-system.lenient")["status"]["notes"])
check('unknown field "owner"' in notes and "the number 1.1," in notes, "an ignored field and a shortened tag are named")

# The differences that protect deployed objects.
last = s.push({"lenient/kustomization.yaml": "resource: [../base]", "emptied/kustomization.yaml": "{bases: [a.yaml], namePrefix: new-}"})
s.becomes("a misspelled `resources` is refused", "RenderFailed", name="ks.flux-system.lenient", says='unknown field "resource"')
status = s.becomes("a kustomization with only `bases` is applied", "Synced", last, "ks.flux-system.emptied")
check(s.value("emptied") and "namePrefix is ignored" in str(status["notes"]), "under the names that earlier releases gave, with a note")
for text, cause in ("{resources: [b.yaml], base: [a.yaml]}", 'unknown field "base"'), ("", "has no `resources`"):
    last = s.push({"emptied/kustomization.yaml": text, "emptied/b.yaml": config("second", ns="default"), "lenient/kustomization.yaml": "resources: [../base]"})
    s.becomes("a likely mistake defers pruning", "PruneDeferred", last, "ks.flux-system.emptied", says=cause)
    check(s.value("emptied"), "so the object stays")
s.gitops("sync", "--prune", "kube-system/ks.flux-system.emptied")
s.until("until that is confirmed", lambda: not s.value("emptied"))
done()
