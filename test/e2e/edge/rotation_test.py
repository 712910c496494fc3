#!/usr/bin/env python3
"""`skerry certificate`: authorities are replaced twice; one node runs meanwhile, one sleeps through it all."""
from identities import *

lan = Lan()
server = lan.machine().run("server")
awake, asleep = lan.agent(server), lan.agent(server)
for node in (awake, asleep):
    serves(lan, server, node, node.name + " has joined")
asleep.stop()
tls, first_token = server.data + "/server/tls/", server.join_token()
first = shutil.copytree(tls, server.dir + "/first") + "/"
first_admin = (first + "client-admin.crt", first + "client-admin.key")


def rotate(machine, *words):
    ended = machine.skerry("certificate", *words)
    check(ended.returncode == 0, "certificate %s %s" % (" ".join(words), ended.stderr))


def believed_by(authority_file):
    context = ssl.create_default_context(cafile=authority_file)
    with context.wrap_socket(socket.create_connection((server.host, 6443)), server_hostname=server.host):
        return True


def published():
    return server.must("GET", MAPS + "/kube-root-ca.crt")["data"]["ca.crt"].count("BEGIN")


check("nothing to finish" in server.skerry("certificate", "rotate-ca", "--finish").stderr, "there is nothing to finish yet")
check("Run this on a server" in awake.skerry("certificate", "rotate-ca").stderr, "an agent has no authorities to rotate")
rotate(server, "rotate-ca")
check("already pending" in server.skerry("certificate", "rotate-ca").stderr, "a second rotation has to wait for the first")
restart(server)
check(server.join_token() != first_token and "still trusted" in server.skerry("certificate", "check").stdout, "the server has new authorities")
check(server.call("GET", NODES, cert=first_admin)[0] == 200, "the administrator's certificate of before still counts")
check(believed_by(first + "server-ca.crt") and believed_by(tls + "server-ca.crt"), "the server is believed by either authority")
lan.until("pods are told both", lambda: published() == 2)
lan.until("the node that runs has followed", lambda: kept(awake)["serverCA"].count("BEGIN") == 2)

for words in (["rotate-ca"], ["rotate-ca", "--finish"]):
    rotate(server, *words)
    shutil.copy(tls + "pending.json", server.dir + "/" + words[-1])
    restart(server)
USED = ("certificate", "rotate-ca", "--path", server.dir + "/rotate-ca")
check("begins a rotation" in server.skerry(*USED, "--finish").stderr, "the file that began a rotation does not finish it")
check("nothing was changed" in server.skerry(*USED).stdout and not os.path.exists(tls + "pending.json"), "nor does it undo the finish")
check(server.call("GET", NODES, cert=first_admin)[0] == 401, "once it is finished, certificates of earlier authorities count no longer")
check(believed_by(first + "server-ca.crt"), "but who knows only the first authority still believes the server")
check(awake.name in server.kubectl("get", "nodes", "--server", server.url), "the kubeconfig is a new one")
lan.until("pods are told the new authority alone", lambda: published() == 1)

restart(asleep, "--server", server.url)
late = lan.machine("late").run("agent", "--server", server.url, "--token", first_token)
serves(lan, server, asleep, "the node that has slept through it all is back")
serves(lan, server, late, "a token that names the first authority still leads here")
serves(lan, server, awake, "the node that ran is there")
with open(tls + "server-ca.crt") as f:
    present = f.read()
lan.until("all believe the new authority alone", lambda: all(kept(n)["serverCA"] == present for n in (awake, asleep, late)))

keys = open(tls + "client-admin.key").read(), kept(asleep)["clientKey"]
for machine, flags in ((server, []), (asleep, ["--server", server.url])):
    rotate(machine, "rotate")
    restart(machine, *flags)
lan.until("`rotate` gives a server and an agent new keys", lambda: open(tls + "client-admin.key").read() != keys[0] and kept(asleep)["clientKey"] != keys[1])
check(open(tls + "server-ca.crt").read() == present, "and leaves the authorities")
done()
