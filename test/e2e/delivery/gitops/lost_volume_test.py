#!/usr/bin/env python3
"""An Application reports that a claim of its StatefulSet has lost its data, and how to continue."""
import glob
import os
import re
import shlex
import shutil

from follower import CORE, Follower, git, manifest, shell
from lib import SKERRY, check, done, own_mounts, sh

own_mounts()
LABELS = {"app": "db"}
container = shell("echo row >>/data/rows; exec sleep 9999", volumeMounts=[{"name": "data", "mountPath": "/data"}])
git.commit({"db.yaml": manifest("apps/v1", "StatefulSet", "db", spec={
    "selector": {"matchLabels": LABELS},
    "template": {"metadata": {"labels": LABELS}, "spec": {"terminationGracePeriodSeconds": 0, "hostNetwork": True,
                                                          "tolerations": [{"operator": "Exists"}], "containers": [container]}},
    "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "16Mi"}}}}]})})
s = Follower("--gitops", git.url(), "--gitops-ref", "main", node=True)
s.becomes("the database runs", "Synced")

s.stop()
sh(SKERRY, "killall", *s.own)
shutil.rmtree(s.dir + "/data/storage")
s.start()
status = s.becomes("the Application reports the loss", "Unhealthy", says="claim data-db-0: its data is gone")
check(status["health"] == "Degraded", "it is Degraded")
check(not glob.glob(os.path.join(s.dir, "data/storage/*")), "no volume was created")
# A hub receives the first 240 characters.
s.kubectl(*shlex.split(re.search("`kubectl (.*?)`", status["message"][:240])[1]))
s.becomes("the command in its message accepts the loss", "Synced")
s.until("the claim has no condition", lambda: not s.get(CORE + "persistentvolumeclaims/data-db-0")["status"].get("conditions"))
done()
