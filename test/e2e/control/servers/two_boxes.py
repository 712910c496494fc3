"""Two servers and a witness, which is a process on a third machine or a folder that both see."""
import os, sys
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)))
from servers import *


class Process:
    def __init__(self, lan):
        self.machine = lan.machine("third")
        self.machine.kind = "witness"
        self.machine.argv = [*self.machine.inside, SKERRY, "witness", "--data-dir", self.machine.data]
        self.start, self.kill, self.folder = self.machine.start, self.machine.kill, self.machine.data
        self.start()
        self.where = [self.machine.host, "--witness-token", self.machine.skerry("witness", "token").stdout.strip()]

    def hide_from(self, server):
        self.machine.lan.cut(server, self.machine)

    def after_death(self):
        """The cut stays, or the dead server's kernel could still deliver a request."""


class Share:
    """When it is away there is an empty folder, as where nothing is mounted."""

    def __init__(self, lan):
        self.folder = lan.machines[0].dir + "/share"
        self.where = [self.folder]
        os.mkdir(self.folder)

    def kill(self):
        os.rename(self.folder, self.folder + "-away")
        os.mkdir(self.folder)

    def start(self):
        os.rename(self.folder + "-away", self.folder)

    def hide_from(self, server):
        self.kill()

    def after_death(self):
        self.start()


class Shop:
    def __init__(self, kind):
        self.lan = Lan()
        self.servers = self.lan.servers(2)
        self.written, self.tried = [], 0
        self.add(kind)

    def add(self, kind):
        self.witness = kind(self.lan)
        self.lan.until("a %s is added as the witness" % kind.__name__.lower(),
                       lambda: self.servers[0].skerry("member", "add-witness", *self.witness.where).returncode == 0)

    def told(self, server):
        listed = server.skerry("member", "list")
        return listed.stdout + listed.stderr

    def try_write(self, server, timeout=10):
        """The answer's code and body."""
        self.tried += 1
        name = "write-%d" % self.tried
        answer = server.ask("POST", MAPS, {"metadata": {"name": name}}, timeout=timeout)
        self.written += [name] if answer[0] == 201 else []
        return answer

    def writes(self, server, what):
        self.lan.until(what, lambda: self.try_write(server)[0] == 201)

    def has_all(self, server):
        code, listed = server.ask("GET", MAPS)
        return code == 200 and set(self.written) <= {item["metadata"]["name"] for item in listed["items"]}

    def whole(self):
        """Waits until both have all, and neither goes on alone. The leader, and the other."""
        def settled():
            if not all(self.try_write(s)[0] == 201 for s in self.servers):
                return None
            leader = self.lan.leader(self.servers)
            listed = leader.skerry("member", "list")
            return None if listed.returncode != 0 or "continues alone" in listed.stdout + listed.stderr else leader
        leader = poll(settled, 120)
        if not leader or not all(poll(lambda: self.has_all(s)) for s in self.servers):
            raise RuntimeError("the two are not whole, or a write is lost\n" + self.lan.explain())
        return leader, self.other(leader)

    def kill_in_sync(self, server):
        """Kills a server while the other has all of its log. Without the witness it cannot start to continue alone just before."""
        self.witness.hide_from(server)
        self.whole()
        server.kill()
        self.witness.after_death()

    def other(self, server):
        return self.servers[server is self.servers[0]]
