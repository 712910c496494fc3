#!/usr/bin/env python3
"""Two servers on somebody else's etcd: joining by the token, taking over, keys of Secrets, an etcd that is away, snapshots."""
from pathlib import Path

from etcds import *
from lib.faults import unreadable

lan = Lan()
etcd = Etcd(tls=True)
etcd.put(b"/registry/pods/default/theirs", b"k8s\0")
flags = ["--datastore-endpoint", "https://%s:1,%s" % (IP, etcd.url), *etcd.flags]  # nobody listens at the first
a, b = lan.machine(), lan.machine()
a.run("server", *flags, "--secrets-encryption")
secret = base64.b64encode(b"only for the servers").decode()
a.must("POST", SECRETS, {"metadata": {"name": "s"}, "data": {"k": secret}})

check("set --token" in refusal(b, *flags, "--token", a.join_token()), "the nodes' token lets no server join")
token = a.skerry("token", "server").stdout.strip()
check("cluster-cidr" in refusal(b, *flags, "--token", token, "--cluster-cidr", "10.50.0.0/16"), "nor do other networks")
b.run("server", *flags, "--token", token)
check(b.must("GET", SECRETS + "/s")["data"]["k"] == secret, "a second server joins by the servers' token alone, and reads Secrets")
lying = etcd.everything()
check(not any(word in value for value in lying.values() for word in (secret.encode(), b"PRIVATE KEY", token.split(":")[-1].encode())),
      "etcd has no Secret, key or token in the clear")
check([key for key in lying if not key.startswith(b"/skerry/")] == [b"/registry/pods/default/theirs"], "all is below the prefix")
fresh = True
for i in range(20):
    made = (a, b)[i % 2].must("POST", MAPS, {"metadata": {"name": "m%d" % i}})
    fresh &= (b, a)[i % 2].ask("GET", MAPS + "/m%d" % i)[1] == made
check(fresh, "what one has acknowledged the other reads at once")
check("datastore status" in b.skerry("member", "list").stderr, "`skerry member` tells where servers on an etcd are listed")
status = b.skerry("datastore", "status").stdout
check(a.name in status and b.name in status and "not compacted" in status, "datastore status names both, and leaves others' history alone")

check("Stop the others" in a.skerry("secrets-encrypt", "rotate-keys").stderr, "keys do not change under another server")
a.stop()
check(works(b, "after-a"), "the controllers move to the other server")
before = etcd.everything()[b"/skerry/data/registry/secrets/default/s"]
lan.until("alone it changes the keys", lambda: b.skerry("secrets-encrypt", "rotate-keys").returncode == 0)
lan.until("and encrypts anew", lambda: etcd.everything()[b"/skerry/data/registry/secrets/default/s"] != before)
check("Start this server" in a.skerry("snapshot", "save", "early").stderr and "early" not in a.skerry("snapshot", "list").stdout,
      "a stopped server takes no snapshot that its keys cannot decrypt")
with unreadable(Path(a.data, "server/server-token")):
    check("server-token" in refusal(a), "a server that cannot compare its keys with etcd's does not start with older ones")
with open(a.data + "/server/version", "w") as f:
    f.write("another build\n")
a.run("server")
check("upgrade-" in a.skerry("snapshot", "list").stdout, "before an upgrade a snapshot is taken of etcd")
check(a.must("GET", SECRETS + "/s")["data"]["k"] == secret, "the first comes back without any flag, and takes the new keys")

etcd.kill()
check(a.ask("GET", MAPS + "/m1?resourceVersion=0", timeout=120)[0] == 200, "without etcd what is known is served")
etcd.start()
check(a.write("kept") and b.write("kept-too"), "both go on when it is back")

saved = a.skerry("snapshot", "save", "by-hand")
check(saved.returncode == 0, "a snapshot is taken of etcd " + saved.stderr)
a.write("later")
last = revision(a.must("GET", MAPS + "/later"))
a.stop()
check("servers are running on this etcd: " + b.name in a.skerry("snapshot", "restore", "by-hand").stderr, "it is not restored under another server")
b.stop()
lan.until("but once that has stopped", lambda: a.skerry("snapshot", "restore", "by-hand").returncode == 0)
b.start()
check(b.ask("GET", MAPS + "/kept")[0] == 200 and b.ask("GET", MAPS + "/later")[0] == 404, "all servers have the older state")
check(revision(b.must("POST", MAPS, {"metadata": {"name": "after"}})) > last, "and revisions have not gone back")
check(etcd.everything()[b"/registry/pods/default/theirs"] == b"k8s\0", "the other's key is as it was")

check(works(b, "at-last"), "the server leads")
etcd.kill()
b.stop()
with open(b.log) as log:
    check("AuthorizationPolicies" not in log.read(), "without the mesh, a stop without etcd does not warn about policies")
if failures:
    print(lan.explain())
done()
