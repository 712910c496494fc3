#!/usr/bin/env python3
"""The disk of a follower is full, and then that of the leader: the others go on, and it catches up without a restart."""
from recorder import *

lan = Lan()
servers = lan.servers(3, disk_mb=200)
recorder = Recorder(servers)

for role in ("follower", "leader"):
    leader = lan.leader()
    full = leader if role == "leader" else next(s for s in servers if s is not leader)
    rest = [s for s in servers if s is not full]
    print("the disk of a %s is full" % role)
    full.fill_disk()
    names = ["%s-%d" % (role, i) for i in range(24)]  # more than any file has room for
    check(all(rest[i % 2].write(name, x=secrets.token_hex(250_000)) for i, name in enumerate(names)), "12 MB are written through the others")
    lan.until("one of them leads", lambda: lan.leader() in rest)
    recorder.goes_on(*rest)
    check(full.alive(), "the server with the full disk runs")
    lan.until("and says what it lacks", lambda: any(words in full.tail(100_000).lower() for words in ("disk is full", "no space left")))
    full.free_disk()
    lan.until("with room it catches up", lambda: full.ask("GET", MAPS + "/" + names[-1])[0] == 200)
    recorder.goes_on(*servers)
recorder.judge()
done()
