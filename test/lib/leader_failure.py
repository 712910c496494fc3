"""The leader of three servers loses power silently, while an agent is connected to it: for leader_loss_test.py and test/bench/leader_loss.py."""
import os
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from lib import Lan, Machine, poll, temp_dir
from lib.replacing import PODS

IMAGE = "skerry.local/busybox:1"
DEPLOYMENTS = "/apis/apps/v1/namespaces/default/deployments"


class Shop:
    def __init__(self) -> None:
        self.lan = Lan()
        self.servers = self.lan.servers(3, node=True)
        self.rounds = 0

    def start_waiting_pod(self, server: Machine, node: Machine) -> Callable[[], bool]:
        """Returns a function that ends the pod's container, which makes its node write the pod's status."""
        name, signal_dir = f"{node.name}-{self.rounds}", str(temp_dir())
        os.mkfifo(signal_dir + "/end")
        container = {"name": "main", "image": IMAGE, "command": ["cat", "/signal/end"], "volumeMounts": [{"name": "signal", "mountPath": "/signal"}]}
        spec = {"nodeName": node.name, "restartPolicy": "Never", "containers": [container], "volumes": [{"name": "signal", "hostPath": {"path": signal_dir}}]}
        self.lan.until("a pod is created for " + node.name, lambda: server.ask("POST", PODS, {"metadata": {"name": name}, "spec": spec})[0] in (201, 409))
        self.lan.until("it runs", lambda: self.phase(server, name) == "Running")

        def end() -> bool:
            Path(signal_dir, "end").write_text("")
            return poll(lambda: self.phase(server, name) == "Succeeded")
        return end

    def phase(self, server: Machine, pod: str) -> object:
        code, answer = server.ask("GET", PODS + "/" + pod)
        return code == 200 and answer["status"]["phase"]

    def schedule(self, server: Machine, node: Machine) -> bool:
        labels = {"app": f"web-{self.rounds}"}
        spec = {"nodeSelector": {"kubernetes.io/hostname": node.name}, "containers": [{"name": "main", "image": IMAGE, "command": ["sleep", "9999"]}]}
        deployment = {"metadata": {"name": labels["app"]}, "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": spec}}}

        def is_bound() -> bool:
            code, pods = server.ask("GET", PODS + "?labelSelector=app%3D" + labels["app"])
            return code == 200 and any("nodeName" in pod["spec"] for pod in pods["items"])
        return poll(lambda: server.ask("POST", DEPLOYMENTS, deployment)[0] in (201, 409)) and poll(is_bound)

    def lose_leader(self) -> dict[str, float]:
        """Returns the seconds until each kind of work has succeeded, or infinity where it has not. The leader is started again."""
        self.rounds += 1
        leader = self.lan.leader()
        survivor = next(server for server in self.servers if server is not leader)
        agent = self.lan.agent(leader)
        work: dict[str, Callable[[], bool]] = {
            "a client writes": lambda: survivor.write(f"round-{self.rounds}"),
            "a server's node writes": self.start_waiting_pod(survivor, survivor),
            "an agent of the lost server writes": self.start_waiting_pod(survivor, agent),
            "a new Deployment's pod is scheduled": lambda: self.schedule(survivor, survivor)}
        self.lan.cut(leader)
        began = time.monotonic()
        leader.kill()
        with ThreadPoolExecutor(len(work)) as pool:
            times = dict(zip(work, pool.map(lambda job: time.monotonic() - began if job() else float("inf"), work.values()), strict=True))
        agent.lose_power()
        self.lan.heal()
        leader.start()
        return times
