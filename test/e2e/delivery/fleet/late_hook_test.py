#!/usr/bin/env python3
"""A late restore brings back a value of a Kustomization's hook that Git has changed since. That is reported."""
from e2e.delivery.fleet.tools import application, hook, layout
from e2e.delivery.gitops.applying import resource
from fleet import Hub, Site
from backups import PASSPHRASE, SCHEDULE, accept_gaps, schedule, status
from lib import done, temp_dir
from releases import is_synced

NAMESPACE, FLAGS = "shop-ks", ["--backup-dir", temp_dir(), *PASSPHRASE]


def files(url):
    return application(NAMESPACE, [resource("v1", "Secret", "db", hook("pre-install,pre-upgrade"), stringData={"url": url})], "")


def new_machine(*flags):
    machine = Site(hub, "oslo", hub.token("oslo"), *flags)
    machine.until("the Kustomization is synced", lambda: is_synced(machine, "ks.flux-system." + NAMESPACE))
    return machine


hub = Hub(layout() | files("old"))
site = new_machine(*FLAGS)
site.must("POST", SCHEDULE % (NAMESPACE, ""), schedule(schedule="@every 2s"))
site.until("a backup is made", lambda: status(site, NAMESPACE).get("backups"))
site.kill()
hub.kubectl("delete", "site", "oslo")
hub.push(files("new"))
hub.reaches("Complete")

site = new_machine()
site.stop()
site.argv += FLAGS
site.start()
site.must("POST", SCHEDULE % (NAMESPACE, ""), schedule(schedule="@daily", suspend=True))
accept_gaps(hub, site, "stay until you delete the Secret db")
done()
