#!/usr/bin/env python3
"""A server whose state was lost, went back or is damaged says so; its nodes keep their pods; snapshots bring it back."""
from lib import *
import glob, random, shutil, sqlite3

TABLE_LEAF = 13  # the first byte of such a page in an SQLite file


def until(what, holds, seconds=60):
    end = time.time() + seconds
    while time.time() < end:
        got = holds()
        if got:
            return got
        time.sleep(0.05)
    raise RuntimeError("no " + what + " in time: " + s.tail())


def refuses():
    """Starts it, expecting that it does not serve; what it said."""
    open(s.log, "w").close()
    s.start(wait=False)
    end = time.time() + 30
    while "does not serve" not in s.tail(100000) and s.alive() and time.time() < end:
        time.sleep(0.05)
    said = s.tail(100000)
    s.stop()
    return said if "does not serve" in said else "it serves: " + said


def snapshot(*words, works=True):
    r = sh(SKERRY, "snapshot", *words, "--data-dir", s.dir + "/data", "--config", s.dir + "/config.yaml", check=False)
    if works and r.returncode != 0:
        raise RuntimeError("snapshot %s: %s" % (words, r.stderr))
    return r.stdout + r.stderr


def names():
    return {i["metadata"]["name"] for i in s.must("GET", "/api/v1/namespaces/app/configmaps")["items"]}


def estranged():
    code, node = s.admin("GET", "/api/v1/nodes/" + s.name)
    return code == 200 and next((c["message"] for c in node["status"].get("conditions", []) if c["type"] == "ServerEstranged" and c["status"] == "True"), None)


s = Server(node=True)
s.wait_node()
s.namespace("app")
store = s.dir + "/data/server/state.db"
s.must("POST", "/api/v1/namespaces/app/pods", {"metadata": {"name": "db"}, "spec": {
    "terminationGracePeriodSeconds": 1, "volumes": [{"name": "data", "emptyDir": {}}],
    "containers": [{"name": "c", "image": "skerry.local/demo:1", "imagePullPolicy": "IfNotPresent", "volumeMounts": [{"name": "data", "mountPath": "/data"}],
                    "command": ["/bin/busybox", "sh", "-c", "echo years of work >/data/file; exec /bin/busybox sleep 99999"]}]}})
pattern = s.dir + "/data/agent/pods/*/volumes/data/file"
file = until("file of the pod", lambda: glob.glob(pattern))[0]
for i in range(300):
    s.must("POST", "/api/v1/namespaces/app/configmaps", {"metadata": {"name": "c%d" % i}, "data": {"x": "y" * 2000}})

# ---- snapshots
# A restart empties the write-ahead log. Otherwise the last write could fill it, and after that checkpoint it would hold nothing to lose.
s.stop()
s.start()
saved = snapshot("save", "mine").split()[1]
s.must("POST", "/api/v1/namespaces/app/configmaps", {"metadata": {"name": "later"}})
check("mine-" in saved and saved in snapshot("list"), "a running server is saved")
check("in use" in snapshot("restore", saved, works=False), "a running server is not restored")
s.kill()
os.makedirs(s.dir + "/kept")
for f in glob.glob(store + "*"):
    shutil.copy(f, s.dir + "/kept/")


def put_back():
    for f in glob.glob(store + "*"):
        os.remove(f)
    for f in glob.glob(s.dir + "/kept/*"):
        shutil.copy(f, os.path.dirname(store))


# ---- lost, and damaged
with open(store, "rb") as f:
    check(b"/registry/configmaps/app/later" not in f.read(), "the last write is only in the write-ahead log")
os.remove(store + "-wal")
said = refuses()
check("had been written" in said and "skerry snapshot list" in said and "--accept-data-loss" in said, "a lost log is noticed, and the way out named: " + said)
put_back()
s.start()
s.stop()
check(s.process.returncode == 0 and not os.path.exists(store + "-wal"), "a clean stop leaves no write-ahead log that could hide the damage")
# The page is chosen by its content: damage to a free page loses nothing, and damage to an index loses no object.
with open(store, "r+b") as f:
    content = f.read()
    pages = [at for at in range(0, len(content), 4096) if content[at] == TABLE_LEAF and b"/registry/configmaps/app/c150{" in content[at:at + 4096]]
    check(pages, "the page of a ConfigMap is found")
    for at in pages:
        f.seek(at)
        f.write(random.Random(1).randbytes(4096))
shutil.copy(store, s.dir + "/damaged")
damage = snapshot("save", works=False)
check("damaged" in damage or "malformed" in damage, "a damaged store is not saved as if it were whole: " + damage.strip())
salvaged = snapshot("salvage")
check("missing" in salvaged and "skerry snapshot restore salvaged-" in salvaged, "what can be read of it is saved, and the rest named")
snapshot("restore", salvaged.split("skerry snapshot restore ")[1].split()[0])
s.start()
left = len(names())
check(295 <= left <= 302, "%d of 302 ConfigMaps are there again" % left)
check(os.path.exists(file), "the pod's volume too")

# ---- one letter of the pod's own object, where SQLite sees nothing
s.stop()
shutil.copytree(os.path.dirname(store), s.dir + "/whole", symlinks=True)
rows = sqlite3.connect(store)
rows.execute("UPDATE log SET value=CAST(replace(CAST(value AS TEXT), 'years of work', 'fears of work') AS BLOB) WHERE key='/registry/pods/app/db'")
rows.commit()
rows.close()
said = refuses()
check("/registry/pods/app/db" in said and "snapshot salvage" in said, "a value that the disk has changed is named, and not served")
check(os.path.exists(file), "the pod's volume stays")
check("/registry/pods/app/db" in snapshot("salvage"), "what is saved is without it, and says so")
shutil.rmtree(os.path.dirname(store))
shutil.move(s.dir + "/whole", os.path.dirname(store))
s.start()
s.wait_node()
s.stop()

snapshot("restore", saved)
s.start()
check("later" not in names() and len(names()) == 301, "a snapshot is restored, by one command")
s.wait_node()
check(os.path.exists(file), "pods that it knows run on")
s.kill()

# ---- all gone
for f in glob.glob(store + "*"):
    if f == store:
        os.truncate(f, 0)
    elif not f.endswith(".lock"):
        os.remove(f)
said = refuses()
check("certificates of cluster" in said and "--accept-data-loss" in said, "an empty store does not begin a new cluster in silence")
check(os.path.exists(file), "the pod's volume is there")
s.argv.append("--accept-data-loss")
s.start()
s.argv.pop()
message = until("condition ServerEstranged", estranged)
check(os.path.exists(file), "a node whose server begins anew keeps its pods and volumes")
key, value = message.split()[-1].split("=")
s.must("PATCH", "/api/v1/nodes/" + s.name, json.dumps({"metadata": {"annotations": {key: value}}}), headers={"Content-Type": "application/merge-patch+json"})
until("end of the old pod", lambda: not os.path.exists(file))
until("end of the condition", lambda: not estranged())
s.wait_node()
check(True, "it gives them up when it is told to, and serves the new cluster")
s.kill()
s.start()
check(True, "the next start needs no flag")
done()
