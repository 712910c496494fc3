#!/usr/bin/env python3
"""Secrets encrypted on the server's disk: no plain text in any file, keys that change under load and kill -9, lost keys."""
from lib import *
import glob, random, re, sqlite3, threading

WORD = "c0rrecthorse"  # in the Secrets; base64 of it, as the API has it, at each of the three places it may begin at
FORMS = [WORD.encode()] + [base64.b64encode(b"x" * n + WORD.encode())[4 if n else 0:][:12] for n in range(3)]


def secrets_encrypt(*words, works=True):
    r = sh(SKERRY, "secrets-encrypt", *words, "--data-dir", s.dir + "/data", "--config", s.dir + "/config.yaml", check=False)
    if works and r.returncode != 0:
        raise RuntimeError("secrets-encrypt %s: %s" % (words, r.stderr))
    return r.stdout + r.stderr


def stage():
    return s.must("GET", "/v1-skerry/secrets-encryption")


def settled(seconds=60):
    end = time.time() + seconds
    while time.time() < end:
        now = stage()
        if now["stage"] != "reencrypt_active":
            return now
        time.sleep(0.05)
    raise RuntimeError("not written anew in time: %s %s" % (now, s.tail()))


def telling(folder):
    """Files that have the word."""
    found = []
    for directory, _, files in os.walk(folder):
        for name in files:
            with open(os.path.join(directory, name), "rb") as f:
                text = f.read()
            if any(form in text for form in FORMS):
                found.append(name)
    return found


def make(i):
    s.must("POST", "/api/v1/namespaces/default/secrets", {"metadata": {"name": "s%d" % i}, "stringData": {"a": "x" * (i % 3) + WORD, "n": str(i), "pad": "p" * (i % 40 * 100)}})


def all_there():
    items = s.must("GET", "/api/v1/namespaces/default/secrets")["items"]
    ours = {i["metadata"]["name"]: i for i in items if re.fullmatch(r"s\d+", i["metadata"]["name"])}
    return len(ours) == made and all(base64.b64decode(i["data"]["n"]).decode() == n[1:] for n, i in ours.items()), ours


s = Server()
server = s.dir + "/data/server"
made = 400
for i in range(made):
    make(i)
check("Disabled" in secrets_encrypt("status"), "without the setting Secrets are not encrypted")
check(telling(server) != [], "and the disk tells them")
before = all_there()[1]

# ---- begun later, while it runs
check("Enabled" in secrets_encrypt("enable"), "`enable` needs no start")
check("trouble" not in settled(), "what was there is written anew")
check(telling(server) == [], "nothing on the disk tells them then: " + str(telling(server)))
holds, now = all_there()
check(holds and {n: i["metadata"]["resourceVersion"] for n, i in now.items()} == {n: i["metadata"]["resourceVersion"] for n, i in before.items()}, "they are the same, revisions included")
check(os.stat(server + "/encryption-config.json").st_mode & 0o077 == 0, "only root reads the keys")
s.call("GET", "/v1-skerry/secrets-encryption", token=s.account_token())
code, answer = s.call("POST", "/v1-skerry/secrets-encryption", {"action": "disable"}, token=s.account_token())
check(code == 403, "nobody else may change them")

# ---- one by one, as with k3s
active = lambda: next(k["name"] for k in stage()["keys"] if k["active"])
first = active()
check("there is no next key" in secrets_encrypt("rotate", works=False), "`rotate` wants a key that was prepared")
secrets_encrypt("prepare")
check(settled()["stage"] == "prepare" and active() == first, "`prepare` makes one that is not written with")
secrets_encrypt("rotate")
settled()
with sqlite3.connect("file:" + server + "/state.db?mode=ro", uri=True) as db:
    by = {bytes(v).split(b":")[4].decode() for v, in db.execute("SELECT value FROM log WHERE key LIKE '/registry/secrets/%' AND deleted=0")}
check(by == {active()} and active() != first, "`rotate` has all written with it: " + str(by))
check("reencrypt_finished" in secrets_encrypt("reencrypt") or settled()["stage"] == "reencrypt_finished", "`reencrypt` looks again")

# ---- killed at any point
random.seed(7)
writing = True


def write():
    global made
    while writing:
        try:
            make(made)
            made += 1
        except Exception:
            # Nobody knows: it may be there.
            for _ in range(600):
                try:
                    if s.admin("GET", "/api/v1/namespaces/default/secrets/s%d" % made)[0] == 200:
                        made += 1
                    break
                except Exception:
                    time.sleep(0.05)


writer = threading.Thread(target=write)
writer.start()
for round in range(12):
    try:
        secrets_encrypt(random.choice(["rotate-keys", "rotate-keys", "disable", "enable"]), works=False)
        time.sleep(random.random() * 0.05)
    finally:
        s.kill()
        s.start()
writing = False
writer.join()
holds, _ = all_there()
check(holds, "keys that change while the server is killed lose no Secret (%d)" % made)
if not stage()["enabled"]:
    secrets_encrypt("enable")
settled()
check(telling(server) == [], "and in the end nothing tells them: " + str(telling(server)))

# ---- snapshots
r = sh(SKERRY, "snapshot", "save", "mine", "--data-dir", s.dir + "/data", "--config", s.dir + "/config.yaml")
snapshot = glob.glob(server + "/snapshots/mine-*.db")[0]
text = open(snapshot, "rb").read()
token = open(server + "/token").read().strip()
check(telling(server + "/snapshots") == [] and b"PRIVATE KEY" not in text and b"aesgcm\"" not in text and token.encode() not in text, "a snapshot tells neither Secrets nor keys")
secrets_encrypt("rotate-keys")
settled()
s.stop()

# ---- a lost key
keys = server + "/encryption-config.json"
os.rename(keys, keys + "-lost")
open(s.log, "w").close()
s.start(wait=False)
s.process.wait(30)
said = s.tail()
check("is encrypted with the aesgcm key" in said and keys in said, "without its keys a server does not start, and says why: " + said[-300:])
os.rename(keys + "-lost", keys)
with open(keys) as f:
    before = f.read()
failed = sh("strace", "-f", "-qq", "-o", "/dev/null", "-P", keys, "-e", "trace=newfstatat", "-e", "inject=newfstatat:error=EIO",
            *s.argv, "--secrets-encryption", check=False, timeout=60)
with open(keys) as f:
    check(f.read() == before and keys in failed.stderr, "keys that cannot be examined are not replaced: " + failed.stderr[-300:])
s.start()
check(all_there()[0], "with them it does")
s.stop()


# ---- on another machine
def restore(*more):
    return sh(SKERRY, "snapshot", "restore", snapshot, "--data-dir", other, "--config", s.dir + "/config.yaml", *more, check=False)


other = s.dir + "/other"
os.makedirs(other + "/server", 0o700)
check("--token" in restore("--token", "wrong").stderr, "its snapshot is of no use without the join token")
r = restore("--token", token)
check(r.returncode == 0, "with it, it is restored on another machine " + r.stderr)
os.rename(s.dir + "/data", s.dir + "/data-old")
os.rename(other, s.dir + "/data")
s.start()
check(all_there()[0], "which has all Secrets")
s.stop()

# ---- keys that somebody else looks after
config = s.dir + "/keys.yaml"


def write_keys(*names):
    with open(config, "w") as f:
        f.write(json.dumps({"apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration", "resources": [{"resources": ["secrets", "configmaps"], "providers": [
            {"secretbox": {"keys": [{"name": n, "secret": base64.b64encode(n.encode().ljust(32, b"!")).decode()} for n in names]}}, {"identity": {}}]}]}))


shutil.rmtree(s.dir + "/data")
write_keys("one")
s.argv += ["--encryption-provider-config", config]
s.start()
made = 50
for i in range(made):
    make(i)
s.must("POST", "/api/v1/namespaces/default/configmaps", {"metadata": {"name": "c"}, "data": {"a": WORD}})
check(telling(server) == [] and b"k8s:enc:secretbox:v1:one:" in b"".join(open(f, "rb").read() for f in glob.glob(server + "/state.db*")), "a file of Kubernetes' form decides what is encrypted, and with what")
check("encryption-provider-config" in secrets_encrypt("rotate-keys", works=False) or "change them there" in secrets_encrypt("rotate-keys", works=False), "whose keys are changed there")
write_keys("two")
secrets_encrypt("reencrypt")
settled()
s.kill()
s.start()
check(all_there()[0] and s.must("GET", "/api/v1/namespaces/default/configmaps/c")["data"]["a"] == WORD, "and taken by `reencrypt`")
done()
