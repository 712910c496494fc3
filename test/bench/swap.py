#!/usr/bin/env python3
"""The swap of a box with 10 pods and a replicated volume of 64 MB, with the uplink cut: from the start of skerry on a blank machine."""
import os, sys
sys.path.insert(1, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../e2e/edge"))
from swap_site import *

site = Site("--every", "1s")
names = {"pod-%d" % i for i in range(10)}
for name in sorted(names):
    site.pod(name, "exec sleep 1000", ["data"] if name == "pod-0" else [])
site.until("ten pods run", lambda: site.ready_pods(site.till) == names)
digest = site.run_in(site.till, "pod-0", "head -c 64000000 /dev/urandom > /data/large; md5sum /data/large")
site.until("the estate is kept", lambda: site.has_copied(site.till, "data") and site.at_rest(site.till, 1, 2))
site.lan.cut(site.server)
site.dies(site.till)
heir = site.lan.machine("spare")
site.lan.cut([heir], [site.server])
began = time.monotonic()
site.start(heir, "--replace-code", site.code)
site.until("they run on the heir", lambda: site.ready_pods(heir) == names)
print("swap_s %.2f s" % (time.monotonic() - began))
check(site.run_in(heir, "pod-0", "md5sum /data/large") == digest, "with their data")
done()
