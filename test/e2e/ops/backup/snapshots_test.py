#!/usr/bin/env python3
"""Snapshots are taken on schedule and reach a bucket, whatever that does meanwhile; they bring a cluster back on another machine:
as it was, as of a revision, or as a new one."""
import contextlib, os, sqlite3, sys, tarfile, time
sys.path.insert(1, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../control/servers"))
from servers import *
from s3_server import S3, ACCESS, SECRET

lan = Lan()
a, b, c = lan.machine(), lan.machine(), lan.machine()
s3 = S3(IP, a.dir)
SECRETS, SYSTEM = "/api/v1/namespaces/default/secrets", "/api/v1/namespaces/kube-system"


def snapshot(machine, *words):
    ended = machine.skerry("etcd-snapshot", *words, "--config", "/dev/null")
    return ("" if ended.returncode == 0 else "FAILED ") + ended.stdout + ended.stderr


def write(machine, value):
    """The revision at which the ConfigMap has that value."""
    return machine.must("PATCH", MAPS + "/count?fieldManager=test&force=true", {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "count"}, "data": {"n": value}},
                        headers={"Content-Type": "application/apply-patch+yaml"})["metadata"]["resourceVersion"]


def count(machine):
    return machine.must("GET", MAPS + "/count")["data"]["n"]


def changing(holds):
    """Nothing is taken while nothing changes."""
    return lambda: write(a, secrets.token_hex(4)) and holds()


def metric(name):
    return float(next(line for line in a.must("GET", "/metrics").splitlines() if line.startswith(name)).split()[1])


def events():
    return " ".join(e["reason"] + " " + e["message"] for e in a.must("GET", "/api/v1/events")["items"])


def on_disk():
    return sorted(os.path.basename(f)[:-3] for f in glob.glob(a.data + "/server/snapshots/*.db"))


def sent():
    return [os.path.basename(k).split(".")[0] for k in s3.names(cluster + "/scheduled-")]


# ---- on schedule
foreign = "north & south/another-cluster/scheduled-20200101T000000Z-r1.from1.sealed"
s3.objects[foreign] = b"of another cluster"
s3.ahead = 7200
s3.awake.clear()
a.run("server", *s3.flags, "--etcd-snapshot-schedule-cron", "@every 1s", "--etcd-snapshot-retention", "2", "--secrets-encryption")
cluster, token = a.must("GET", SYSTEM)["metadata"]["uid"], a.join_token()
a.must("POST", SECRETS, {"metadata": {"name": "pin"}, "stringData": {"pin": "4711"}})
lan.until("while the bucket says nothing, writes and snapshots go on", changing(lambda: s3.asked and len(on_disk()) >= 2))
s3.forgets = True
s3.awake.set()
lan.until("what does not come back as it was sent is told as an event", lambda: "SnapshotUploadFailed" in events() and "cannot be read back" in events())
check(metric('skerry_snapshot_failures_total{place="bucket"}') > 0 and metric('skerry_snapshot_newest_timestamp_seconds{place="bucket"}') == 0, "and as a metric")
lan.until("skerry status reports that it lasts", changing(lambda: "SnapshotUploadFailed" in a.skerry("status", "-o", "json").stdout))
s3.awake.clear()
a.stop()
a.start()
check("SnapshotUploadFailed" in a.skerry("status", "-o", "json").stdout, "also after a restart")
s3.awake.set()
s3.forgets = False
lan.until("the bucket is caught up with, though its clock is hours ahead", lambda: metric('skerry_snapshot_newest_timestamp_seconds{place="bucket"}') > 0 and sent())
lan.until("which ends that report", lambda: "SnapshotUploadFailed" not in a.skerry("status", "-o", "json").stdout)
check("saved scheduled-saved-" in snapshot(a, "save", "scheduled"), "a user saves one under the name of the automatic ones")
(by_hand,) = glob.glob(a.data + "/server/snapshots/scheduled-saved-*.db")
for _ in range(2):
    newest = max(name for name in on_disk() if "saved" not in name)
    lan.until("a later automatic one is pruned", changing(lambda: newest not in on_disk()))
check(os.path.exists(by_hand), "while the user's stays")
os.remove(by_hand)
first = sent()[0]
lan.until("old ones go, here and there", changing(lambda: first not in sent() + on_disk()))
lan.until("in the end both have the same two", lambda: sent() == on_disk() and len(sent()) == 2)
check(foreign in s3.objects, "another cluster's stay")
s3.ahead = 0

# ---- by hand
code, _, node_certificate = a.join("old-node")
a.must("POST", NODES, {"metadata": {"name": "old-node"}})
a.must("POST", SYSTEM + "/configmaps", {"metadata": {"name": "site-status"}, "data": {"site": "north"}})
a.must("POST", SYSTEM + "/secrets", {"metadata": {"name": "bootstrap-token-abcdef"}, "type": "bootstrap.kubernetes.io/token", "stringData": {
    "token-id": "abcdef", "token-secret": "0123456789abcdef", "usage-bootstrap-authentication": "true"}})
BOOTSTRAP = {"token": "abcdef.0123456789abcdef"}
check(a.call("GET", MAPS, **BOOTSTRAP)[0] == 403, "a bootstrap token authenticates")
limited, account = a.skerry("token", "create").stdout.split()[0], a.account_token(role="view")
for i in range(8):
    a.must("POST", MAPS, {"metadata": {"name": "noise-%d" % i}, "binaryData": {"x": base64.b64encode(os.urandom(700_000)).decode()}})
early, late = write(a, "early"), write(a, "late")
check("read back" in snapshot(a, "save", "--name", "mine", *s3.flags) and s3.in_parts > 0, "a large one is sent in parts")
key = s3.names("/mine-")[0]
check(not any(word in s3.objects[key] for word in (b"SQLite", b"PRIVATE KEY", b"/registry/")) and not s3.objects[key].startswith(b"\x1f\x8b"),
      "the bucket's owner reads nothing of it")
refused = snapshot(a, "list", *s3.flags, "--s3-secret-key", "wrong")
check("FAILED" in refused and "SignatureDoesNotMatch" in refused and ACCESS not in refused, "a wrong key is refused, and not shown")
check("certificate" in snapshot(a, "list", *s3.flags, "--s3-endpoint-ca", a.data + "/server/tls/server-ca.crt"), "so is a server of another authority")
a.skerry("support-bundle", "--config", "/dev/null", *s3.flags, cwd=a.dir)
with tarfile.open(glob.glob(a.dir + "/*.tar.gz")[0]) as bundle:
    told = b"".join(bundle.extractfile(m).read() for m in bundle if m.isfile()).decode(errors="replace")
check("s3-secret-key" in told and not any(word in told + a.tail(10**6) + events() for word in (ACCESS, SECRET)), "the keys are in no log, event or support bundle")
write(a, "lost")
s3.awake.clear()
asked = s3.asked
lan.until("it sends again", changing(lambda: s3.asked > asked))
a.stop()
check(a.process.returncode == 0, "a bucket that says nothing does not keep it from stopping")
s3.awake.set()


def save_three(name):
    """Returns the name of the last."""
    for _ in range(3):
        saved = poll(lambda: (said := snapshot(a, "save", name, *s3.flags)).startswith("saved") and said.split()[1])
        poll(lambda: time.strftime("%Y%m%dT%H%M%SZ", time.gmtime()) not in saved)
    return saved


last = save_three("daily")
before = on_disk()
check(snapshot(a, "prune", "--name", "mine", "--snapshot-retention", "1").startswith("Warning: nothing was pruned") and on_disk() == before,
      "pruning by the name of other saved snapshots deletes nothing")
snapshot(a, "prune", "--name", "daily", "--snapshot-retention", "2", *s3.flags)
check(last in on_disk() and len([name for name in on_disk() if name.startswith("daily-saved-")]) == len(s3.names("/daily-saved-")) == 2,
      f"those that were saved as daily are pruned by that name: {on_disk()}")

# ---- retention, when the newest is damaged
newest = sorted(glob.glob(a.data + "/server/snapshots/scheduled-*.db"))[-1]
uploaded = s3.names(cluster + "/scheduled-")
shutil.copy(newest, a.dir + "/intact")
with contextlib.closing(sqlite3.connect(newest)) as database, database:
    database.execute("UPDATE log SET sum = sum + 1")
before = on_disk()
check("no snapshot is pruned" in snapshot(a, "prune", "--snapshot-retention", "1") and on_disk() == before, "a damaged snapshot displaces no older one")
shutil.copy(a.dir + "/intact", newest)
last = "north & south/%s/%s.from1.sealed" % (cluster, os.path.basename(newest)[:-3])
last = next(iter(s3.names(os.path.basename(newest)[:-3] + ".")), last)
s3.objects[last] = b"damaged"
os.rename(newest, a.dir + "/intact")
check("no snapshot is pruned" in snapshot(a, "prune", "--s3-retention", "1", *s3.flags) and set(uploaded) <= set(s3.objects), "nor does it in the bucket")
os.rename(a.dir + "/intact", newest)
check("FAILED" not in snapshot(a, "prune", "--s3-retention", "1", *s3.flags) and s3.names(cluster + "/scheduled-") == [last] and len(s3.objects[last]) > 1000,
      "until it has been uploaded again")

# ---- on a new machine
row = next(line.split() for line in snapshot(b, "list", *s3.flags).splitlines() if line.startswith("mine-"))
check(int(row[2].split("-")[0]) <= int(early) < int(late) <= int(row[2].split("-")[1]), "the list tells which revisions it has")
check("--token" in snapshot(b, "restore", "mine", *s3.flags), "without the token it is of no use")
renamed = key.replace("/mine-", "/other-")
s3.objects[renamed] = s3.objects[key]
check("renamed" in snapshot(b, "restore", "other", "--token", token, *s3.flags), "one that the bucket has put in another's place is refused")
check("several clusters" in snapshot(b, "restore", "latest", *s3.flags) and not os.path.exists(b.data + "/server/state.db"), "nobody guesses whose is meant")
check("FAILED" not in snapshot(b, "restore", "mine", "--revision", early, "--token", token, *s3.flags), "it is restored from the bucket")
b.run("server")
check(count(b) == "early", "as of the revision that was asked for")
check(b.must("GET", SECRETS + "/pin")["data"]["pin"] == "NDcxMQ==" and b.join_token() == token, "with its keys and its token")
check(b.call("GET", NODES + "/old-node", cert=node_certificate)[0] == 200 and b.call("GET", MAPS + "/count", token=account)[0] == 200, "nodes and pods get in as before")
good, bad = write(b, "good"), write(b, "bad")
check(int(good) > int(late), "no revision is given out twice")
b.stop()
check("FAILED" in snapshot(b, "restore", "--revision", str(int(bad) + 5)), "a revision that nobody has is refused")
snapshot(b, "restore", "--revision", good)
b.start()
check(count(b) == "good" and "before-restore-" in snapshot(b, "list"), "the store's own history undoes a mistake, and what is undone is kept")
b.stop()

# ---- as a new cluster, from a file that somebody has fetched
with open(c.dir + "/fetched", "wb") as f:
    f.write(s3.objects[key])
shutil.copy(glob.glob(b.data + "/server/snapshots/before-restore-*.db")[0], c.dir + "/planted.sealed")
check("not written by Skerry" in snapshot(c, "restore", c.dir + "/planted.sealed", "--token", token), "a file from the bucket that is not sealed is refused")
with open(c.dir + "/config.yaml", "w") as f:
    f.write("token: " + token)
check("Remove the setting" in c.skerry("snapshot", "restore", c.dir + "/fetched", "--new-identity", "--config", c.dir + "/config.yaml").stderr,
      "a new identity is not begun with the old token in the settings")
check("FAILED" not in snapshot(c, "restore", c.dir + "/fetched", "--new-identity", "--token", token), "it is restored with a new identity")
c.run("server", "--cluster-init")
check(count(c) == "late" and c.must("GET", SECRETS + "/pin")["data"]["pin"] == "NDcxMQ==", "all objects are there")
check(c.must("GET", SYSTEM)["metadata"]["uid"] != cluster and c.must("GET", NODES)["items"] == [], "it is another cluster, without nodes")
check(c.admin("GET", SYSTEM + "/configmaps/site-status")[0] == 404, "nor is it the site whose scheduled backups it would prune")
old_admin = (a.data + "/server/tls/client-admin.crt", a.data + "/server/tls/client-admin.key")
check([c.call("GET", MAPS + "/count", **who)[0] for who in ({"cert": old_admin}, {"cert": node_certificate}, {"token": account}, BOOTSTRAP)] == [401] * 4,
      "no old certificate or token gets in")
joins = [c.call("POST", "/v1-skerry/join", {"nodeName": "old-node", "nodePassword": secrets.token_hex(16)}, token=t)[0] for t in (token, limited, c.join_token())]
check(joins == [401, 401, 200], "only its own token lets a machine join: %s" % joins)
keys = [json.load(open(m.data + "/server/encryption-config.json"))["resources"][0]["providers"][0] for m in (a, c)]
check(keys[0]["aesgcm"]["keys"][0] != keys[1]["aesgcm"]["keys"][0], "Secrets are written with a new key")

# ---- on a member, as k3s says it
write(c, "kept")
snapshot(c, "save", "member")
server_token = c.token()
write(c, "lost")
c.stop()
reset = [*c.argv, "--cluster-reset", "--cluster-reset-restore-path", "member"]
check([sh(*reset, check=False, timeout=120).returncode == 0 for _ in range(2)] == [True, False], "cluster-reset-restore-path restores, once")
c.start()
check(write(c, count(c) + "!") and count(c) == "kept!" and c.token() == server_token, "a member goes on from there")
done()
