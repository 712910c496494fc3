#!/usr/bin/env python3
"""The logs of pods that start without a server are sent, unless they are excluded."""
import json
from pathlib import Path

from lib import Lan, check, done
from lib.telemetry import FAST, OTLP_URL, Collector, pod

lan = Lan()
collector = Collector()
server = lan.machine()
server.run("server")
agent = lan.agent(server, "--telemetry-otlp-url", OTLP_URL, *FAST)
lan.until("the agent is ready", lambda: server.is_ready(agent))
server.kill()


def run_static(name, **more):
    manifest = {"apiVersion": "v1", "kind": "Pod"} | pod(name, "echo " + name, **more)
    next(Path(agent.dir).glob("**/agent/pod-manifests")).joinpath(name + ".yaml").write_text(json.dumps(manifest))
    lan.until(f"the pod {name} has logged", lambda: any(name in log.read_text() for log in Path(agent.dir, "log/pods").glob(f"default_{name}-*/c/0.log")))


run_static("private", annotations={"fluentbit.io/exclude": "true"})
run_static("public")
lan.until("its line arrives", lambda: collector.lines_of("public-" + agent.name) == [b"public"])
check(not collector.lines_of("private-" + agent.name), "and that of the excluded pod does not")
done()
