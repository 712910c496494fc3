#!/usr/bin/env python3
"""One hub, SITES (10,000) simulated sites with 50 applications each, and a real one. Prints "name value unit".

Every site has its own TLS connection and, by one application, its own tree. That has a HelmChart with a remote chart of 200 kB
and values of the site. To save time they share what they fetch of the
first commit; of the commit that is timed each fetches all that it lacks.
"""
import os, resource, select, sys, threading
from concurrent.futures import ThreadPoolExecutor
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../e2e/delivery/fleet")
from fleet import *
from simulated import *
from remote_charts import TEMPLATE, Charts

COUNT, GROUPS, HEARTBEAT = int(os.environ.get("SITES", 10000)), 5, 50
resource.setrlimit(resource.RLIMIT_NOFILE, 2 * resource.getrlimit(resource.RLIMIT_NOFILE)[1:])
NAMES = ["app-%d" % i for i in range(50)]


def fleet_file(price):
    return {"fleet.yaml": json.dumps({"values": {"price": "low"}, "groups": [{"sites": "group=0", "values": {"price": price}}],
                                      "applications": [{"name": name, "path": name} for name in NAMES]})}


def worked():
    processor = ctypes.c_int()
    libc.clock_getcpuclockid(hub.process.pid, ctypes.byref(processor))
    return time.clock_gettime(processor.value)


def megabytes(field):
    return next(int(line.split()[1]) for line in open("/proc/%d/status" % hub.process.pid) if line.startswith(field)) / 1024


def tell(name, value, unit):
    print("fleet_%s %.2f %s" % (name, value, unit), flush=True)


def connect_all(**how):
    def connect(site):
        site.connect(**how)
        beats.append((time.monotonic() + HEARTBEAT, site))
        by_descriptor[site.socket.fileno()] = site
        readable.register(site.socket, select.EPOLLIN)
    with ThreadPoolExecutor(8) as pool:
        connecting = [pool.submit(connect, site) for site in sites]
        serve_until(connecting[-1].done)
    for one in connecting:
        one.result()


def serve_until(holds):
    give_up = time.monotonic() + 600
    while not holds():
        assert time.monotonic() < give_up, hub.explain()
        look = time.monotonic() + 0.25
        while (now := time.monotonic()) < look:
            for descriptor, _ in readable.poll(0.05):
                by_descriptor[descriptor].read()
            while beats and beats[0][0] < now:
                beats[0][1].socket.sendall(frame(b"b"))
                beats.append((now + HEARTBEAT, beats.popleft()[1]))


def all_run_it():
    if any(site.said.get("revision") != hub.revision for site in sites[::GROUPS]):
        return False
    status = hub.status()
    return status["revision"] == hub.revision and status["sites"]["updated"] == status["sites"]["healthy"] == COUNT + 1


hub = Hub(fleet_file("low") | {name + "/a.yaml": config_map(name, secrets.token_hex(500)) for name in NAMES}
          | {"app-0/b.yaml": config_map("own", "${site.name}: ${values.price}")})
charts = Charts()
charts.publish("1.0.0", TEMPLATE + "{{/* %s */}}" % secrets.token_hex(100000))
hub.push({"app-0/chart.yaml": charts.helm_chart("till", "1.x", "${site.name}")})
hub.reaches("Complete")
real = Site(hub, "real", hub.token("real"), heartbeat=None)
hub.sees("real", "Healthy")
tell("site_first_kb", real.traffic() / 1000, "kB")
facts, counted = hub.status("real")["facts"], []
rules = open(hub.dir + "/data/server/hub/rules/" + facts["rules"], "rb").read()
for delay in (2, 2 + HEARTBEAT):
    threading.Timer(delay, lambda: counted.append(real.traffic())).start()

context, tokens = trust(hub), [hub.token("site-*", "--uses", "0", group=group) for group in range(GROUPS)]
sites, shared = [Simulated(context, "site-%d" % i, tokens[i % GROUPS]) for i in range(COUNT)], {}
for site in sites:
    site.files, site.said = shared, {"nodes": [{"name": site.name, "ready": True}], "pods": {"total": 50, "ready": 50}}
readable, by_descriptor, beats, thousands = select.epoll(), {}, collections.deque(), COUNT / 1000
sites[0].connect().follow(hub.revision).socket.close()
empty, begin = megabytes("VmRSS"), time.monotonic()
connect_all(facts=frame(b"u", gzip.compress(rules)) + frame(b"m", gzip.compress(facts["room"].encode())))
serve_until(all_run_it)
tell("register_s", time.monotonic() - begin, "s")

for site in sites:
    site.files = collections.ChainMap({}, shared)
begin, before = time.monotonic(), worked()
hub.push(fleet_file("high"))
serve_until(all_run_it)
assert all((site.said["revision"] == hub.revision) == (i % GROUPS == 0) for i, site in enumerate(sites))
tell("commit_s", time.monotonic() - begin, "s")
tell("commit_processor_per_1000_s", (worked() - before) / thousands, "s")
tell("hub_per_1000_mb", (megabytes("VmRSS") - empty) / thousands, "MB")

serve_until(lambda: len(counted) == 2)
tell("site_idle_kb_per_hour", (counted[1] - counted[0]) * 3.6 / HEARTBEAT, "kB")
begin, before = time.monotonic(), worked()
beats = collections.deque((begin + HEARTBEAT * i / COUNT, site) for i, site in enumerate(sites))  # evenly, as in a grown fleet
serve_until(lambda: time.monotonic() > begin + 6)
tell("idle_processor_per_1000_percent", 100 * (worked() - before) / (time.monotonic() - begin) / thousands, "%")

hub.push(fleet_file("higher"))
serve_until(lambda: any(site.order["revision"] == hub.revision for site in sites))
peak, begin = megabytes("VmHWM"), time.monotonic()
hub.kill()
beats.clear()
for site in sites:
    site.socket.close()
    site.files.maps[0].clear()
hub.start()
assert poll(lambda: open(hub.log).read().count("listening for sites") == 2)
connect_all(facts=b"")
serve_until(all_run_it)
tell("killed_s", time.monotonic() - begin, "s")
tell("hub_peak_mb", max(peak, megabytes("VmHWM")), "MB")
