"""Hubs and sites as machines of a Lan, a TCP load balancer, and the failover that is tested on Raft and on etcd."""
import contextlib
import itertools
import json
import secrets
import socket
import threading
from collections.abc import Sequence
from typing import Any

from e2e.delivery.gitops.git_server import GitServer
from lib import IP, MERGE, SKERRY, Lan, Machine, check, sh, temp_dir

SITES = "/apis/skerry.io/v1/sites/"
FLEET = "/apis/skerry.io/v1/fleets/default"
MENU = "/api/v1/namespaces/default/configmaps/menu"


def repository(text: str, soak: str = "0s") -> dict[str, str]:
    """The menu depends on the site's Kubernetes version, so a hub that has lost the sites' facts renders another bundle."""
    waves = [{"name": "pilot", "sites": "ring=pilot", "soak": soak}, {"name": "rest", "soak": soak}]
    menu = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "menu"},
            "data": {"text": text, "hasSources": "{{ .Capabilities.APIVersions.Has `skerry.io/v1/Source` }}"}}
    return {"fleet.yaml": json.dumps({"applications": [{"name": "menu", "path": "menu"}], "rollout": {"waves": waves}}),
            "menu/Chart.yaml": "{apiVersion: v2, name: menu, version: 1.0.0}", "menu/templates/menu.yaml": json.dumps(menu)}


def menu_at(site: Machine) -> str | None:
    code, menu = site.ask("GET", MENU)
    return str(menu["data"]["text"]) if code == 200 else None


def url_of(hub: Machine) -> str:
    return f"https://{hub.host}:7443"


def run(machine: Machine, *argv: str) -> tuple[int, str]:
    """The exit code and output of a command on that machine."""
    result = sh(*machine.inside, SKERRY, *argv, *machine.own, "--config", "/dev/null", check=False, timeout=120)
    return result.returncode, (result.stdout + result.stderr).strip()


class Hubs:
    """`datastore` has the flags of an external etcd. Without them, several hubs use Raft."""

    def __init__(self, lan: Lan, count: int, datastore: Sequence[str] = (), flags: Sequence[str] = (), executable: str = SKERRY) -> None:
        self.lan, self.flags = lan, [*datastore, *flags]
        self.git: Any = GitServer(temp_dir(), IP)
        several_chunks = {"notes.txt": secrets.token_hex(300_000)}
        self.revision: str = self.git.commit(repository("first") | several_chunks)[:12]
        self.alive: list[Machine] = []
        first = self.add(*([] if datastore or count == 1 else ["--cluster-init"]), executable=executable)
        for _ in range(count - 1):
            self.add(*(["--token", first.token()] if datastore else first.joining()))
        if count > 1 and not datastore:
            lan.wait_voters(first, count)
        self.reaches("Complete")

    def add(self, *flags: str, executable: str = SKERRY) -> Machine:
        hub = self.lan.machine(f"hub-{len(self.lan.machines) + 1}")
        self.set_up(hub, *flags, executable=executable)
        hub.start()
        self.alive.append(hub)
        return hub

    def set_up(self, hub: Machine, *flags: str, executable: str = SKERRY) -> None:
        hub.set_up("server", "--gitops", self.git.url(), *self.flags, *flags, executable=executable)
        hub.argv[len(hub.inside) + 1] = "hub"

    def get(self, path: str) -> Any:
        code, found = self.alive[0].ask("GET", path)
        return found if code == 200 else {}

    def status(self, site: str = "") -> Any:
        return self.get(SITES + site if site else FLEET).get("status", {})

    def leader(self) -> Machine:
        def listed() -> list[Machine]:
            data = self.get("/api/v1/namespaces/kube-system/configmaps/skerry-hubs").get("data", {})
            return [hub for hub in self.alive if url_of(hub) == data.get("leader")]
        return self.lan.until("a live hub leads", listed)[0]

    def follower(self) -> Machine:
        leader = self.leader()
        return next(hub for hub in self.alive if hub is not leader)

    def do(self, *argv: str, on: Machine | None = None) -> str:
        """Runs `skerry hub`, again if the hubs are electing a leader."""
        def attempt() -> list[str]:
            code, output = run(on or self.alive[0], "hub", *argv)
            if code != 0:
                print(output, flush=True)
            return [output] if code == 0 else []
        return self.lan.until("skerry hub " + " ".join(argv), attempt, 30)[0]

    def push(self, files: dict[str, str]) -> None:
        self.revision = self.git.commit(files)[:12]
        sync = {"metadata": {"annotations": {"skerry.io/sync": self.revision}}}
        source = "/apis/skerry.io/v1/namespaces/kube-system/sources/gitops"
        self.lan.until("the Source is told to fetch", lambda: self.alive[0].ask("PATCH", source, sync, headers=MERGE)[0] == 200)

    def reaches(self, state: str) -> None:
        wanted = {"state": state, "revision": self.revision}
        self.lan.until(f"the rollout of {self.revision} is {state}", lambda: bool(wanted.items() <= self.status().items()))

    def sees(self, site: str, state: str) -> None:
        self.lan.until(f"{site} is {state}", lambda: bool(self.status(site).get("state") == state))

    def start_site(self, name: str, url: str, *flags: str, token: str = "", executable: str = SKERRY) -> Machine:
        token = token or self.do("token", "create", name)
        return self.lan.machine(name).run("server", "--hub", url, "--hub-token", token, "--site-name", name, *flags, executable=executable)

    def lose(self, hub: Machine) -> None:
        """The machine dies silently: no connection to it is closed."""
        self.lan.cut(hub)
        self.lan.nft("add table bridge dead; add chain bridge dead pass { type filter hook forward priority 0; };"
                     f"add rule bridge dead pass ip saddr {hub.host} drop")
        hub.kill()
        self.alive.remove(hub)


class LoadBalancer:
    """Passes TCP connections on port 7443 of the test's machine to the hubs in turn. It has no health checks."""

    url = f"https://{IP}:7443"

    def __init__(self, hubs: Sequence[Machine]) -> None:
        self.listener = socket.create_server((IP, 7443))
        threading.Thread(target=self.accept, args=([hub.host for hub in hubs],), daemon=True).start()

    def accept(self, hosts: list[str]) -> None:
        for host in itertools.cycle(hosts):
            threading.Thread(target=self.connect, args=(self.listener.accept()[0], host), daemon=True).start()

    def connect(self, site: socket.socket, host: str) -> None:
        with site, contextlib.suppress(OSError), socket.create_connection((host, 7443)) as hub:
            upstream = threading.Thread(target=self.copy, args=(site, hub), daemon=True)
            upstream.start()
            self.copy(hub, site)
            upstream.join()

    @staticmethod
    def copy(source: socket.socket, target: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                target.sendall(data)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)


def check_failover(hubs: Hubs, pilot: Machine, others: Sequence[Machine]) -> None:
    """The leader dies silently in a rollout, while Git is down. `pilot` has the label ring=pilot, and all have the default heartbeat."""
    lan, sites = hubs.lan, [pilot, *others]
    for site in sites:
        hubs.sees(site.name, "Healthy")
    trees = {site.name: hubs.status(site.name)["tree"] for site in sites}
    stable = hubs.revision

    check(run(pilot, "site", "hold", "a sale")[0] == 0, "the pilot holds updates back")
    hubs.sees(pilot.name, "Held")
    files = repository("second")
    fleet = json.loads(files["fleet.yaml"])
    fleet["rollout"]["waves"][1]["soak"] = "1h"
    hubs.push(files | {"fleet.yaml": json.dumps(fleet)})
    hubs.reaches("Progressing")
    hubs.git.down = True
    hubs.lose(hubs.leader())
    run(pilot, "site", "release")

    states: set[str] = set()

    def all_have(text: str) -> bool:
        states.update(hubs.status(site.name).get("state") for site in sites)
        return all(menu_at(site) == text for site in sites)

    lan.until("the next leader continues the rollout without Git", lambda: all_have("second"))
    hubs.do("abort", on=hubs.follower())
    lan.until("and rolls it back", lambda: all_have("first"))
    check("Offline" not in states, "no site was shown as Offline")
    for site in sites:
        hubs.sees(site.name, "Healthy")
    check({site.name: hubs.status(site.name)["tree"] for site in sites} == trees, "the sites have the same bundles as before")

    late = hubs.start_site("late", url_of(hubs.follower()), token=hubs.do("token", "create", "late", on=hubs.follower()))
    lan.until("a new site registers through a follower, and gets the last complete commit", lambda: menu_at(late) == "first")
    check(hubs.status()["stableRevision"] == stable, "which the first leader had fetched")
