#!/usr/bin/env python3
"""chaos_test.py [SECONDS [SEED [SERVERS]]]: servers are killed, stopped, paused and cut off as a seed says, while clients record a history.

The seed gives the same mishaps each time, but not the same moments: real processes cannot be replayed.
"""
from recorder import *

SECONDS, SEED, COUNT = [*map(int, sys.argv[1:]), *(8, 1, 3)[len(sys.argv) - 1:]]
print("%d servers for %d seconds, seed %d" % (COUNT, SECONDS, SEED))
dice, lan = random.Random(SEED), Lan()
servers = lan.servers(COUNT)
recorder = Recorder(servers, SEED)
ended = set()  # by this script


def end(how, *victims):
    for victim in set(victims) - ended:
        how(victim)
        ended.add(victim)


def others(victim):
    return [s for s in servers if s is not victim]


MISHAPS = {
    "is killed": lambda victim, other: end(Machine.kill, victim),
    "is cut off": lambda victim, other: lan.cut(victim),
    "pauses": lambda victim, other: victim in ended or victim.pause(),
    "is heard by nobody": lambda victim, other: lan.cut(victim, one_way=True),
    "hears nobody": lambda victim, other: lan.cut(others(victim), victim, one_way=True),
    "loses one link": lambda victim, other: lan.cut(victim, other),
    "is split off with another": lambda victim, other: lan.cut([victim, other]),
    "is stopped": lambda victim, other: end(Machine.stop, victim),
    "is killed with all others": lambda victim, other: end(Machine.kill, *servers),
}


def mend():
    lan.heal()
    for server in servers:
        if server in ended:
            server.start(wait=False)
        elif not server.alive():
            check(False, "%s has ended by itself\n%s" % (server, server.tail(3000)))
            done()
        elif server.paused:
            server.resume()
    ended.clear()


began, due = time.monotonic(), ["is killed with all others", "is cut off", "is killed"]
while time.monotonic() < began + SECONDS:
    leader = next((s for s in servers if s.leads()), servers[0])
    for _ in range(dice.choice((1, 1, 2, 3))):
        due = due or dice.sample(sorted(MISHAPS), len(MISHAPS))  # each has its turn
        what, victim = due.pop(), dice.choice([leader] * COUNT + servers)
        print("%6.1f %s%s %s" % (time.monotonic() - began, victim, " (led)" if victim is leader else "", what), flush=True)
        MISHAPS[what](victim, dice.choice(others(victim)))
        time.sleep(dice.uniform(0, 2 if SECONDS < 60 else 5))
    mend()
    if dice.random() < 0.7:
        recorder.goes_on(*servers)
recorder.goes_on(*servers)
recorder.judge()
done()
