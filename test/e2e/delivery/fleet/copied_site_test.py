#!/usr/bin/env python3
"""A cluster that is restored with a new identity and a site's settings leaves that site's backups alone until it replaces the site."""
import json
import shutil

from fleet import Hub, Site
from backups import PASSPHRASE, kubectl, schedule, status
from e2e.ops.backup.s3_server import S3
from lib import IP, SKERRY, check, done, own_mounts, sh, temp_dir

own_mounts()
hub = Hub({"fleet.yaml": json.dumps({"applications": [{"name": "backup", "path": "backup", "targetNamespace": "shop"}]}),
           "backup/nightly.yaml": json.dumps(schedule(schedule="@every 2s", retention={"count": 1}))})
s3 = S3(IP, temp_dir())
site = Site(hub, "oslo", hub.token("oslo"), *s3.flags, *PASSPHRASE)
hub.until("the site makes a backup", lambda: status(site).get("backups"))
settings = [*site.own, "--config", "/dev/null", "--snapshot-dir", site.dir + "/snapshots"]
sh(SKERRY, "snapshot", "save", "evening", *settings)


def start_copy(on_cloned_disk):
    site.stop()
    stored = s3.names("/sites/oslo/")
    if not on_cloned_disk:
        shutil.rmtree(site.dir + "/data")
    sh(SKERRY, "snapshot", "restore", "evening", "--new-identity", *settings)
    site.start()
    message = hub.until("the copy's schedule waits", lambda: "may be a copy of the site oslo" in (text := status(site).get("message", "")) and text)
    deletion = sh(*site.inside, SKERRY, "backup", "delete", status(site)["backups"][0], *site.own, "--config", "/dev/null",
                  *s3.flags, *PASSPHRASE, "--hub", "https://hub.example", "--site-name", "oslo", "--kubeconfig", site.kubeconfig, check=False)
    check("may be a copy" in deletion.stderr, "its administrator cannot delete one either: " + deletion.stderr)
    check(s3.names("/sites/oslo/") == stored, "the site's backups are as they were")
    return stored, message


def backs_up(stored):
    return status(site).get("state") == "Scheduled" and s3.names("/sites/oslo/") != stored


before, remedy = start_copy(on_cloned_disk=True)
hub.until("the hub accepts the key on that disk", lambda: "link: connected" in kubectl(site, "-n", "kube-system", "get", "configmaps", "-o", "yaml"))
check("skerry.io/new-identity" in kubectl(site, "get", "namespace", "kube-system", "-o", "yaml"), "which does not show that the site is gone")
kubectl(site, *remedy.split("`")[1].split()[1:])
hub.until("after the remedy it makes backups", lambda: backs_up(before))

before, _ = start_copy(on_cloned_disk=False)
hub.do("reset", "oslo")
site.stop()
site.argv[site.argv.index("--hub-token") + 1] = hub.token("oslo")
site.start()
hub.until("so it does once the hub has accepted it", lambda: backs_up(before))
done()
