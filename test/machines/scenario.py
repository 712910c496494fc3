"""The steps of the scenario, which are the same on every platform."""
import http.client
import re
import shlex
import shutil
from collections.abc import Callable
from pathlib import Path
from typing import Any

import lan
from cluster import Cluster
from disks import DISK_BYTES
from machine import Machine
from shop_image import PLATFORMS
from waiting import Failure, eventually, expect, require

SITE = Path(__file__).resolve().parent / "site"


def quantity(text: str) -> float:
    """The value of a Kubernetes quantity such as 12m or 64Mi."""
    factors = {"": 1, "n": 1e-9, "u": 1e-6, "m": 1e-3, "k": 1e3, "Ki": 2**10, "Mi": 2**20, "Gi": 2**30}
    digits = text.rstrip("numkKMGi")
    return int(digits) * factors[text[len(digits):]]


class ShopCluster(Cluster):
    """A server and an agent that run the shop from git."""

    def __init__(self, network: lan.Lan, machines: list[Machine], kubectl: Path) -> None:
        super().__init__(network, machines, kubectl)
        self.server, self.agent = machines

    def steps(self) -> list[Callable[[], None]]:
        return [self.machines_boot, self.server_installs, self.agent_joins_by_mdns_name, self.nodes_report_their_platform,
                self.site_is_rendered_from_git, self.ingress_serves, self.policy_allows_and_denies,
                self.services_use_ebpf_since_linux_5_18, self.seccomp_filters, self.volumes_hold_large_files,
                self.usage_is_measured, self.agent_serves_after_power_cut_without_uplink,
                self.new_commit_reaches_both_nodes, self.policy_allows_and_denies, self.skerry_never_crashed]

    def pod(self, app: str, machine: Machine) -> Any:
        pods = self.get("pods", "-l", f"app={app}", "--field-selector", f"spec.nodeName={machine.name}")["items"]
        expect(f"number of {app} pods on {machine.name}", len(pods), 1)
        return pods[0]

    def in_pod(self, app: str, machine: Machine, script: str) -> str:
        return self.kubectl("exec", self.pod(app, machine)["metadata"]["name"], "--", "sh", "-c", script)

    def expect_page(self, entry: Machine, shop: Machine, version: str, query: str = "") -> None:
        """Asks the ingress of `entry` for the shop that runs on `shop`."""
        connection = http.client.HTTPConnection(entry.address, timeout=60)
        what = f"the shop on {shop.name} through the ingress of {entry.name}"
        try:
            connection.request("GET", "/" + query, headers={"Host": f"{shop.name}.shop.test"})
            page = connection.getresponse().read().decode().strip()
        except (OSError, http.client.HTTPException) as error:
            raise Failure(f"{what}: {error}") from error
        finally:
            connection.close()
        expect(what, page, f"{version} {shop.host.system.arch} hello note-of-{shop.name}")

    def wait_for_page(self, entry: Machine, shop: Machine, version: str, query: str = "") -> None:
        eventually(lambda: self.expect_page(entry, shop, version, query))

    def expect_all_ready(self) -> None:
        ready = "jsonpath={.items[*].status.conditions[?(@.type=='Ready')].status}"
        for kind, count in (("nodes", 2), ("pods", 6)):
            expect(f"Ready of the {kind}", self.kubectl("get", kind, "-o", ready).split(), ["True"] * count)
        expect("Ready of the Application", self.kubectl("get", "applications", "-A", "-o", ready), "True")

    def server_installs(self) -> None:
        self.push_image("v1")
        shutil.copytree(SITE, self.lan.repository, dirs_exist_ok=True)
        self.lan.commit()
        self.install(self.server, "", f"server --gitops {lan.REPOSITORY} --gitops-interval 30s")
        kubeconfig = self.server.shell("skerry kubectl config view --raw")
        self.kubeconfig.write_text(kubeconfig.replace("127.0.0.1", self.server.address))

    def agent_joins_by_mdns_name(self) -> None:
        token = self.server.shell("skerry token")
        self.install(self.agent, f"SKERRY_URL=https://server.local:6443 SKERRY_TOKEN={shlex.quote(token)}", "")

    def nodes_report_their_platform(self) -> None:
        for machine in self.machines:
            status = self.get("node", machine.name)["status"]
            system = machine.host.system
            expect("architecture", status["nodeInfo"]["architecture"], PLATFORMS[system.arch]["architecture"])
            kernel = status["nodeInfo"]["kernelVersion"]
            require(re.fullmatch(system.kernel_pattern, kernel), f"{machine.name} runs the kernel {kernel}")
            memory_kib = int(machine.shell("grep MemTotal /proc/meminfo").split()[1])
            expect("memory capacity", quantity(status["capacity"]["memory"]), memory_kib * 1024)
            storage = quantity(status["capacity"]["ephemeral-storage"])
            require(0.9 * DISK_BYTES < storage <= DISK_BYTES, f"{machine.name} reports {storage} bytes of storage")

    def site_is_rendered_from_git(self) -> None:
        """Only the render process runs kustomize, and it refuses to work unless its seccomp filter is installed."""
        eventually(self.expect_all_ready)
        settings = self.pod("shop", self.agent)["spec"]["containers"][0]["envFrom"][0]["configMapRef"]["name"]
        require(re.fullmatch(r"settings-\w{10}", settings), f"kustomize did not generate the ConfigMap {settings}")

    def ingress_serves(self) -> None:
        for shop in self.machines:
            self.wait_for_page(shop, shop, "v1", f"?note-of-{shop.name}")
        self.wait_for_page(self.server, self.agent, "v1")
        self.wait_for_page(self.agent, self.server, "v1")

    def expect_policy(self, source: Machine, shop: Machine) -> None:
        page = self.in_pod("till", source, f"wget -q -O - http://shop-{shop.name}")
        require(page.endswith(f"note-of-{shop.name}"), f"the till on {source.name} got {page!r}")
        # The guest reaches a pod beside the shop, so it is the policy that keeps it from the shop.
        neighbour = self.pod("till", shop)["status"]["podIP"]
        self.in_pod("guest", source, f"wget -q -O - http://{neighbour}:8080")
        service = self.get("service", f"shop-{shop.name}")["spec"]["clusterIP"]
        answer = self.in_pod("guest", source, f"nc -w 8 {service} 80 </dev/null 2>&1 || true")
        require("timed out" in answer, f"the guest on {source.name} was not kept from {shop.name}'s shop: {answer!r}")

    def policy_allows_and_denies(self) -> None:
        for source in self.machines:
            for shop in self.machines:
                self.expect_policy(source, shop)

    def services_use_ebpf_since_linux_5_18(self) -> None:
        """eBPF connects the socket itself to the pod. With nftables its peer is the Service's address."""
        backend = self.pod("shop", self.agent)["status"]["podIP"] + ":8080"
        service = self.get("service", "shop-agent")["spec"]["clusterIP"] + ":80"
        for machine in self.machines:
            kernel = tuple(int(number) for number in machine.shell("uname -r").split(".")[:2])
            peer = backend if kernel >= (5, 18) else service
            sockets = self.in_pod("till", machine, "nc shop-agent 80 -e sh -c 'netstat -tn >/sockets'; cat /sockets")
            require(re.search(rf" {re.escape(peer)} +ESTABLISHED", sockets), f"on {machine.name}, no {peer}: {sockets}")

    def seccomp_filters(self) -> None:
        script = "grep Seccomp: /proc/1/status; unshare -U sleep 0 2>&1 && echo allowed || true"
        for machine in self.machines:
            filtered = self.in_pod("till", machine, script)
            require(re.fullmatch(r"Seccomp:\s2\n.*Operation not permitted", filtered), f"RuntimeDefault: {filtered}")
            expect("Unconfined", self.in_pod("guest", machine, script), "Seccomp:\t0\nallowed")

    def volumes_hold_large_files(self) -> None:
        for machine in self.machines:
            size = self.in_pod("shop", machine, "truncate -s 5G /data/large && stat -c %s /data/large")
            expect("size of a sparse file", size, str(5 << 30))

    def expect_usage(self, machine: Machine) -> None:
        self.expect_page(machine, machine, "v1")  # makes the pod use some CPU
        pod = self.pod("shop", machine)["metadata"]["name"]
        for kind, name in (("node", machine.name), ("pod", pod)):
            row = self.kubectl("top", kind, name, "--no-headers").split()
            require(quantity(row[1]) > 0, f"kubectl top {kind} shows no CPU: {row}")
        metrics = self.get("podmetrics", pod)["containers"][0]["usage"]
        require(quantity(metrics["memory"]) > 0 or not machine.host.memory_controller, f"{pod} uses {metrics}")

    def usage_is_measured(self) -> None:
        eventually(lambda: self.expect_usage(self.server))
        eventually(lambda: self.expect_usage(self.agent))

    def agent_serves_after_power_cut_without_uplink(self) -> None:
        self.expect_no_restarts(self.agent)
        with self.lan.uplink_down(self.agent.number):
            self.agent.cut_power()
            self.agent.power_on()
            self.agent.wait_for_boot()
            self.wait_for_page(self.agent, self.agent, "v1")
            for url in (f"https://{self.server.address}:6443", f"https://{lan.ROUTER}:5000"):
                self.agent.shell(f"! curl -sk --connect-timeout 5 {url}")

    def new_commit_reaches_both_nodes(self) -> None:
        self.push_image("v2")
        kustomization = self.lan.repository / "kustomization.yaml"
        kustomization.write_text(kustomization.read_text().replace("newTag: v1", "newTag: v2"))
        self.lan.commit()
        for entry in self.machines:
            for shop in self.machines:
                self.wait_for_page(entry, shop, "v2")
        eventually(self.expect_all_ready)

    def expect_no_restarts(self, machine: Machine) -> None:
        unit = "skerry" if machine is self.server else "skerry-agent"
        state = machine.shell(f"systemctl show -p NRestarts -p ActiveState {unit}")
        expect(f"{unit}.service", sorted(state.split()), ["ActiveState=active", "NRestarts=0"])
        expect(f"OOM kills on {machine.name}", machine.shell("grep oom_kill /proc/vmstat"), "oom_kill 0")

    def skerry_never_crashed(self) -> None:
        for machine in self.machines:
            self.expect_no_restarts(machine)
