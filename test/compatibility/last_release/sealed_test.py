#!/usr/bin/env python3
"""The last release ($LAST) does not start on a sealed data directory, and so does not damage it."""
import os

from e2e.ops.enrollment.machines import Office, mac
from e2e.ops.enrollment.swtpm import Tpm
from lib import check, done, sh

hub = Office({"sites": {"oslo": {"machines": [{"name": "box", "mac": mac(1)}]}}})
box = hub.plug_in(1, *hub.with_token, "--tpm", Tpm().socket)
hub.sees("oslo", "Healthy")
check("in use" in sh(*box.argv, check=False, timeout=60).stderr, "the data directory still has a lock")
box.stop()
old = sh(*box.inside, os.environ["LAST"], "server", *box.own, "--config", os.devnull, "--disable-agent", check=False, timeout=60)
check(old.returncode == 1 and "lock: Is a directory" in old.stderr, old.stderr)
box.start(wait=False)
hub.until("this version starts again", lambda: box.kubectl("get", "configmap", "menu"))
done()
