#!/usr/bin/env python3
"""Three servers go from the last release ($LAST) to this version, one at a time and all at once, and back."""
import os

from compatibility import sample
from compatibility.machines import CURRENT, executable_of, restart, use
from compatibility.objects import check_whole, read_settled
from compatibility.workload import Workload
from lib import Lan, check, done

LAST = os.environ["LAST"]
ENCRYPTED = "--secrets-encryption"

lan, workload = Lan(), Workload()
servers = a, b, c = lan.servers(3, ENCRYPTED, executable=LAST)
agent = lan.agent(a, name="agent", executable=LAST)
sample.fill(a)
workload.add(a, agent)
written = []


def verify(step, before, rolled_back=False):
    """Every server takes a write, and every server has all of them and all earlier objects."""
    for server in servers:
        written.append(f"written-{len(written)}")
        check(server.write(written[-1]), f"{step}: {server.name} takes a write")
    for server in servers:
        check_whole(f"{step}: {server.name}", before, server, rolled_back=rolled_back)
        names = {item["metadata"]["name"] for item in server.must("GET", "/api/v1/namespaces/default/configmaps")["items"]}
        check(names >= set(written), f"{step}: {server.name} has the writes of all servers")
    workload.add(servers[0], agent)
    workload.check_undisturbed(step, servers[-1])


def make_leader(executable):
    """A leader that stops hands over to another server, so restarts bring one of the wanted version to the lead."""
    def leads():
        leader = lan.leader(servers)
        if executable_of(leader) != executable:
            restart(leader, executable_of(leader))
        return executable_of(leader) == executable
    lan.until("a server of the wanted version leads", leads, 300)


for step, server, leading in [("one new server, an old leader", c, LAST), ("two new servers, a new leader", b, CURRENT), ("three new servers", a, CURRENT)]:
    before = read_settled(a)
    restart(server, CURRENT)
    make_leader(leading)
    verify(step, before)

for step, executable in [("all are killed and rolled back", LAST), ("all are killed and upgraded", CURRENT)]:
    before = read_settled(a)
    for server in servers:
        server.kill()
    for server in servers:
        use(server, executable)
        server.start(wait=False)
    for server in servers:
        server.wait_ready()
    verify(step, before, rolled_back=executable == LAST)

before = read_settled(a)
servers.append(lan.machine().run("server", *a.joining(), ENCRYPTED, executable=LAST))
verify("a server of the last release joins", before)
done()
