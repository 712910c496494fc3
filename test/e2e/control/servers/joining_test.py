#!/usr/bin/env python3
"""How servers join and leave: tokens, settings, `skerry member`, a lost disk, another address, a reset."""
from pathlib import Path

from servers import *
from lib.faults import unreadable

JOIN = "/v1-skerry/join-server"
os.environ["OPENSSL_CONF"] = "/dev/null"  # what servers take must not depend on this machine's settings
lan = Lan()
a, b, c = lan.machine("a"), lan.machine("b"), lan.machine("c")


def refused(machine, why, *flags):
    """It ends by itself, with an error that says `why`."""
    open(machine.log, "w").close()
    machine.run("server", *flags, wait=False)
    check(machine.process.wait(120) != 0 and why in machine.tail(2000), "%s is refused: %s" % (machine, why))


def is_told(machine, why):
    """It comes back, and finds out that it is no member."""
    open(machine.log, "w").close()
    machine.run("server", wait=False)
    lan.until("%s stops serving: %s" % (machine, why), lambda: "stops serving: " + why in machine.tail(20000))
    machine.kill()


def has(machine, name):
    return poll(lambda: machine.ask("GET", MAPS + "/" + name)[0] == 200)


def row(asked, name):
    return next((words for words in asked.members() if words[0] == name), [])


def takes_group(machine, port, group):
    """Whether it answers a hello of TLS 1.3 that offers only this group for the key exchange with anything but an alert."""
    def sized(data, digits=2):
        return len(data).to_bytes(digits, "big") + data
    offers = {43: sized(b"\3\4", 1), 13: sized(b"\4\3\10\4"), 10: sized(group.to_bytes(2, "big")), 51: sized(b"")}
    hello = b"\3\3" + bytes(33) + sized(b"\x13\1") + b"\1\0" + sized(b"".join(kind.to_bytes(2, "big") + sized(data) for kind, data in offers.items()))
    with socket.create_connection((machine.host, port), timeout=60) as raw:
        raw.sendall(b"\x16\3\1" + sized(b"\1" + sized(hello, 3)))
        return raw.recv(1) == b"\x16"


def give_up_data(machine):
    shutil.rmtree(machine.data + "/server")


print("a single server becomes the first member")
a.run("server", "--token", "what-nodes-have", "--secrets-encryption")
a.must("POST", "/api/v1/namespaces/default/secrets", {"metadata": {"name": "early"}, "stringData": {"a": "b"}})
refused(b, "it is a single server", "--server", a.url, "--token", a.join_token())
a.stop()
refused(a, "must differ from the tokens that nodes have", "--cluster-init", "--token", "what-nodes-have", "--agent-token", "another")
a.run("server", "--cluster-init", "--token", "what-nodes-have")
check(row(a, "a")[1] == "leader", "it leads")

print("only the servers' token gets the keys")
secret = a.token().split(":")[-1]
limited = a.skerry("token", "create").stdout.strip()
code, _, node = a.join("some-node")
check(code == 200, "the nodes' token still makes nodes")
for who, how in (("the nodes' token", {"token": a.join_token()}), ("the same, called a server's", {"token": a.join_token().replace("::node:", "::server:")}),
                 ("a token that ends", {"token": limited}), ("a node's certificate", {"cert": node}), ("nobody", {})):
    answers = [a.call("POST", JOIN, {"token": shown}, **how) for shown in ("what-nodes-have", limited.split(":")[-1], "")] + [a.call("GET", JOIN, **how)]
    check(all(code in (401, 403) for code, _ in answers), who + " does not")
    check(a.call("GET", "/v1-skerry/members", **how)[0] in (401, 403), "nor does it see the members")
check(a.admin("POST", JOIN, {})[0] == 403, "nor an administrator who has not got it")
check("PRIVATE KEY" in str(a.call("POST", JOIN, {"token": secret}, token=a.token())[1]), "it does")
tls = a.data + "/server/tls/"
for who, cert in (("a node", node), ("the administrator", (tls + "client-admin.crt", tls + "client-admin.key")), ("one without a certificate", None)):
    try:
        a.connect(cert, port=6444).recv(1)
        said = "nothing"
    except OSError as error:
        said = str(error)
    check("alert" in said or "reset" in said, "%s is no peer: %s" % (who, said))
X25519, FFDHE8192 = 29, 260
for port in (6443, 6444):
    check(takes_group(a, port, X25519) and not takes_group(a, port, FFDHE8192), "a stranger's hello at %d cannot choose what takes long to work out" % port)
with open(a.dir + "/chatty.log", "w") as f:
    f.write("it was given %s today\n" % secret)
a.skerry("support-bundle", "--config", "/dev/null", "--log", a.dir + "/chatty.log", a.dir + "/bundle.tar.gz")
told = sh("tar", "xzOf", a.dir + "/bundle.tar.gz", errors="replace").stdout
check("it was given" in told and secret not in told, "a support bundle does not have the servers' token")
refused(b, "lets nodes join", "--server", a.url, "--token", a.join_token())
refused(b, "not the one the token names", "--server", a.url, "--token", "K10" + "0" * 64 + "::server:" + secret)
refused(b, 'cluster-cidr is "10.42.0.0/16" in the cluster', *a.joining(), "--cluster-cidr", "10.50.0.0/16")
check(not os.path.exists(b.data + "/server/tls") and len(a.members()) == 1, "nothing is left of these attempts")

print("a server that has a cluster keeps it")
c.run("server")
c.write("mine")
c.stop()
refused(c, "has a cluster of its own", *a.joining())
c.run("server")
check(has(c, "mine"), "with its objects")
c.stop()
give_up_data(c)

print("joining")
lan.nft("add rule bridge cuts pass ip daddr %s tcp dport 6444 drop" % b.host)
b.run("server", *a.joining(), wait=False)
lan.until("a server that the leader cannot reach is a learner", lambda: row(a, "b")[1:2] == ["learner"] and "waiting for the cluster's objects" in b.tail())
check(a.write("meanwhile"), "and holds nobody up")
b.kill()
lan.nft("flush chain bridge cuts pass; add rule bridge cuts pass ether type != arp iifname . oifname @ways drop")
b.run("server")
check(poll(lambda: a.skerry("member", "promote", "b").returncode == 0), "killed half-way, it goes on without flags, and votes")
check(b.must("GET", "/api/v1/namespaces/default/secrets/early")["data"] == {"a": "Yg=="}, "it reads what was encrypted before")
check("no safer than one" in a.skerry("member", "list").stderr, "two servers are warned of")
check("one of several servers" in a.skerry("secrets-encrypt", "rotate-keys").stderr, "keys are not changed on one of them")
c.run("server", *b.joining())
lan.wait_voters(c, 3)
check(poll(lambda: c.skerry("member", "list").stderr == ""), "a third joins through the second, and all is well")
check(c.join_token() == a.join_token(), "all have the same token for nodes")
check("skerry_members_voting 3" in c.must("GET", "/metrics"), "metrics count them")

print("a disk dies")
before = row(a, "c")[-1]
c.kill()
give_up_data(c)
lan.until("its server is missed", lambda: "silent" in row(a, "c"))
ended = a.skerry("member", "remove", "b")
check(ended.returncode != 0 and "majority" in ended.stderr, "nobody is removed whom the majority needs: " + ended.stderr.strip())
c.start()
lan.wait_voters(a, 3)
check(row(a, "c")[-1] != before and has(c, "meanwhile"), "it comes back under its name, as another member")

print("a reset that is not needed")
c.stop()
for number in range(8):
    big = {"metadata": {"name": "big-%d" % number}, "data": {"text": secrets.token_urlsafe(200_000)}}
    lan.until("it misses a large write", lambda: a.ask("POST", MAPS, big)[0] in (201, 409))
with unreadable(Path(c.data, "server/state.db-last")):
    refused(c, "state.db-last", "--cluster-reset")
sh("tc", "-n", lan.switch, "qdisc", "add", "dev", c.plug, "root", "tbf", "rate", "2mbit", "burst", "4k", "latency", "300ms")
c.run("server", "--cluster-reset")
sh("tc", "-n", lan.switch, "qdisc", "del", "dev", c.plug, "root")
check("cluster-reset is ignored" in c.tail(10000) and len(c.members()) == 3 and a.write("still"), "is not made, although catching up takes long")

print("another address")
c.stop()
sh("ip", "-n", c.net_name, "-batch", "-", input="addr flush dev eth0\naddr add 10.98.7.99/24 dev eth0\nroute replace default via 10.98.7.1\n")
c.host = "10.98.7.99"
c.run("server")
lan.until("the others learn it", lambda: "10.98.7.99:6444" in row(a, "c"))
check(c.write("moved"), "and it writes")

print("removing")
c.stop()
lan.until("a member is removed while it is away", lambda: a.skerry("member", "remove", "c").returncode == 0 or not row(a, "c"))
is_told(c, "it was removed")
refused(c, "To join again", *a.joining())
check("it was removed" in c.skerry("member", "list").stderr and len(a.members()) == 2, "it stays out, and says so")

print("a lone survivor")
check(a.write("last"), "the last write")
revision = int(a.must("GET", MAPS)["metadata"]["resourceVersion"])
b.kill()
a.kill()
a.run("server", "--cluster-reset")
check(has(a, "last") and a.write("after") and len(a.members()) == 1, "it goes on alone")
check(int(a.must("GET", MAPS + "/after")["metadata"]["resourceVersion"]) > revision + 1_000_000, "far ahead in its revisions")
is_told(b, "a continued without it")
give_up_data(b)
b.run("server", *a.joining())
lan.wait_voters(a, 2)
check(b.write("joined-anew"), "who was left behind joins anew")
b.kill()
a.kill()
a.start(wait=False)
check(len(poll(a.members)) == 2, "the flag that stays in its service resets nothing, and the list needs no majority")
b.start()
check(a.write("again") and has(b, "again"), "both go on")

print("the leader removes itself")
leader = lan.leader([a, b])
other = b if leader is a else a
poll(lambda: leader.skerry("member", "remove", leader.name).returncode == 0 or not leader.alive())
check(leader.process.wait(120) != 0 and "it was removed" in leader.tail(), "and ends")
check(other.write("alone") and len(other.members()) == 1, "the other goes on")
done()
