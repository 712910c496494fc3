"""A site that runs a stand-in for k3s. README.md says what is real and what is imitated.

    site = Site(servers=1, agents=1)
    directory = site.local_path_volume("data", site.agents[0])
    site.server.run("/opt/skerry/skerry", "migrate", "check")
"""
import atexit
import http.client
import json
import os
import shutil
from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from typing import Any

import k3s_files
import k3s_packaged
from k3s_keys import SERVER, Keys
from k3s_machine import TOOLS, enter_new_lan, remove_abandoned_groups
from k3s_machine import Machine as Machine
from k3s_packaged import Object

from lib import IMAGES, poll, sh, skip, temp_dir
from lib.server import KubectlFailed  # type: ignore[attr-defined]

DEMO_IMAGE, BUSYBOX_IMAGE = "skerry.local/demo:1", "skerry.local/busybox:1"

_NEEDED_TOOLS = ("clean-root/root", "kubernetes/kubelet", "k3s-host/usr/bin/containerd", "cni/usr/lib/cni/bridge",
                 "bin/etcd", "bin/helm", "bin/kubectl", "images/busybox.tar")


def _skip_unless_possible() -> None:
    if os.geteuid() != 0:
        skip("the machines need root")
    for program in ("unshare", "nsenter", "setpriv", "ip"):
        if not shutil.which(program):
            skip(f"{program} is not installed (make deps)")
    for tool in _NEEDED_TOOLS:
        if not (TOOLS / tool).exists():
            skip(f"{TOOLS / tool} is missing (make test-tools)")


class Site:
    """The machines server-1, ... and agent-1, ..., each with DEMO_IMAGE and BUSYBOX_IMAGE.

    The constructor moves the test into the LAN's network namespace, and returns when all Nodes and packaged workloads are ready.
    With `start=False` it only writes the disks, so that a test can change them before it calls `start`.
    """

    def __init__(self, servers: int = 1, agents: int = 1, etcd: bool = False, start: bool = True) -> None:
        _skip_unless_possible()
        remove_abandoned_groups()
        enter_new_lan()
        self.etcd = etcd or servers > 1
        self.keys = Keys()
        self.directory = Path(temp_dir())
        self.servers = [Machine(self.directory, f"server-{i + 1}", i, is_server=True) for i in range(servers)]
        self.agents = [Machine(self.directory, f"agent-{i + 1}", servers + i, is_server=False) for i in range(agents)]
        self.machines, self.server = self.servers + self.agents, self.servers[0]
        atexit.register(self.close)
        for machine in self.machines:
            k3s_files.install(machine, self.machines, self.keys, self.etcd)
        # A copy, like the one on an administrator's laptop: it outlives k3s's files.
        self.kubeconfig = str(shutil.copy(self.server.path(k3s_files.KUBECONFIG), self.directory))
        if start:
            self.start()

    def start(self) -> None:
        for machine in self.machines:
            machine.boot()
        for machine in self.machines:
            self.wait_for_k3s(machine)
            for archive in ("demo-1.oci.tar", "busybox.oci.tar"):
                machine.import_image(f"{IMAGES}/{archive}")
        self._create_packaged_objects()
        self.wait_until_ready()

    def close(self) -> None:
        """Powers all machines off. It runs at exit by itself."""
        for machine in self.machines:
            machine.power_cut()

    def _client(self, program: str, *arguments: str, via: Machine | None = None, check: bool = True, **options: Any) -> str:
        ended = sh("nsenter", "-t", str((via or self.server).pid), "-n", str(TOOLS / "bin" / program), "--kubeconfig", self.kubeconfig,
                   *arguments, check=False, env={"HOME": str(self.directory), "PATH": os.environ["PATH"]}, **({"timeout": 180} | options))
        if check and ended.returncode != 0:
            raise KubectlFailed(f"{program} {' '.join(arguments)}: {ended.stdout}{ended.stderr}")
        return ended.stdout if ended.returncode == 0 else ended.stdout + ended.stderr

    def kubectl(self, *arguments: str, via: Machine | None = None, check: bool = True, **options: Any) -> str:
        """Runs kubectl with k3s's original kubeconfig in the network of the first server, or of `via`.

        Returns the standard output. A failure raises an error that `poll` takes for false; with `check=False` its message is returned.
        """
        return self._client("kubectl", *arguments, via=via, check=check, **options)

    def helm(self, *arguments: str) -> str:
        return self._client("helm", *arguments)

    def get(self, *arguments: str) -> Any:
        return json.loads(self.kubectl("get", *arguments, "-o", "json"))

    def create(self, *objects: Object) -> None:
        self.kubectl("create", "--validate=false", "-f", "-", input=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))

    def http(self, machine: Machine, port: int, path: str = "/", timeout: float = 2) -> str | None:
        """The body of a successful response to a GET request from the LAN, or None."""
        try:
            with closing(http.client.HTTPConnection(machine.address, port, timeout=timeout)) as connection:
                connection.request("GET", path)
                response = connection.getresponse()
                return response.read().decode() if response.status == 200 else None
        except (OSError, http.client.HTTPException):
            return None

    def local_path_volume(self, name: str, machine: Machine, namespace: str = "default", size: str = "128Mi", host_path: bool = False) -> str:
        """Creates a claim and does the work of local-path-provisioner for it. Returns the directory's path on the machine."""
        self.create(k3s_packaged.claim(name, namespace, machine.name, size))
        volume, path = k3s_packaged.volume(self.get("pvc", name, "-n", namespace), host_path)
        machine.path(path).mkdir(parents=True)
        machine.path(path).chmod(0o777)
        machine.path(k3s_packaged.STORAGE).chmod(0o700)
        self.create(volume)
        return path

    def admin_writes(self) -> list[str]:
        """All requests of the administrator to k3s's API servers that were not reads, as "VERB URI". The fixture's own are included."""
        lines = [line for server in self.servers for line in server.path("/opt/stand-in/audit.log").read_text().splitlines()]
        events = sorted(map(json.loads, lines), key=lambda event: str(event["stageTimestamp"]))
        return [f"{event['verb']} {event['requestURI']}" for event in events]

    def describe(self) -> str:
        """The pods and the end of each journal, for the output of a failure."""
        pods = self.kubectl("get", "nodes,pods", "-A", "-o", "wide", "--request-timeout=5s", check=False)
        return pods + "".join(f"\n---- {machine.name}\n{machine.journal()}" for machine in self.machines if machine.pid)

    def _wait(self, what: str, holds: Callable[[], object]) -> None:
        if not poll(holds, 240):
            raise RuntimeError(f"timed out waiting until {what}\n{self.describe()}")

    def wait_for_k3s(self, machine: Machine) -> None:
        self._wait(f"k3s runs on {machine.name}", lambda: machine.run("systemctl", "is-active", machine.unit, check=False).returncode == 0)

    def is_ready(self) -> bool:
        """Whether the API reports all Nodes and workloads as ready. Just after a restart, that report can be out of date."""
        return all(map(_is_ready, self.get("nodes,deploy,ds,sts,jobs", "-A")["items"]))

    def wait_until_ready(self) -> None:
        self._wait("all Nodes and workloads are ready", self.is_ready)

    def _create_packaged_objects(self) -> None:
        self.create(*k3s_packaged.CRDS)
        for chart in k3s_packaged.CHARTS:
            archive = self.server.disk / k3s_files.DATA.lstrip("/") / "server" / k3s_packaged.chart_path(chart)
            self.helm("install", chart, str(archive), "-n", "kube-system", "--server-side=false", "--disable-openapi-validation")
        hosts = k3s_files.api_hosts(self.servers)
        passwords = {machine: machine.path(k3s_files.NODE_PASSWORD).read_text().strip() for machine in self.machines}
        self.create(*k3s_packaged.deployed_objects(),
                    k3s_packaged.serving_secret(self.keys.server.issue("k3s", "k3s", hosts, [SERVER]), hosts),
                    *(k3s_packaged.node_password_secret(machine, password) for machine, password in passwords.items()))
        for server in self.servers:
            self.kubectl("patch", "node", server.name, "--type=merge", "-p", json.dumps(k3s_packaged.server_node_patch(server, self.etcd)))
        balanced = {"metadata": {"finalizers": ["service.kubernetes.io/load-balancer-cleanup"]},
                    "status": {"loadBalancer": {"ingress": [{"ip": machine.address} for machine in self.machines]}}}
        self.kubectl("patch", "service", "traefik", "-n", "kube-system", "--subresource=status", "--type=merge", "-p", json.dumps(balanced))


def _is_ready(item: Object) -> bool:
    status = item.get("status", {})
    if item["kind"] == "Node":
        return any(condition["type"] == "Ready" and condition["status"] == "True" for condition in status.get("conditions", []))
    if item["kind"] == "Job":
        return bool(status.get("succeeded"))
    if item["kind"] == "DaemonSet":
        return bool(0 < status.get("numberReady", 0) == status["desiredNumberScheduled"])
    return bool(status.get("readyReplicas", 0) == item["spec"]["replicas"])
