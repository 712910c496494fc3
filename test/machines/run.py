#!/usr/bin/env python3
"""Installs a release in virtual machines and runs the scenario on each platform. See README.md."""
import argparse
import contextlib
import fnmatch
import os
import shutil
import subprocess
import sys
import time
from pathlib import Path

import disks
from changes import ChangingMachine
from cluster import Cluster
from failover import FailoverCluster, host_executable
from lan import Lan
from machine import BOARDS, Machine
from platforms import SCENARIOS, AnyScenario, ChangesScenario, FailoverScenario
from scenario import ShopCluster
from waiting import Failure

# The programs that the test runs, and the Debian packages that have them.
PROGRAMS = {"qemu-system-x86_64": "qemu-system-x86", "qemu-system-aarch64": "qemu-system-arm",
            "qemu-system-arm": "qemu-system-arm", "qemu-img": "qemu-utils", "dnsmasq": "dnsmasq-base", "depmod": "kmod",
            "mke2fs": "e2fsprogs", "nft": "nftables", "bridge": "iproute2", "busybox": "busybox-static"}


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("filter", nargs="?", default="*", help="shell pattern for the names of the scenarios to run")
    for flag, default, text in (("--dist", "dist", "the release to install"),
                                ("--cache", "build/machines", "where disks and logs are kept"),
                                ("--test-tools", "build/test-tools", "has bin/kubectl and bin/docker-registry"),
                                ("--third-party", "build/third_party", "has apt's package lists")):
        parser.add_argument(flag, default=default, type=lambda path: Path(path).resolve(), help=text)
    parser.add_argument("--hold", action="store_true", help="after a failure, read commands for the machines from standard input")
    parser.add_argument("--inside", help=argparse.SUPPRESS)
    return parser.parse_args()


def check_prerequisites(scenarios: list[AnyScenario], dist: Path) -> None:
    if os.geteuid() != 0:
        sys.exit("The test creates network namespaces and disk images: run it as root.")
    arches = {host.system.arch for scenario in scenarios for host in scenario.hosts.values()}
    unused = {board[0] for arch, board in BOARDS.items() if arch not in arches}
    if missing := {package for name, package in PROGRAMS.items() if name not in unused and not shutil.which(name)}:
        sys.exit("Some programs are missing: apt-get install --no-install-recommends " + " ".join(sorted(missing)))
    for name in ("install.sh", "SHA256SUMS", *(f"skerry-linux-{arch}" for arch in sorted(arches))):
        if not (dist / name).is_file():
            sys.exit(f"{dist / name} does not exist: run `make dist`, or set DIST to the directory of a release.")


def hold(cluster: Cluster) -> None:
    print("Enter `MACHINE COMMAND` or `kubectl ARGUMENTS`. Ctrl-D stops the machines.", flush=True)
    for line in sys.stdin:
        target, _, command = line.strip().partition(" ")
        machines = {machine.name: machine for machine in cluster.machines}
        try:
            print(machines[target].shell(command) if target in machines else cluster.kubectl(*command.split()), flush=True)
        except Failure as failure:
            print(failure, flush=True)


def run_scenario(scenario: AnyScenario, options: argparse.Namespace) -> bool:
    if os.getpid() != 1:
        sys.exit("A scenario runs only in the namespaces that this program creates for it.")
    work = options.cache / "logs" / scenario.name
    shutil.rmtree(work, ignore_errors=True)
    work.mkdir(parents=True)
    with contextlib.ExitStack() as stack:
        network = Lan(work, stack, 2, options.dist, options.test_tools / "bin/docker-registry")
        machines = []
        for number, (name, host) in enumerate(scenario.hosts.items(), 1):
            machines.append(Machine(name, number, host, disks.disk_of(host.system, options.cache), work))
            stack.callback(machines[-1].remove)
        kubectl = options.test_tools / "bin/kubectl"
        cluster: Cluster
        if isinstance(scenario, FailoverScenario):
            cluster = FailoverCluster(network, machines, kubectl, host_executable(options.dist))
        elif isinstance(scenario, ChangesScenario):
            cluster = ChangingMachine(network, machines, kubectl)
        else:
            cluster = ShopCluster(network, machines, kubectl)
        for step in cluster.steps():
            name, start = step.__name__.replace("_", " "), time.monotonic()
            try:
                step()
            except Failure as failure:
                print(f"  FAIL  {name}: {failure}\n        logs: {work}", flush=True)
                cluster.save_diagnosis()
                if options.hold:
                    hold(cluster)
                return False
            print(f"  ok    {name} ({time.monotonic() - start:.0f} s)", flush=True)
    return True


def main() -> int:
    options = parse_arguments()
    if options.inside:
        return 0 if run_scenario(next(s for s in SCENARIOS if s.name == options.inside), options) else 1
    scenarios = [scenario for scenario in SCENARIOS if fnmatch.fnmatch(scenario.name, options.filter)]
    if not scenarios:
        sys.exit(f"No scenario matches {options.filter}. There are: {', '.join(s.name for s in SCENARIOS)}")
    check_prerequisites(scenarios, options.dist)
    failed = []
    for scenario in scenarios:
        print(scenario.name, flush=True)
        for host in scenario.hosts.values():
            disks.build(host.system, options.cache, options.third_party)
        # The network namespace has no route out, and the PID namespace ends every process with the scenario.
        isolated = ["unshare", "--net", "--pid", "--mount-proc", "--kill-child"]
        if subprocess.run([*isolated, sys.executable, *sys.argv, "--inside", scenario.name], check=False).returncode != 0:
            failed.append(scenario.name)
    print(f"{len(scenarios) - len(failed)} of {len(scenarios)} scenarios passed", *(f"FAIL {name}" for name in failed), sep="\n")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
