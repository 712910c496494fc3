#!/usr/bin/env python3
"""A real site follows its hub over a link that loses everything, or ends in the middle, and while either is killed."""
import random, select, threading
from fleet import *


class Relay:
    """Counts what the hub sends, and passes nothing on beyond `allowed`."""
    passed, allowed = 0, 1 << 60

    def __init__(self, port):
        threading.Thread(target=self.accept, args=[socket.create_server((IP, port))], daemon=True).start()

    def accept(self, listener):
        while True:
            threading.Thread(target=self.carry, args=listener.accept()[:1], daemon=True).start()

    def carry(self, near):
        try:
            with near, socket.create_connection((IP, 7443)) as far:
                while data := (source := select.select([near, far], [], [])[0][0]).recv(4096):
                    if source is near:
                        far.sendall(data)
                    elif self.passed < self.allowed:
                        self.passed += len(data)
                        near.sendall(data)
        except OSError:
            pass


def applications(*names):
    return {"fleet.yaml": json.dumps({"applications": [{"name": name, "path": name} for name in names], "rollout": {"absentTimeout": "0s"}})}


def kept_bytes():
    return sum(map(int, sh("find", ship.dir + "/data/server/site", "-type", "f", "-printf", "%s ", check=False).stdout.split()))


def menu(text):
    return {"menu/a.yaml": config_map("menu", text)}


hub = Hub(applications("menu") | menu("soup at ${site.name}"))
relay = Relay(7444)
ship = Site(hub, "ship", hub.token("ship"), "--site-location", "60.4,5.3", "--site-time-zone", "Europe/Oslo", port=7444)
hub.sees("ship", "Healthy")
check(ship.text("menu") == "soup at ship", "it runs what was rendered for it")
spec = hub.must("GET", SITES + "ship")["spec"]
check(spec["location"] == {"latitude": 60.4, "longitude": 5.3} and spec["timeZone"] == "Europe/Oslo", "the hub knows where it is")

ship.drop_packets()
hub.sees("ship", "Offline")
for dish in ("stew", "fish"):
    hub.push(menu(dish))
    hub.reaches("Complete")
ship.kill()
ship.start()
ship.must("DELETE", "/api/v1/namespaces/default/configmaps/menu")
hub.until("cut off and restarted, it repairs drift by what it has", lambda: ship.text("menu") == "soup at ship")
hub.kill()
hub.git.down = True
hub.start()
ship.drop_packets(False)
hub.until("it catches up, from a hub that was killed and has lost its git server", lambda: ship.text("menu") == "fish")
hub.git.down = False

chart = base64.b64encode(random.Random(1).randbytes(450000)).decode()
begin = relay.passed
relay.allowed = begin + 300000
hub.push(applications("menu", "chart", "log") | {"chart/a.yaml": config_map("chart", chart), "log/a.yaml": config_map("log", "calm")})
hub.until("a transfer stalls half way", lambda: relay.passed >= relay.allowed and kept_bytes() > 270000)
check(ship.text("log") is None, "nothing of half a tree is applied")
ship.kill()
hub.kill()
relay.allowed = 1 << 60
hub.start()
ship.start()
hub.until("it is completed after both ends were killed", lambda: ship.text("log") and ship.text("chart") == chart)
check(relay.passed - begin < 590000, "compressed, and from where it was: %d bytes" % (relay.passed - begin))
begin = relay.passed
hub.push(menu("cake"))
hub.until("a small change arrives", lambda: ship.text("menu") == "cake")
check(relay.passed - begin < 10000, "and only that has travelled: %d bytes" % (relay.passed - begin))
begin, chart = relay.passed, chart[:99999] + "a reef" + chart[99999:]
hub.push({"chart/a.yaml": config_map("chart", chart)})
hub.until("so does one in a large file", lambda: ship.text("chart") == chart)
check(relay.passed - begin < 70000, "of which a piece has travelled: %d bytes" % (relay.passed - begin))

hub.push(applications("menu"))
hub.sees("ship", "Held", "would remove 2 of 3")
check(ship.text("log") == "calm", "most of its applications do not vanish at once")
hub.do("confirm", "ship")
hub.until("until that is confirmed", lambda: ship.text("log") is None)
hub.until("their Sources go too", lambda: len(ship.must("GET", "/apis/skerry.io/v1/sources")["items"]) == 1)
hub.push(applications("menu", "chart", "log"))
hub.until("they return", lambda: ship.text("log") == "calm")
hub.reaches("Complete")
hub.push(applications("menu"))
hub.sees("ship", "Held", "would remove 2 of 3")
check(ship.text("log") == "calm", "the same removal needs another confirmation")
hub.do("confirm", "ship")
hub.until("which it gets", lambda: ship.text("log") is None)

snapshot = [*hub.own, "--config", "/dev/null", "--snapshot-dir", hub.dir + "/snapshots"]
sh(SKERRY, "snapshot", "save", "saved", *snapshot)
hub.push(menu("tea"))
hub.reaches("Complete")
hub.until("it moves on after a snapshot", lambda: ship.text("menu") == "tea")
hub.stop()
shutil.rmtree(hub.dir + "/data")
sh(SKERRY, "snapshot", "restore", "saved", *snapshot)
hub.start()
hub.push(menu("pie"))
hub.until("it follows a hub that was made anew of that", lambda: ship.text("menu") == "pie")
ship.drop_packets()
hub.until("a site notices a silent link", lambda: "i/o timeout" in ship.do("status") or "has ended" in ship.do("status"))
for one in (ship, hub):
    one.stop()
    check(one.process.returncode == 0, one.name + " stops cleanly")
done()
