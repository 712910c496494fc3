#!/usr/bin/env python3
"""ImageSignaturePolicies hold on an agent of three servers, through the loss of the leader."""
from e2e.edge.registries import Registry, pod_spec, state_of, tar_of
from lib import Lan, done
from lib.cosign import POLICIES, Key, policy
from lib.replacing import PODS

MARKER = "/api/v1/namespaces/kube-system/services/skerry-image-signatures"
lan = Lan()
key, registry = Key(), Registry(5000)
signed, unsigned = (registry.push(f"shop/{name}:1", tar_of({"name": name.encode()})) for name in ("signed", "unsigned"))
key.sign(3, signed.by_digest)
servers = lan.servers(3)
agent = lan.agent(servers[0], "--insecure-registry", registry.host)
leader = lan.leader()
follower = next(server for server in servers if server is not leader)
lan.until("the agent is ready", lambda: follower.is_ready(agent))


def create(name, image, **spec):
    pod = {"metadata": {"name": name}, "spec": pod_spec(image.name, hostNetwork=True, **spec)}
    lan.until(f"pod {name} is created", lambda: follower.ask("POST", PODS, pod)[0] in (201, 409))


follower.must("POST", POLICIES, policy("shop", [registry.host + "/shop"], key))
leader.kill()
create("unsigned", unsigned)
create("signed", signed)
lan.until("an unsigned image is refused", lambda: state_of(follower, "unsigned").startswith("SignatureValidationFailed"))
lan.until("a signed one runs", lambda: state_of(follower, "signed") == "running")

print("a pod's policy is deleted, and nothing has published it")
create("gated", unsigned, schedulingGates=[{"name": "example.com/wait"}])
follower.must("DELETE", POLICIES)
for deletes_marker in True, False:
    for server in servers:
        server.kill()
    for server in servers:
        server.start(wait=False)
    follower.wait_ready()
    if deletes_marker:
        follower.must("DELETE", MARKER)
follower.patch(PODS + "/gated", {"spec": {"schedulingGates": None}})
lan.until("the next leader lets it start", lambda: state_of(follower, "gated") == "running")
done()
