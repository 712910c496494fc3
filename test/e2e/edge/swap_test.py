#!/usr/bin/env python3
"""A box dies and a blank machine takes its place (docs/edge/node-replacement.md): by the code with the uplink cut, by a stick, by a yes at the server."""
import re
from swap_site import *
from lib import check_memory

# On a busy machine the default freeze limit would end the copy of a large volume before the room does.
site = Site("--every", "200ms", "--room", "48Mi", "--freeze-limit", "5m")
lan, server, till, peer, third, until = site.lan, site.server, site.till, site.peer, site.third, site.until
SECRET, MARK = "secret-" + secrets.token_hex(8), "row-" + secrets.token_hex(8)


def log_of(box):
    return open(box.log).read()


def refuses(what, words, *flags):
    spare = site.blank(*flags)
    until(what, lambda: not spare.alive() and words in log_of(spare))
    check(spare.process.returncode != 0 and not os.path.exists(spare.data + "/agent/mirror.db"), "and has got nothing")
    spare.close()


def chunks(keeper):
    return sorted(glob.glob(site.shelf(keeper) + "/chunks/*"))


def write_row(box, row):
    assert site.run_in(box, "db", "echo %s > /data/row" % row) is not None
    until("a change of the volume is copied", lambda: site.has_copied(box, "data") and site.ledger(box)["keepers"] == ["peer", "third"])


def serves(box, row):
    return site.run_in(peer, "client", "timeout 5 wget -qO- http://%s/row" % service["spec"]["clusterIP"]) == row and "db" in site.ready_pods(box)


def node_address():
    return server.must("GET", NODES + "/till")["status"]["addresses"][0]["address"]


print("an estate is left with the neighbours")
server.must("POST", "/api/v1/namespaces/default/secrets", {"metadata": {"name": "db"}, "stringData": {"password": SECRET}})
service = server.must("POST", "/api/v1/namespaces/default/services", {"metadata": {"name": "db"}, "spec": {"selector": {"app": "db"}, "ports": [{"port": 80}]}})
site.pod("db", "exec httpd -f -h /data", ["data"], env=[{"name": "PASSWORD", "valueFrom": {"secretKeyRef": {"name": "db", "key": "password"}}}])
site.pod("client", "exec sleep 1000", node="peer")
server.patch(NODES + "/till", {"metadata": {"labels": {"given": "later"}}})
until("the pods run", lambda: "db" in site.ready_pods(till) and "client" in site.ready_pods(peer))
site.run_in(till, "db", "cd /data; head -c 6000000 /dev/urandom > large; ln -s large link; mkdir -m 750 own; chown 7:8 own; echo %s > mark" % MARK)
write_row(till, "first")
until("the Service answers a neighbour's pod", lambda: serves(till, "first"))
until("at rest nothing is written", lambda: site.at_rest(till, 1))


def content(path):
    """Of a file that may be renamed at any moment."""
    try:
        return open(path, "rb").read()
    except FileNotFoundError:
        return b""


old_head, old_chunks = open(site.shelf(third) + "/head", "rb").read(), {path: open(path, "rb").read() for path in chunks(third)}
write_row(till, "second")
sent = sum(os.path.getsize(path) for path in chunks(third) if path not in old_chunks)
check(0 < sent < 3 << 20, "only what has changed is sent: %d bytes" % sent)
kept = b"".join(content(path) for path in glob.glob(peer.data + "/agent/estate/**", recursive=True) if os.path.isfile(path))
check(len(kept) > 6000000 and not any(text in kept for text in (MARK.encode(), SECRET.encode(), base64.b64encode(SECRET.encode()))), "a keeper can read none of it")
check("claim default/data: last change copied" in till.skerry("swap", "status").stdout and "keeps till" in peer.skerry("swap", "status").stdout, "the boxes tell its age")
until("the server tells who keeps it", lambda: re.search(r"till +kept by peer, third", server.skerry("swap", "status").stdout))
FILES = "cd /data; md5sum large; readlink link; stat -c '%a %u %g' own; echo $PASSWORD; find /own | sort; hostname -i"
files = site.run_in(till, "db", FILES)
check(SECRET in files and "/own/stays" in files and "goes" not in files, "the pod has its Secret and its image")

print("who may not")
peer_identity = json.load(open(peer.data + "/agent/identity.json"))
for name, identity in (("peer", peer_identity), ("till", json.load(open(till.data + "/agent/identity.json")))):
    open("%s/%s.crt" % (server.dir, name), "w").write(identity["clientCertificate"])
    open("%s/%s.key" % (server.dir, name), "w").write(identity["clientKey"])
as_node = lambda name, path: server.call("GET", path, cert=("%s/%s.crt" % (server.dir, name), "%s/%s.key" % (server.dir, name)))[0]
check([as_node("peer", "/api/v1/namespaces/kube-system/secrets/" + name) for name in ("peer.estate.skerry", "till.estate.skerry", "peer.swap.skerry")] == [200, 403, 403],
      "a node reads its own holding, and neither its seed nor a neighbour's")
check(server.call("POST", "/estate", old_head.replace(b'"head"', b'"list"'), host=peer.host, port=10250)[0] == 401, "a keeper does not hear what is not signed")
check(server.call("POST", "/v1-skerry/swap", {"statement": old_head.decode()})[0] == 401, "what a keeper holds gets nobody the node's name")
check(server.call("POST", "/v1-skerry/swap", {"name": "till", "secret": "x", "mayJoin": True})[0] == 401, "nobody asks for approval without a token")


def peak_mb(box):
    return int(re.search(r"VmHWM:\s*(\d+)", open("/proc/%d/status" % box.process.pid).read())[1]) >> 10


before, flood = peak_mb(peer), []
for _ in range(80):
    try:
        flood.append(server.connect(host=peer.host, port=10250))
        flood[-1].sendall(b"POST /estate HTTP/1.1\r\nHost: x\r\nContent-Length: 3000001\r\n\r\n" + bytes(3000000))
    except OSError:
        pass
check_memory(peak_mb(peer) - before < 120, "a stranger's bodies do not fill a keeper's memory: %d MB" % (peak_mb(peer) - before))
for connection in flood:
    connection.close()
before = peak_mb(till)
site.run_in(till, "db", "cd /data; d=a/a/a/a/a/a/a/a/a/a; d=$d/$d/$d/$d/$d; mkdir -p t/$d/$d/$d/$d/$d/$d/$d/$d/$d/$d/$d/$d/$d/$d/$d/$d/$d/$d/$d")
until("a volume that is too deep is told", lambda: "too deep" in log_of(till))
check_memory(peak_mb(till) - before < 25, "and has cost little memory: %d MB" % (peak_mb(till) - before))
site.run_in(till, "db", "rm -r /data/t")
write_row(till, "second")
refuses("a machine is refused while the old box answers", "still answers", "--replace", "till", "--replace-code", site.code)

print("the uplink is cut, and the box dies")
lan.cut(server)
site.dies(till)
refuses("a mistyped code is told", "mistyped", "--replace-code", site.code[::-1])
letters = "0" * 26
letters += "".join("0123456789ABCDEFGHJKMNPQRSTVWXYZ"[byte % 32] for byte in hashlib.sha256(letters.encode()).digest()[:2])
refuses("a wrong code is refused", "does not belong to", "--replace", "till", "--replace-code", letters)
# One keeper offers the generation before as the newest; the other has changed a piece that both have.
open(site.shelf(third) + "/head", "wb").write(old_head)
for path, data in old_chunks.items():
    open(path, "wb").write(data)
# Only earlier releases read a volume's first object, the version notice, so forging it would go unnoticed.
notice = site.copied(till, "data")[:22]
shared = [os.path.basename(path) for path in chunks(peer) if os.path.join(site.shelf(third), "chunks", os.path.basename(path)) in old_chunks
          and not path.endswith(notice)]
for keeper, name in zip([peer, third] * len(shared), shared, strict=False):
    with open(site.shelf(keeper) + "/chunks/" + name, "r+b") as chunk:
        chunk.write(b"forged")
heir = site.blank("--replace-code", site.code.lower(), offline=True)
until("with the code alone a blank machine runs the pod", lambda: "db" in site.ready_pods(heir))
check(site.run_in(heir, "db", FILES) == files, "with its files, Secret, image and address")
check("did not return an intact chunk" in log_of(heir), "what a keeper has forged was noticed")
until("a neighbour's pod reaches it by its Service, and it has the newest copy", lambda: serves(heir, "second"))
check(site.run_in(heir, "db", "ping -c 1 -W 20 " + site.run_in(peer, "client", "hostname -i")) is not None, "and it reaches the neighbour's pod")
check(not any(site.code.encode() in content(path) for box in (heir, peer) for path in glob.glob(box.data + "/agent/**", recursive=True)
              if os.path.isfile(path) and "/volumes/" not in path), "the code is on no disk")
write_row(heir, "third")

print("the old box comes back to life")
till.start()
until("it hears of its heir from the neighbours, and ends", lambda: not till.alive() and "was replaced" in log_of(till))
check("db" not in sh(*till.inside, SKERRY, "ps", *till.own, check=False).stdout, "it has started no pod")

print("the uplink returns")
lan.heal()
until("the heir is the node", lambda: node_address() == heir.host and server.is_ready(till))
labels = server.must("GET", NODES + "/till")["metadata"]["labels"]
check(labels["role"] == "till" and labels["given"] == "later", "with its labels")
check(as_node("till", NODES + "/till") == 401, "the old box's certificate is refused")
until("kubectl reaches its pod", lambda: sh(*server.command("exec", "db", "--", "cat", "/data/row"), check=False).stdout.strip() == "third")

print("a key on a stick; the old box was only cut off, and hears of it while it runs")
until("the estate is at rest", lambda: site.at_rest(heir, 1, 0.3))
second = lan.machine("spare-stick")
lan.cut(heir)
os.rename(site.storage, site.storage + "-cut-off")
sh("mount", "-t", "tmpfs", "tmpfs", "/mnt")
os.mkdir("/mnt/usb")
open("/mnt/usb/skerry-swap.code", "w").write(site.code + "\r\n")
site.start(second)
until("a machine that finds a stick takes over", lambda: serves(second, "third") and node_address() == second.host)
sh("umount", "/mnt")
lan.heal()
until("the box before stops its pod", lambda: not heir.alive() and "was replaced" in log_of(heir))
check(site.run_in(heir, "db", "true") is None, "which runs no more")
check(" is damaged: in layer" not in log_of(heir), "its restored image with whiteouts has passed its check")

print("a person's yes; volumes that are written to all the time are copied at one moment")
server.namespace("busy")
site.pod("count", "cat /left/n /right/n > /found; n=0; while :; do n=$((n+1)); for d in /left /right; do echo $n > $d/new; mv $d/new $d/n; done; usleep 5000; done",
         ["left", "right"], ns="busy")
until("they are copied", lambda: site.copied(second, "left") and site.copied(second, "right"))
first_copy = site.copied(second, "left")
until("and again", lambda: site.copied(second, "left") != first_copy)
site.add_file_at_once(second, "data", "too-large", os.urandom(60_000_000))
until("a volume for which there is no room is told", lambda: re.search("till +behind since .*claim data.*exceeds this peer's limit", server.skerry("swap", "status").stdout))
first_copy = site.copied(second, "left")
until("and holds no other back", lambda: site.copied(second, "left") != first_copy)
site.dies(second)
last = site.blank("--replace", "till", "--token", site.token)
word = until("a machine without a code asks", lambda: re.search(r"replace approve till ([\w-]+)", log_of(last))).group(1)
check(word in server.skerry("swap", "status").stdout and not os.path.exists(last.data + "/agent/mirror.db"), "the server shows it, and gives it nothing")
check(server.skerry("replace", "approve", "till").returncode == 0, "a person says yes")
until("it takes over, with the last copy that there was room for", lambda: serves(last, "third") and node_address() == last.host)
found = until("the busy pod runs", lambda: site.run_in(last, "busy/count", "cat /found")).split()
check(len(found) == 2 and int(found[0]) - int(found[1]) in (0, 1), "its two volumes are of one moment: %s" % found)

print("a card spoils the mirror")
server.must("DELETE", "/api/v1/namespaces/busy/pods/count")
until("a pod ends, and its volumes stay", lambda: server.admin("GET", "/api/v1/namespaces/busy/pods/count")[0] == 404 and site.copied(last, "left"))
until("the replacement has made a backup", lambda: "generation" in site.ledger(last))
last.stop()
lan.cut([last], [server])
for path in glob.glob(last.data + "/agent/mirror.db*"):
    os.remove(path)
generation = site.ledger(last)["generation"]
last.start(wait=False)
until("without the server the box says so", lambda: "has lost its copy of the cluster state" in site.ledger(last)["state"])
check(site.ledger(last)["generation"] == generation, "and leaves its estate as it was")
lan.heal()
until("with the server it leaves a new one", lambda: site.ledger(last)["generation"] != generation)
check(site.copied(last, "left"), "which has the volume that no pod reminds it of")
done()
