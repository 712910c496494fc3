#!/usr/bin/env python3
"""A file server behind a hostPath hangs, and blocks all pod workers of one node and the housekeeping of another."""
# Long: the node waits five minutes before it reports that.
import atexit
import os
import subprocess

from e2e.node.hosts.workloads import create
from lib import Lan, check, done, own_mounts, sh, temp_dir


def kiosk_health(name):
    return server.admin("GET", "/api/v1/nodes/kiosk/proxy/healthz/" + name)[0]


own_mounts()
share = temp_dir() + "/share"
os.mkdir(share)
device = os.open("/dev/fuse", os.O_RDWR)
subprocess.run(["mount", "-i", "-t", "fuse", "-o", f"fd={device},rootmode=40000,user_id=0,group_id=0", "hung", share], pass_fds=[device], check=True)
atexit.register(sh, "umount", "-l", share)
lan = Lan()
server = lan.machine().run("server")
till = lan.agent(server, name="till")
manifests = temp_dir()
kiosk = lan.agent(server, "--pod-manifest-path", manifests, name="kiosk")
lan.until("the nodes are ready", lambda: server.is_ready(till) and server.is_ready(kiosk))
os.symlink(share + "/pod.yaml", manifests + "/pod.yaml")
for number in range(8):
    create(server, f"reader-{number}", nodeName="till", volumes=[{"name": "share", "hostPath": {"path": share + "/files", "type": "Directory"}}])
lan.until("the node is not ready", lambda: not server.is_ready(till), 420)
check("the pod workers have not listed" in server.kubectl("describe", "node", "till"), "and says why")
lan.until("the other node reports its housekeeping", lambda: kiosk_health("housekeeping") == 500, 90)
check(kiosk_health("syncloop") == 200 and server.is_ready(kiosk), "and stays ready")
os.close(device)
lan.until("its housekeeping resumes", lambda: kiosk_health("housekeeping") == 200)
lan.until("the first node is ready again once the requests have ended", lambda: server.is_ready(till))
done()
