#!/usr/bin/env python3
"""The disk of one of two servers is cloned. Their witness would vote for either machine."""
import re
import shlex

from e2e.control.servers.two_boxes import Process, Shop
from lib import check, done, sh

shop = Shop(Process)
lan = shop.lan
original, other = shop.whole()
original.stop()
clone = lan.machine(original.name)
sh("cp", "-a", original.data + "/.", clone.data)
clone.set_up("server")
original.start()
shop.whole()


def is_stopped(machine, what):
    machine.start(wait=False)
    lan.until(what, lambda: not machine.alive() and "another machine is running as node" in machine.tail(600))
    sh(*shlex.split(re.findall(r"`(rm [^`]*)`", machine.tail(600))[-1]))


is_stopped(clone, "the clone stops while both servers run")
shop.kill_in_sync(other)
lan.heal()
shop.writes(original, "the other server dies")
is_stopped(clone, "the clone stops without a server that would tell it to")
check("continuing alone" not in clone.tail(100000), "it has never counted on the witness")
shop.writes(original, "the original still accepts writes")
check(shop.has_all(original), "and has all earlier ones")
lan.until("an event names the clone", lambda: f"A second machine, at {clone.host}" in original.kubectl("get", "events", "-A"))

original.stop()
moved = lan.machine(original.name)
sh("cp", "-a", original.data + "/.", moved.data)
moved.run("server")
shop.writes(moved, "a copy that runs alone takes over")
check(all(shop.try_write(moved)[0] == 201 for _ in range(200)), "it accepts more writes")
lan.until("and records its address", lambda: moved.host in str(moved.members()))
is_stopped(original, "now the original is the one that stops")
moved.kill()
original.start(wait=False)
lan.until("after a power cut, the original boots first", original.leads)
moved.start(wait=False)
lan.until("it gives way to the machine with the longer log", lambda: not original.alive())
other.start()
lan.until("the other server returns, and gets all writes", lambda: shop.has_all(other))
done()
