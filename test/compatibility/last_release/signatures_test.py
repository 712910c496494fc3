#!/usr/bin/env python3
"""Signed images beside the last release ($LAST): its server, its peer, its image store, and a rollback."""
import os

from compatibility.machines import CURRENT, restart
from e2e.edge.registries import Registry, run_pod, state_of, tar_of
from lib import Lan, done
from lib.cosign import POLICIES, Key, policy

LAST = os.environ["LAST"]
lan = Lan()
key, registry = Key(), Registry(5000)
PLAIN = ("--insecure-registry", registry.host)
server = lan.machine("server").run("server", executable=LAST)
old, new = lan.agent(server, *PLAIN, name="old", executable=LAST), lan.agent(server, *PLAIN, name="new")
signed, unsigned = (registry.push(name + ":1", tar_of({"name": name.encode()})) for name in ("signed", "unsigned"))
key.sign(3, signed.by_digest)
lan.until("the nodes are ready", lambda: server.is_ready(old) and server.is_ready(new))


def expect(what, node, image, state="running"):
    pod = run_pod(server, node, image.by_digest)
    lan.until(what, lambda: state_of(server, pod).startswith(state))


expect("a new node runs pods of an old server", new, unsigned)
restart(server, CURRENT)
server.must("POST", POLICIES, policy("shop", [registry.host], key))
expect("an old node ignores the policy", old, unsigned)
expect("and stores an image without its signature", old, signed)
expect("a new node verifies what it gets from an old peer", new, signed)
registry.process.kill()
restart(old, CURRENT)
expect("an upgraded node verifies its stored image with a peer's signature", old, signed)
restart(server, LAST)
expect("the policy stays in force after the server's rollback", old, unsigned, "SignatureValidationFailed")
server.kubectl("-n", "kube-system", "annotate", "--overwrite", "service", "skerry-image-signatures", "skerry.io/signature-policies={}")
expect("until it is cleared", old, unsigned)
old.stop()
restart(new, LAST)
expect("a node that is rolled back uses the stored image", new, signed)
done()
