#!/usr/bin/env python3
"""The hub's keys are rotated twice, with a site that is online, one that is offline, an old token and an old snapshot."""
import json
import shutil

from hubs import SITES, Hubs, menu_at, repository, run, url_of
from lib import Lan, check, done

FAST = ("--hub-heartbeat", "1s")


def keys():
    return json.loads(hubs.do("keys", "status", "--output=json"))


def lacking():
    return {site["name"]: site["reason"] for site in keys()["lacking"]}


def roll_out(text, *sites):
    hubs.push(repository(text))
    lan.until(f"{text}: the sites apply the commit", lambda: all(menu_at(site) == text for site in sites))


def key_files():
    return {name: open(f"{hub.data}/server/tls/{name}").read() for name in ("hub-ca.key", "hub-signing.key")}


lan = Lan()
hubs = Hubs(lan, 1)
hub = hubs.alive[0]
online, offline = (hubs.start_site(name, url_of(hub), *FAST) for name in ("online", "offline"))
old_token = hubs.do("token", "create", "late")
for name in "online", "offline":
    hubs.sees(name, "Healthy")
key_hashes = [hubs.get(SITES + name)["spec"]["keyHash"] for name in ("online", "offline")]
snapshots = ("--snapshot-dir", online.dir + "/snapshots")
check(run(online, "snapshot", "save", "before", *snapshots)[0] == 0, "a site saves a snapshot")
first, old_files = keys()["active"], key_files()
check("no rotation is in progress" in run(hub, "hub", "keys", "retire")[1], "there is nothing to retire before a rotation")
user = hub.account_token()
check([hub.call(method, "/v1-skerry/hub/keys", body, token=user)[0] for method, body in (("GET", None), ("POST", {"action": "rotate"}))] == [403, 403],
      "a user without a role can neither see nor rotate the keys")

offline.stop()
hubs.sees("offline", "Offline")
hubs.do("keys", "rotate")
lan.until("only the offline site lacks the new keys", lambda: lacking() == {"offline": "Offline"})
check("in progress" in run(hub, "hub", "keys", "rotate")[1], "a second rotation waits for the first")
code, output = run(hub, "hub", "keys", "retire")
check(code == 1 and "offline" in output and keys()["active"] == first, "the old keys stay while a site lacks the new ones")
hub.stop()
hub.start()
roll_out("during the rotation", online)

hubs.do("keys", "retire", "--force")
check(keys()["active"] != first and "next" not in keys(), "--force retires them")
roll_out("signed by the new key", online)
hubs.do("keys", "rotate")
lan.until("the online site has the third keys", lambda: "online" not in lacking())
hubs.do("keys", "retire", "--force")
identity = open(hub.data + "/server/tls/hub-identity.json").read()
check(all(key_files()[name] != old and old.splitlines()[1] not in identity for name, old in old_files.items()), "the old private keys are deleted")

offline.start()
late = hubs.start_site("late", url_of(hub), *FAST, token=old_token)
roll_out("a site that missed two rotations, and one with an old token", online, offline, late)
late.stop()

online.stop()
shutil.rmtree(online.data)
check(run(online, "snapshot", "restore", "before", *snapshots)[0] == 0, "a site is restored from before the rotations")
online.start()
offline.stop()
offline.argv[offline.argv.index("--hub-token") + 1] = hubs.do("token", "create", "other")
offline.start()
roll_out("a restored site, and one whose token pins the new keys", online, offline)
check([hubs.get(SITES + name)["spec"]["keyHash"] for name in ("online", "offline")] == key_hashes, "both have kept their own keys")
lan.until("all sites have the keys in use", lambda: lacking() == {})
done()
