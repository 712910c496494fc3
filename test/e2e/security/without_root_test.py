#!/usr/bin/env python3
"""An ordinary user runs a hub, or a server without a node, with no setting but the data directory."""
import atexit
import os
import shutil
import subprocess
from pathlib import Path

from e2e.delivery.gitops.git_server import GitServer
from lib import IP, SKERRY, Net, check, done, require, sh, temp_dir

USER = 4321
Net()
home = Path(temp_dir())
os.chown(home, USER, USER)
executable = shutil.copy(SKERRY, home / "skerry")
git = GitServer(temp_dir(), IP)
git.commit({"menu.yaml": "{apiVersion: v1, kind: ConfigMap, metadata: {name: menu, namespace: default}}"})


def try_role(role, *flags):
    data, log = home / role, home / f"{role}.log"
    as_user = {"user": USER, "group": USER, "extra_groups": [], "cwd": home,
               "env": {"HOME": str(home), "SKERRY_DATA_DIR": str(data), "KUBECONFIG": str(data / "skerry.yaml")}}

    def succeeds(*argv):
        return sh(executable, *argv, check=False, **as_user).returncode == 0

    with log.open("w") as output:
        process = subprocess.Popen([executable, role, *flags], stdout=output, stderr=output, **as_user)
    atexit.register(process.kill)
    require(f"the {role} becomes healthy", lambda: succeeds("status"), 60, lambda: sh(executable, "status", check=False, **as_user).stdout + log.read_text())
    if role == "hub":
        check(succeeds("hub", "token", "create", "oslo"), "it issues a token for sites")
    else:
        require("it applies a repository", lambda: succeeds("kubectl", "get", "configmap", "menu"), explain=log.read_text)
    check(succeeds("snapshot", "save"), "it saves a snapshot")
    process.terminate()
    check(process.wait() == 0 and "denied" not in log.read_text(), "nothing was denied:\n" + log.read_text())


try_role("hub")
try_role("server", "--disable-agent", "--gitops", git.url())
done()
