#!/usr/bin/env python3
"""A hub that was restored on an empty disk lacks the commit to which it rolls back. Sites return to what they ran."""
import shutil
import time

from hubs import Hubs, menu_at, repository, run, url_of
from lib import Lan, check, done

FAST = ("--hub-heartbeat", "1s")
lan = Lan()
hubs = Hubs(lan, 1)
hub = hubs.alive[0]
behind, ahead = (hubs.start_site(name, url_of(hub), *FAST) for name in ("behind", "ahead"))
hubs.sees("behind", "Healthy")
hubs.sees("ahead", "Healthy")
first = hubs.revision
snapshots = ("--snapshot-dir", hub.dir + "/snapshots")
check(run(hub, "snapshot", "save", "evening", *snapshots)[0] == 0, "the hub saves a snapshot")
time.sleep(1)  # Orders have their time in seconds.
behind.stop()
hubs.push(repository("second"))
second = hubs.revision
lan.until("one site gets the next commit", lambda: menu_at(ahead) == "second")
hubs.sees("ahead", "Healthy")

hub.stop()
shutil.rmtree(hub.data)
check(run(hub, "snapshot", "restore", "evening", *snapshots)[0] == 0, "the hub is restored on an empty disk")
hubs.revision = hubs.git.commit(repository("bad", soak="1h"))[:12]
hub.start()
behind.start()
lan.until("the first commit after the restore arrives", lambda: menu_at(behind) == menu_at(ahead) == "bad")
hubs.do("abort")
hubs.reaches("Stopped")
lan.until("each site returns to what it ran", lambda: (menu_at(behind), menu_at(ahead)) == ("first", "second"))
hubs.sees("behind", "Healthy")
check("does not have" not in hubs.status("behind").get("message", ""), "the site that runs the snapshot's commit has no fault")
fault = f"sites left out: 1 (ahead: the hub does not have the files of {first}. The site runs {second}. Push a commit to continue)"
lan.until("the Fleet names the other", lambda: fault in hubs.status()["message"])

hubs.push(repository("third"))
hubs.reaches("Complete")
check(menu_at(behind) == menu_at(ahead) == "third" and "left out" not in hubs.status()["message"], "the next commit reaches both")
done()
