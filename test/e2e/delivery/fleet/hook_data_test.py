#!/usr/bin/env python3
"""What a program has stored in a hook Secret survives commits, renames and the adoption by a Kustomization, and a hook workload counts for its health."""
import base64

from e2e.delivery.fleet.tools import application, crd, hook, layout, path_of, read
from e2e.delivery.gitops.applying import APPS, config_map, deployment, documents, resource
from fleet import Hub, Site
from lib import check, done

HOOKS = {"installed": hook("pre-install"), "upgraded": hook("pre-install,pre-upgrade"),
         "seeded": hook("pre-install,pre-upgrade") | {"kustomize.toolkit.fluxcd.io/ssa": "IfNotPresent"}}
KINDS = "Database", "Backup"
SECRETS = [resource("v1", "Secret", name, notes, stringData={"password": "initial"}) for name, notes in HOOKS.items()]


def files(text):
    url, objects = hub.git.url(), [config_map("plain", text), *SECRETS]
    custom = [resource("example.com/v1", kind, "own", HOOKS["upgraded"]) for kind in KINDS]
    return application("changed-ks", objects + custom, url) | application("renamed-ks", objects, url, name=text) | application("renamed-app", objects, url, name=text)


def kept(namespace):
    return {name for name in HOOKS if base64.b64decode(read(oslo, "Secret", namespace, name)["data"]["password"]) == b"stored"}


def uids():
    return [read(oslo, kind, "changed-ks", "own")["metadata"]["uid"] for kind in KINDS]


hub = Hub(layout() | {"root/kinds.yaml": documents(*map(crd, KINDS)), "root/a.yaml": documents(resource("v1", "Namespace", "adopted-ks"))})
oslo = Site(hub, "oslo", hub.token("oslo"))
hub.sees("oslo", "Healthy")
hub.push(files("first"))
hub.reaches("Complete")
for secret in SECRETS:
    oslo.must("PATCH", path_of("Secret", "adopted-ks", secret["metadata"]["name"]) + "?fieldManager=kustomize-controller", secret,
              headers={"Content-Type": "application/apply-patch+yaml"})
for namespace in "changed-ks", "renamed-ks", "renamed-app", "adopted-ks":
    for name in HOOKS:
        oslo.patch(path_of("Secret", namespace, name) + "?fieldManager=operator", {"stringData": {"password": "stored"}})

before = uids()
hub.push(files("second") | application("adopted-ks", SECRETS, hub.git.url()) | {"root/a.yaml": None})
hub.reaches("Complete")
for namespace in "changed-ks", "renamed-ks", "adopted-ks":
    check(kept(namespace) == set(HOOKS), f"{namespace} keeps all values: {kept(namespace)}")
check([old == new for old, new in zip(before, uids(), strict=True)] == [True, False], "a custom resource is created again only if it is an action")
check(kept("renamed-app") == {"installed"}, f"a renamed chart keeps its install hook, and replaces its upgrade hooks as Helm does: {kept('renamed-app')}")

hub.push(application("database-ks", [config_map("plain"), deployment("db", notes=hook("pre-install"))], hub.git.url(), wait=True) | layout("1h"))
hub.until("a hook workload without pods is reported", lambda: "Deployment database-ks/db: " in str(oslo.admin("GET", APPS + "ks.flux-system.database-ks")[1]))
check(oslo.must("GET", APPS + "ks.flux-system.database-ks")["status"]["health"] != "Healthy", "and is not healthy")
done()
