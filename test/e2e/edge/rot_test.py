#!/usr/bin/env python3
"""A card flips bits: in keys, in the mirror, in records, in an image. Nothing wrong is used for long, and nobody has to come."""
from cards import *

lan = Lan()
server = CardBox(lan, "server").run("server")
box, other = (CardBox(lan, name).give_image() for name in ("box", "other"))
join = ["--server", server.url, "--token", server.join_token()]
box.run("agent", *join)
N = own_numbers()
WORDS = b"BusyBox is copyrighted"  # in the program's help
server.account_token()
server.must("POST", MAPS, {"metadata": {"name": "prices"}, "data": {"tea": "price-of-tea-is-3"}})
till = box.pod("echo $TEA $(grep -c '%s' /bin/busybox) >>/out/starts; exec sleep %d" % (WORDS.decode(), N),
               env=[{"name": "TEA", "valueFrom": {"configMapKeyRef": {"name": "prices", "key": "tea"}}}])
server.must("POST", PODS, {"metadata": {"name": "till"}, "spec": till})
GOOD, BAD = "price-of-tea-is-3 1", "price-of-tea-is-3 0"


def starts_as(what, line, before):
    lan.until(what, lambda: len(box.told("starts")) > before and box.told("starts")[-1] == line and len(sleepers().get(N, [])) == 1)


def only(pattern):
    found, = glob.glob(box.data + pattern)
    return found


def rot_image():
    """While the box is off. Returns how often the pod has started."""
    box.switch_off()
    rot(only("/images/layers/" + "?" * 24 + "/fs/bin/busybox"), WORDS)
    return len(box.told("starts"))


def events(reason):
    return [e["message"] for e in server.must("GET", "/api/v1/namespaces/default/events")["items"] if e["reason"] == reason]


starts_as("a pod runs", GOOD, 0)

print("Everything but the image rots, with the server and while it is away")
box.switch_off()
server.stop()
rot(box.data + "/agent/mirror.db", b"price-of-tea-is-3")
rot(box.data + "/images/images.json", b"busybox")
rot(only("/images/blobs/sha256/*"), b"diff_ids")
rot(box.data + "/bin/crun", 1)
rot(box.data + "/bin/skerry-shim", 1)
rot(only("/containers/*/state.json"), b"attempt")
keys = [box.data + "/agent/identity.json", server.data + "/server/tls/server-ca.key", server.data + "/server/token"]
whole = [open(key, "rb").read() for key in keys]
for key, content in zip(keys, whole):
    rot(key, len(content) // 2, 0xff)
rot(server.data + "/server/state.db", b"price-of-tea-is-3")
os.rename(box.images + "/busybox.tar", box.dir + "/busybox.tar")
box.start()
starts_as("the pod starts without the server, with the right price", GOOD, 1)
check(": moved to " in box.said() and "its twin has replaced it" in box.said(), "and the log says what was mended")
server.start()
check(server.must("GET", MAPS + "/prices")["data"]["tea"] == "price-of-tea-is-3" and "a flipped bit" in server.said(), "the server has the right price")
check([open(key, "rb").read() for key in keys] == whole, "keys are what they were")
lan.until("the box is let in again", lambda: server.must("GET", PODS + "/till")["status"]["containerStatuses"][0]["restartCount"] == 1)

print("A key rots under a server that runs")
rot(keys[1], len(whole[1]) // 2, 0xff)
server.skerry("snapshot", "save", "rotten").check_returncode()
check(open(keys[1], "rb").read() == whole[1], "it is mended before it goes into a snapshot")

print("A record is destroyed under a container that runs")
box.stop()
for record in glob.glob(box.data + "/containers/*/state.json"):
    rot(record, 20, 0xff)
box.start()
starts_as("it is replaced, and does not run twice", GOOD, 2)

print("The image rots")
before = rot_image()
box.start()
starts_as("with nobody to fetch it from, the pod runs all the same", BAD, before)
said = lan.until("and says so", lambda: events("ImageDamaged"))
check("has changed since it was unpacked" in said[0], said[0])
other.run("agent", *join)
starts_as("a neighbour comes that has the image: the container starts again on a good copy", GOOD, before + 1)
lan.until("which is told too", lambda: events("ImageMended"))
other.lose_power()

shutil.copy(box.dir + "/busybox.tar", box.dir + "/images/.new")
os.rename(box.images + "/.new", box.images + "/busybox.tar")
lan.until("the image's archive is put into the images directory", lambda: "busybox.tar" in open(box.data + "/agent/image-folder.json").read())
server.stop()
before = rot_image()
box.start()
starts_as("from there it is mended with neither server nor neighbour", GOOD, before)
done()
