#!/usr/bin/env python3
"""One command on a blank host replaces a failed agent that has no node backup (docs/edge/node-replacement.md)."""
import base64
import json

from lib import Lan, check, done
from lib.replacing import NODES, PODS, refused, retires, run_in, start_pod

lan = Lan()
server = lan.machine("server").run("server", "--node-monitor-grace-period=4s")
old = lan.agent(server, "--node-label", "role=till", name="till")
start_pod(server, "till", "true", {"role": "till"})
lan.until("a pod runs on the agent", lambda: run_in(old, "till", "echo up"))
uid = server.must("GET", NODES + "/till")["metadata"]["uid"]
token = server.skerry("replace", "token", "till").stdout.strip()
check(token.startswith("K10") and server.skerry("replace", "token", "nobody").returncode != 0, "the server prints a token for a node that exists")
flags = ["--server", server.url, "--token", token, "--replace", "till"]

spare = lan.machine("spare")
refused(spare, "an agent that responds is not replaced", "still responds", "agent", *flags)
lan.nft(f'add rule bridge cuts pass oifname "{old.plug}" tcp dport 10250 drop')
refused(spare, "nor is one that only sends heartbeats", "still sends heartbeats", "agent", *flags)
refused(spare, "a join token is not enough", "skerry replace token", "agent", "--server", server.url, "--token", server.join_token(), "--replace", "till")
refused(spare, "the token lets no other node join", "does not accept this token", "agent", "--server", server.url, "--token", token)

lan.cut(old)
spare.run("agent", *flags)
lan.until("the pod runs on the new host", lambda: run_in(spare, "till", "echo up"))
node = server.must("GET", NODES + "/till")
check(node["metadata"]["uid"] == uid and node["metadata"]["labels"]["role"] == "till", "the Node keeps its UID and labels")
refused(lan.machine("second"), "the token works once", "expired or was used", "agent", *flags)

check(run_in(old, "till", "echo up"), "the old host runs its pod while it reaches nobody")
lan.heal()
retires(old)
spare.stop()
spare.start()
server.must("DELETE", PODS + "/till")
lan.until("the new host keeps the name after a restart with the flag", lambda: server.ask("GET", PODS + "/till")[0] == 404)
start_pod(server, "next", "true", {"role": "till"})
lan.until("and runs new pods", lambda: run_in(spare, "next", "echo up"))

SECRETS = "/api/v1/namespaces/kube-system/secrets/till."
password = open(spare.data + "/agent/node-password").read().strip()


def repeat_request():
    request = {"op": "replace", "name": "till", "password": password, "token": token.rsplit(":", 1)[1]}
    return server.call("POST", "/v1-skerry/swap", request)[0]


def set_expiry(time):
    secret = server.must("GET", SECRETS + "replacement.skerry")
    record = json.loads(base64.b64decode(secret["data"]["replacement"])) | {"expires": time}
    secret["data"]["replacement"] = base64.b64encode(json.dumps(record).encode()).decode()
    server.must("PUT", SECRETS + "replacement.skerry", secret)


check(repeat_request() == 200, "the new host may repeat its request")
set_expiry("2020-01-01T00:00:00Z")
check(repeat_request() == 403, "but not after the token has expired")
set_expiry("2200-01-01T00:00:00Z")
spare.lose_power()
server.must("DELETE", SECRETS + "node-password.skerry")
check(repeat_request() == 403, "nor to regain the name after it was revoked")
done()
