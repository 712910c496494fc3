#!/usr/bin/env python3
"""Runs Skerry's own processes in a memory cgroup of 64 MB without swap for MINUTES (60) minutes. Prints "name value unit".

GitOps deploys 30 pods behind an Ingress, which gets 20 requests a second. Every 30 s a commit replaces three of the pods.
The cgroup holds the server, the shims, DNS and the ingress proxy from their start, but not the containers. It is also charged for
their kernel memory, the run directory on a tmpfs, and the page cache of the executable and the data.
"""
import atexit
import os
import shutil
import threading
import time
from dataclasses import dataclass, field
from pathlib import Path

from e2e.delivery.gitops.git_server import GitServer
from lib import IP, SKERRY, Lan, Machine, check, done, own_mounts, poll, require, sh, temp_dir
from shop_applications import manifests, ready_pods, request

MINUTES = float(os.environ.get("MINUTES", "60"))
LIMIT_BYTES = 64_000_000
APPLICATIONS, REPLICAS = 10, 3
REQUEST_PAUSE_S, COMMIT_PAUSE_S = 0.05, 30


class Cgroup:
    """The memory cgroup into which the node puts its helper processes, created ahead with the limit."""

    def __init__(self, instance: str) -> None:
        root = Path("/sys/fs/cgroup")
        self.v2 = (root / "cgroup.controllers").exists()
        parent = (root if self.v2 else root / "memory") / f"skerry-{instance}"
        self.path = parent / "shims"
        self.path.mkdir(parents=True)
        if self.v2:
            (parent / "cgroup.subtree_control").write_text("+memory")
        (self.path / ("memory.max" if self.v2 else "memory.limit_in_bytes")).write_text(str(LIMIT_BYTES))
        swap = self.path / ("memory.swap.max" if self.v2 else "memory.swappiness")
        if swap.exists():
            swap.write_text("0")

    def table(self, name: str) -> dict[str, int]:
        return {key: int(value) for key, value in map(str.split, (self.path / name).read_text().splitlines())}

    def usage(self) -> int:
        return int((self.path / ("memory.current" if self.v2 else "memory.usage_in_bytes")).read_text())

    def peak(self) -> int:
        return int((self.path / ("memory.peak" if self.v2 else "memory.max_usage_in_bytes")).read_text())

    def anonymous(self) -> int:
        return self.table("memory.stat")["anon" if self.v2 else "rss"]

    def without_page_cache(self) -> int:
        stat = self.table("memory.stat")
        return self.usage() - stat["active_file"] - stat["inactive_file"]

    def major_faults(self) -> int:
        return self.table("memory.stat")["pgmajfault"]

    def oom_kills(self) -> int:
        return self.table("memory.events" if self.v2 else "memory.oom_control")["oom_kill"]

    def roles(self) -> list[str]:
        """The first argument of each process, such as "shim"."""
        found = []
        for pid in (self.path / "cgroup.procs").read_text().split():
            try:
                found += Path(f"/proc/{pid}/cmdline").read_text().split("\0")[1:2]
            except OSError:
                continue
        return found


@dataclass
class Samples:
    latencies_s: list[float] = field(default_factory=list)
    failures: list[str] = field(default_factory=list)
    without_page_cache: list[int] = field(default_factory=list)
    anonymous: list[int] = field(default_factory=list)


def uncached_copy(executable: str, directory: str) -> str:
    """A page is charged to the cgroup that reads it first, so the executable must not be in the page cache."""
    copy = f"{directory}/skerry"
    shutil.copy(executable, copy)
    with open(copy, "rb") as file:
        os.fsync(file.fileno())
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
    return copy


def start(server: Machine, cgroup: Cgroup, executable: str, repository: str) -> None:
    run_dir = f"{server.dir}/run"
    os.mkdir(run_dir)
    sh("mount", "-t", "tmpfs", "tmpfs", run_dir)
    # At exit these run in reverse: the processes end before their run directory is removed.
    atexit.register(shutil.rmtree, server.dir, ignore_errors=True)
    atexit.register(sh, "umount", "--lazy", run_dir, check=False)
    atexit.register(server.close)
    server.set_up("server", "--gitops", repository, "--gitops-interval", "10s", node=True, executable=executable)
    server.argv = ["sh", "-c", 'echo $$ >"$0" && exec "$@"', str(cgroup.path / "cgroup.procs"), *server.argv]
    server.start()


def send_requests(server: Machine, samples: Samples, stop: threading.Event) -> None:
    while not stop.wait(REQUEST_PAUSE_S):
        began = time.perf_counter()
        answer = request(server, len(samples.latencies_s) % APPLICATIONS)
        samples.latencies_s.append(time.perf_counter() - began)
        if not answer.isdigit():
            samples.failures.append(f"{time.strftime('%T')} {answer}")


def sample_memory(cgroup: Cgroup, samples: Samples, stop: threading.Event) -> None:
    while not stop.wait(0.1):
        samples.without_page_cache.append(cgroup.without_page_cache())
        samples.anonymous.append(cgroup.anonymous())


def push_commits(server: Machine, git: GitServer) -> list[bool]:
    """For each commit, whether the ingress served its version within two minutes."""
    deployed: list[bool] = []
    end = time.monotonic() + 60 * MINUTES
    while (began := time.monotonic()) < end and server.alive():
        version = len(deployed) + 1
        number = version % APPLICATIONS
        git.commit(manifests(number, version, REPLICAS))
        deployed.append(poll(lambda: request(server, number) == str(version), 120))
        time.sleep(max(0, min(began + COMMIT_PAUSE_S, end) - time.monotonic()))
    return deployed


def report(cgroup: Cgroup, samples: Samples, deployed: list[bool], major_faults: int) -> None:
    latencies_s = sorted(samples.latencies_s)
    print(f"small_cgroup_minutes {MINUTES:g} min")
    print(f"small_cgroup_peak {cgroup.peak() / 1e6:.1f} MB")
    print(f"small_cgroup_peak_without_page_cache {max(samples.without_page_cache) / 1e6:.1f} MB")
    print(f"small_cgroup_peak_anonymous {max(samples.anonymous) / 1e6:.1f} MB")
    print(f"small_cgroup_major_faults {major_faults / MINUTES:.0f} /min")
    print(f"small_cgroup_oom_kills {cgroup.oom_kills()} processes")
    print(f"small_cgroup_requests {len(latencies_s)} requests")
    print(f"small_cgroup_failed_requests {len(samples.failures)} requests")
    print(f"small_cgroup_request_p99 {latencies_s[len(latencies_s) * 99 // 100] * 1000:.1f} ms")
    print(f"small_cgroup_commits {len(deployed)} commits")
    print(f"small_cgroup_failed_commits {deployed.count(False)} commits")


def main() -> None:
    own_mounts()
    scratch = temp_dir()
    server = Lan().machine()
    git = GitServer(f"{scratch}/git", IP)
    git.commit({name: text for number in range(APPLICATIONS) for name, text in manifests(number, 0, REPLICAS).items()})
    cgroup, samples, stop = Cgroup(server.instance), Samples(), threading.Event()
    sampler = threading.Thread(target=sample_memory, args=(cgroup, samples, stop), daemon=True)
    sampler.start()
    start(server, cgroup, uncached_copy(SKERRY, scratch), git.url())
    pods = APPLICATIONS * REPLICAS
    require(f"{pods} pods are ready", lambda: ready_pods(server) == pods, explain=server.explain)
    require("the ingress serves them", lambda: all(request(server, number) == "0" for number in range(APPLICATIONS)), explain=server.explain)
    roles = cgroup.roles()
    check(roles.count("shim") == pods and {"server", "dns", "ingress-proxy"} <= set(roles), f"the cgroup holds all of Skerry's processes: {sorted(set(roles))}")

    faults_before = cgroup.major_faults()
    client = threading.Thread(target=send_requests, args=(server, samples, stop), daemon=True)
    client.start()
    deployed = push_commits(server, git)
    stop.set()
    client.join()
    sampler.join()

    report(cgroup, samples, deployed, cgroup.major_faults() - faults_before)
    check(server.alive() and cgroup.oom_kills() == 0, "no process was killed")
    check(not samples.failures, f"no request failed {samples.failures[:10] or ''}")
    check(all(deployed), "every commit was deployed")
    check(poll(lambda: ready_pods(server) == pods), f"{pods} pods are ready at the end")
    done()


if __name__ == "__main__":
    main()
