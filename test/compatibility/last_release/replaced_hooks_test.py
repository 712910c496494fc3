#!/usr/bin/env python3
"""A site of the last release ($LAST) is replaced. Its backups do not say who wrote the values of an install hook."""
import json
import os

from compatibility.machines import CURRENT, skerry, start_hub
from e2e.delivery.fleet.releases import APPLICATIONS, await_backup, documents, manifest
from e2e.delivery.gitops.git_server import GitServer
from e2e.ops.backup.s3_server import S3
from lib import IP, Lan, check, done, temp_dir

LAST = os.environ["LAST"]
SECRET, MAP = "/api/v1/namespaces/shop/secrets/once", "/api/v1/namespaces/shop/configmaps/once"


def start_site(name, executable):
    site = lan.machine(name).run("server", "--hub", f"https://{hub.host}:7443", "--hub-token", skerry(hub, "hub", "token", "create", "oslo"),
                                 "--site-name", "oslo", "--hub-heartbeat", "1s", "--gitops-kinds", "flux", *s3.flags,
                                 "--s3-passphrase", "kept at head office", executable=executable)
    lan.until("both Applications are synced",
              lambda: [one.get("status", {}).get("phase") for one in site.ask("GET", APPLICATIONS)[1].get("items", [])] == ["Synced"] * 2)
    return site


lan = Lan()
s3, git, remote = S3(IP, temp_dir()), GitServer(temp_dir(), IP), GitServer(temp_dir(), IP)
PASSWORD = manifest("v1", "Secret", "once", "pre-install") | {"stringData": {"password": "initial"}}
PASSWORD["metadata"]["annotations"]["helm.sh/hook-delete-policy"] = "before-hook-creation,hook-failed"
remote.commit({"till/all.yaml": documents(manifest("v1", "ConfigMap", "plain"), PASSWORD,
                                          manifest("v1", "ConfigMap", "once", "pre-install") | {"data": {"id": "unset"}})})
git.commit({"fleet.yaml": json.dumps({"applications": [{"name": "root", "path": "root", "targetNamespace": "shop"}]}),
            "root/all.yaml": documents(
                manifest("skerry.io/v1", "BackupSchedule", "nightly", schedule="@every 2s"),
                manifest("source.toolkit.fluxcd.io/v1", "GitRepository", "till", url=remote.url(), interval="24h", ref={"branch": "main"}),
                manifest("kustomize.toolkit.fluxcd.io/v1", "Kustomization", "till", path="till", interval="24h", prune=True,
                         targetNamespace="shop", sourceRef={"kind": "GitRepository", "name": "till"}))})
hub = start_hub(lan, LAST, git.url())
old = start_site("old", LAST)
old.patch(SECRET + "?fieldManager=operator", {"stringData": {"password": "rotated"}})
old.patch(MAP + "?fieldManager=operator", {"data": {"id": "7"}})
edited = [old.must("GET", path)["data"] for path in (SECRET, MAP)]
await_backup(old, lan.until)
old.stop()
skerry(hub, "hub", "reset", "oslo")

new = start_site("new", CURRENT)
restored = [new.must("GET", path)["data"] for path in (SECRET, MAP)]
check(restored == edited, f"a Kustomization's install hooks keep the values that a program wrote: {restored}")

KUSTOMIZATION = "/apis/kustomize.toolkit.fluxcd.io/v1/namespaces/shop/kustomizations/till"
new.patch(KUSTOMIZATION, {"metadata": {"annotations": {"reconcile.fluxcd.io/requestedAt": "now"}}})
lan.until("a requested sync is handled", lambda: new.must("GET", KUSTOMIZATION)["status"].get("lastHandledReconcileAt") == "now")
check(new.must("GET", SECRET)["data"] == edited[0], "it keeps the password too")
done()
