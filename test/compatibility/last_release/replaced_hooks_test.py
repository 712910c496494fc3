#!/usr/bin/env python3
"""A site of the last release ($LAST) is replaced. Its backups do not say who wrote the values of a hook or a Secret."""
import base64
import json
import os

from compatibility.machines import CURRENT, kubectl, skerry, start_hub
from e2e.delivery.fleet.releases import APPLICATIONS, await_backup, documents, manifest
from e2e.delivery.gitops.git_server import GitServer
from e2e.ops.backup.s3_server import S3
from lib import IP, Lan, check, done, temp_dir

LAST = os.environ["LAST"]
SECRETS, MAP = "/api/v1/namespaces/shop/secrets/", "/api/v1/namespaces/shop/configmaps/once"
GAPS = "/api/v1/namespaces/kube-system/configmaps/site-not-restored"
KUSTOMIZATION = "/apis/kustomize.toolkit.fluxcd.io/v1/namespaces/shop/kustomizations/till"
BOTH = "pre-install,pre-upgrade"


def start_site(name, executable):
    site = lan.machine(name).run("server", "--hub", f"https://{hub.host}:7443", "--hub-token", skerry(hub, "hub", "token", "create", "oslo"),
                                 "--site-name", "oslo", "--hub-heartbeat", "1s", "--gitops-kinds", "flux", *s3.flags,
                                 "--s3-passphrase", "kept at head office", executable=executable)
    lan.until("both Applications are synced",
              lambda: [one.get("status", {}).get("phase") for one in site.ask("GET", APPLICATIONS)[1].get("items", [])] == ["Synced"] * 2)
    return site


def secret(name, hook, text="first"):
    return manifest("v1", "Secret", name, hook) | {"stringData": {"password": "initial", "text": text}, "data": {"wrapped": "YWJj\nZGVm\n"}}


def commit_hooks(text):
    once = secret("once", "pre-install")
    once["metadata"]["annotations"]["helm.sh/hook-delete-policy"] = "before-hook-creation,hook-failed"
    remote.commit({"till/all.yaml": documents(manifest("v1", "ConfigMap", "plain"), once, secret("always", BOTH, text), secret("unedited", BOTH, text),
                                              manifest("v1", "ConfigMap", "once", "pre-install") | {"data": {"id": "unset", "text": text}})})


def value(name, key="password"):
    return base64.b64decode(new.ask("GET", SECRETS + name)[1].get("data", {}).get(key, "")).decode()


def request_sync(path):
    new.patch(path, {"metadata": {"annotations": {"reconcile.fluxcd.io/requestedAt": "now"}}})
    lan.until("a requested sync is handled", lambda: new.must("GET", path)["status"].get("lastHandledReconcileAt") == "now")


lan = Lan()
s3, git, remote = S3(IP, temp_dir()), GitServer(temp_dir(), IP), GitServer(temp_dir(), IP)
commit_hooks("first")
git.commit({"fleet.yaml": json.dumps({"applications": [{"name": "root", "path": "root", "targetNamespace": "shop"}]}),
            "root/all.yaml": documents(
                secret("recreated", BOTH), secret("extended", BOTH),
                secret("ca", BOTH) | {"type": "kubernetes.io/tls", "data": {"tls.crt": "", "tls.key": ""}},
                manifest("skerry.io/v1", "BackupSchedule", "nightly", schedule="@every 2s"),
                manifest("source.toolkit.fluxcd.io/v1", "GitRepository", "till", url=remote.url(), interval="24h", ref={"branch": "main"}),
                manifest("kustomize.toolkit.fluxcd.io/v1", "Kustomization", "till", path="till", interval="24h", prune=True,
                         targetNamespace="shop", sourceRef={"kind": "GitRepository", "name": "till"}))})
hub = start_hub(lan, LAST, git.url())
old = start_site("old", LAST)
for name in "once", "always", "recreated":
    old.patch(f"{SECRETS}{name}?fieldManager=operator", {"stringData": {"password": "rotated"}})
old.patch(SECRETS + "extended?fieldManager=operator", {"stringData": {"token": "issued"}})
old.patch(SECRETS + "always?fieldManager=operator", {"stringData": {"text": "edited"}})
old.patch(SECRETS + "ca?fieldManager=operator", {"stringData": {"tls.key": "generated"}})
old.patch(MAP + "?fieldManager=operator", {"data": {"id": "7"}})
await_backup(old, lan.until)
old.stop()
skerry(hub, "hub", "reset", "oslo")

new = start_site("new", CURRENT)
check([value("once"), value("always"), new.must("GET", MAP)["data"]["id"]] == ["rotated", "rotated", "7"],
      "a Kustomization's hooks keep the values that a program wrote")
gaps = {gap.removeprefix("in namespace shop, ") for gap in new.must("GET", GAPS)["data"].values()}
check(gaps == {*("Git has replaced restored values in the Secret " + name for name in ("recreated", "extended", "ca")),
               *("restored values differ from Git, and stay until you delete the " + one for one in ("Secret once", "Secret always", "ConfigMap once"))},
      f"each conflict with Git is reported: {gaps}")
kubectl(new, "-n", "kube-system", "delete", "configmap", "site-not-restored")

request_sync(KUSTOMIZATION)
commit_hooks("second")
request_sync("/apis/source.toolkit.fluxcd.io/v1/namespaces/shop/gitrepositories/till")
lan.until("a commit changes the values that nobody had edited, and those of an upgrade hook",
          lambda: {value("always", "text"), value("unedited", "text"), new.must("GET", MAP)["data"]["text"]} == {"second"})
check([value("once"), value("always")] == ["rotated"] * 2 and new.ask("GET", GAPS)[0] == 404, "the accepted values stay, and are not reported again")
new.must("DELETE", SECRETS + "always")
lan.until("a deleted hook returns with the values of Git", lambda: value("always") == "initial")
done()
