#!/usr/bin/env python3
"""A namespace is saved with its volumes, on two nodes, while a pod writes; it comes back in another namespace and another cluster.
Pods are thawed whatever dies, and neither a backup nor who asks for one gains anything."""
import io, os, stat, sys, tarfile
sys.path.insert(1, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../control/servers"))
from servers import *
from s3_server import S3
from lib import skip_check

lan = Lan()
s = lan.machine().run("server", node=True)
far = lan.agent(s, name="far")
other = lan.machine().run("server", node=True, wait=False)
lan.explain = s.explain
s3, FILE = S3(IP, s.dir), s.dir + "/shop.tar.gz"


def at(ns, kind, name=""):
    group = {"deployments": "/apis/apps/v1", "rolebindings": "/apis/rbac.authorization.k8s.io/v1"}.get(kind, "/api/v1")
    return "%s/namespaces/%s/%s%s" % (group, ns, kind, name and "/" + name)


def command(*words, on=s, config=None):
    return [*on.inside, SKERRY, "backup", *words, "--config", "/dev/null", "--data-dir", on.data, "--kubeconfig", config or on.kubeconfig]


def backup(*words, **options):
    ended = sh(*command(*words, **options), check=False, timeout=300)
    print("       ", (ended.stdout + ended.stderr).strip()[:400])
    return ("" if ended.returncode == 0 else "FAILED ") + ended.stdout + ended.stderr


def pod_spec(node, script, *claims):
    return {"nodeSelector": {"kubernetes.io/hostname": node} if node else {}, "terminationGracePeriodSeconds": 0,
            "containers": [{"name": "c", "image": "skerry.local/busybox:1", "imagePullPolicy": "Never", "command": ["sh", "-c", script],
                            "volumeMounts": [{"name": c, "mountPath": "/" + c} for c in claims]}],
            "volumes": [{"name": c, "persistentVolumeClaim": {"claimName": c}} for c in claims]}


def folder(ns, claim, on=s):
    """Where the files of a claim are, while a pod has it."""
    notes = on.must("GET", at(ns, "persistentvolumeclaims", claim))["metadata"].get("annotations", {})
    return notes.get("skerry.io/data", ":/nowhere").split(":")[1] + "/"


def number(path):
    """The last that was written whole."""
    try:
        with open(path) as f:
            return int(f.read().split("\n")[-2])
    except (OSError, IndexError, ValueError):
        return 0


def described(top):
    def one(path):
        st = os.lstat(path)
        content = os.readlink(path) if stat.S_ISLNK(st.st_mode) else open(path, "rb").read() if stat.S_ISREG(st.st_mode) and st.st_size < 1 << 30 else None
        return (st.st_mode, st.st_uid, st.st_gid, st.st_mtime_ns, st.st_nlink, content,
                {name: os.getxattr(path, name) for name in os.listxattr(path, follow_symlinks=False)})
    return {os.path.relpath(os.path.join(d, n), top): one(os.path.join(d, n)) for d, folders, files in os.walk(top) for n in folders + files}


def frozen():
    files = glob.glob("/sys/fs/cgroup/**/skerry-%s/kubepods/*/pod*/cgroup.freeze" % s.instance, recursive=True)
    return sh("grep", "-slx", "1", os.devnull, *files, check=False).stdout.split()  # The cgroup of a pod may go meanwhile.


# The writer counts in two volumes by turns, and says where it has begun.
WRITER = """n=$(tail -1 /left/count); echo "$n" >/left/began; echo $(tail -1 /right/count) >/right/began
while :; do n=$((n+1)); echo $n >>/left/count; echo $n >>/right/count; usleep 500; done"""
s.namespace("shop")
for claim in ("left", "right", "still"):
    s.must("POST", at("shop", "persistentvolumeclaims"), {"metadata": {"name": claim}, "spec": {
        "accessModes": ["ReadWriteOncePod" if claim == "right" else "ReadWriteOnce"], "resources": {"requests": {"storage": "64Mi"}}}})
s.wait_node()
writer = pod_spec(None, WRITER, "left", "right")
writer["affinity"] = {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [
    {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "NotIn", "values": ["far"]}]}]}}}
owner = s.must("POST", at("shop", "deployments"), {"metadata": {"name": "till"}, "spec": {
    "selector": {"matchLabels": {"app": "till"}}, "template": {"metadata": {"labels": {"app": "till"}}, "spec": writer}}})
s.must("POST", at("shop", "pods"), {"metadata": {"name": "once"}, "spec": {**pod_spec("far", "echo from afar >/still/note", "still"), "restartPolicy": "Never"}})
service = s.must("POST", at("shop", "services"), {"metadata": {"name": "till"}, "spec": {"type": "NodePort", "selector": {"app": "till"}, "ports": [{"port": 80}]}})
s.must("POST", at("shop", "secrets"), {"stringData": {"pin": "4711"}, "metadata": {"name": "pin", "ownerReferences": [
    {"apiVersion": "apps/v1", "kind": "Deployment", "name": "till", "uid": owner["metadata"]["uid"]}]}})
lan.until("a pod writes", lambda: number(folder("shop", "right") + "count") > 0)
lan.until("another has written on the other node, and has ended", lambda: s.must("GET", at("shop", "pods", "once"))["status"]["phase"] == "Succeeded")
left, odd = folder("shop", "left"), folder("shop", "left") + "odd/"
os.makedirs(odd + "deep/" + "x" * 200)
with open(odd + "random", "wb") as f:
    f.write(os.urandom(6 << 20))
with open(odd + "sparse", "wb") as f:
    f.seek(5 << 30), f.write(b"middle"), f.truncate(10 << 30)
open(os.fsencode(odd) + b"\xff\n", "w").close()
os.link(odd + "random", odd + "deep/twin"), os.symlink("/etc/passwd", odd + "out"), os.mkfifo(odd + "pipe")
os.chown(odd + "random", 3_000_000, 77), os.chmod(odd + "random", 0o4750), os.chmod(odd + "deep", 0o2500), os.lchown(odd + "out", 5, 6)
os.setxattr(odd + "random", "user.plain", b"\0\xff"), os.setxattr(odd + "deep", "user.a=b c", b"x")
os.mknod(left + "disk", stat.S_IFBLK | 0o600, os.makedev(8, 0))

# ---- into another namespace, by a file
said = backup("create", "shop", FILE)
check("3 volumes" in said and "1 devices" in said, "it is saved; a device is left out, and that is said")
check(not frozen() and [p["metadata"]["name"] for p in s.must("GET", at("shop", "pods"))["items"] if "backup" in p["metadata"]["name"] and "deletionTimestamp" not in p["metadata"]] == [],
      "nothing is left frozen or behind")
with tarfile.open(FILE) as outer, tarfile.open(fileobj=io.BytesIO(outer.extractfile("volumes/still.tar").read())) as inner:
    check(inner.extractfile("./note").read() == b"from afar\n", "any tar reads it; a volume that no pod has is in it")
check("FAILED" in backup("restore", FILE) and number(left + "count") > 0, "it is not restored over what is in use")
check("FAILED" not in backup("restore", FILE, "-n", "copy"), "it is restored into another namespace")


def check_copy(ns, on):
    lan.until("its pod runs", lambda: os.path.exists(folder(ns, "right", on) + "began") and number(folder(ns, "right", on) + "began") > 0)
    began = [number(folder(ns, claim, on) + "began") for claim in ("left", "right")]
    check(began[0] - began[1] in (0, 1), "it has found both volumes as they were at one moment: %s" % began)


check_copy("copy", s)
check(described(folder("copy", "left") + "odd") == described(odd), "owners, modes, times, links, names and attributes are kept")
with open(folder("copy", "left") + "odd/sparse", "rb") as f:
    check((f.seek(5 << 30), f.read(6), f.seek(0, 2)) == (5 << 30, b"middle", 10 << 30), "and holes")
check(s.must("GET", at("copy", "persistentvolumeclaims", "still"))["metadata"]["annotations"]["skerry.io/data"].startswith("far:"), "a volume is made where its pod belongs")
check(s.must("GET", at("copy", "secrets", "pin"))["metadata"]["ownerReferences"][0]["uid"] == s.must("GET", at("copy", "deployments", "till"))["metadata"]["uid"], "owners are the new ones")
check(s.must("GET", at("copy", "services", "till"))["spec"]["clusterIP"] != service["spec"]["clusterIP"] and s.admin("GET", at("copy", "pods", "once"))[0] == 404,
      "addresses are given anew, and what had ended does not run again")
s.must("DELETE", "/api/v1/namespaces/copy")

# ---- into another cluster, by the bucket
s.must("DELETE", at("shop", "pods", "once"))
name = backup("create", "shop", *s3.flags, "--s3-passphrase", "sesame").split()[1]
check(name in backup("list", *s3.flags) and s3.names(".pack"), "it is saved into the bucket")
other.wait_ready()
check("FAILED" not in backup("restore", name, *s3.flags, "--s3-passphrase", "sesame", on=other), "and restored in another cluster")
check_copy("shop", other)
other.lose_power()

# ---- after a CRD was deleted
CRDS, TILLS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/", "/apis/example.com/v1/namespaces/custom/tills/"


def define_tills():
    s.must("POST", CRDS, {"metadata": {"name": "tills.example.com"}, "spec": {
        "group": "example.com", "scope": "Namespaced", "names": {"plural": "tills", "kind": "Till"},
        "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}]}})
    lan.until("the kind is served", lambda: s.admin("GET", TILLS)[0] == 200)


s.namespace("custom")
define_tills()
till = s.must("POST", TILLS, {"apiVersion": "example.com/v1", "kind": "Till", "metadata": {"name": "one"}})
s.must("POST", at("custom", "configmaps"), {"metadata": {"name": "part", "ownerReferences": [
    {"apiVersion": "example.com/v1", "kind": "Till", "name": "one", "uid": till["metadata"]["uid"]}]}})
backup("create", "custom", s.dir + "/custom.tar.gz")
s.must("DELETE", at("custom", "configmaps", "part"))
s.must("DELETE", CRDS + "tills.example.com")
lan.until("the CRD is gone", lambda: s.admin("GET", CRDS + "tills.example.com")[0] == 404 and s.admin("GET", TILLS)[0] == 404)
said = backup("restore", s.dir + "/custom.tar.gz")
check("FAILED" in said and "create its CRD and restore again" in said, "a restore names what it lacks")
define_tills()
check("FAILED" not in backup("restore", s.dir + "/custom.tar.gz"), "and then succeeds")
part = s.must("GET", at("custom", "configmaps", "part"))["metadata"]
check([owner["uid"] for owner in part.get("ownerReferences", [])] == [s.must("GET", TILLS + "one")["metadata"]["uid"]] and not part.get("annotations"),
      "an object of the first attempt gets its owner")

# ---- rights, and backups that lie
s.namespace("tenant", {"pod-security.kubernetes.io/enforce": "restricted"})


def config_of(token):
    with open(path := s.dir + "/" + secrets.token_hex(4), "w") as f:
        json.dump({"current-context": "c", "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}], "users": [{"name": "u", "user": {"token": token}}],
                   "clusters": [{"name": "c", "cluster": {"server": "https://127.0.0.1:6443", "certificate-authority": s.data + "/server/tls/server-ca.crt"}}]}, f)
    return path


def forged(claim, *members, objects=()):
    """A backup with one volume; members: what differs from an empty file."""
    def pack(mode, items):
        with tarfile.open(fileobj=(out := io.BytesIO()), mode=mode) as tar:
            for fields, data in items:
                info = tarfile.TarInfo()
                for field, value in {"size": len(data), **fields}.items():
                    setattr(info, field, value)
                tar.addfile(info, io.BytesIO(data))
        return out.getvalue()
    contents = {"format": 1, "namespace": {"metadata": {"name": "tenant"}}, "volumes": [{"claim": claim, "node": s.name}], "objects": [*objects, {
        "apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": claim, "uid": "1"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "16Mi"}}}}]}
    with open(path := "%s/%s.tar.gz" % (s.dir, claim), "wb") as f:
        f.write(pack("w:gz", [({"name": "backup.json"}, json.dumps(contents).encode()), ({"name": "volumes/%s.tar" % claim}, pack("w", [(m, b"") for m in members]))]))
    return path


tenant, viewer = config_of(s.account_token("tenant", "boss", "admin")), config_of(s.account_token("shop", "guest", "view"))
check("forbidden" in backup("create", "shop", s.dir + "/stolen", config=viewer) and not os.path.exists(s.dir + "/stolen"), "who may only look gets no data")
check("FAILED" in backup("restore", forged("link", {"name": "l", "type": tarfile.SYMTYPE, "linkname": s.dir}, {"name": "l/planted"}), config=tenant) and not os.path.exists(s.dir + "/planted"),
      "nothing is written through a link")
lan.until("a claim that has not got its data is taken away", lambda: s.admin("GET", at("tenant", "persistentvolumeclaims", "link"))[0] == 404)
binding = {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding", "metadata": {"name": "planted"},
           "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "cluster-admin"}}
said = backup("restore", forged("suid", {"name": "sh", "mode": 0o4755}, objects=[binding]))
check("lost set-id" in said, "where no pod may be root, no program becomes root's")
check("FAILED" in said and s.admin("GET", "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/planted")[0] == 404, "nothing is made outside the namespace, not even by an administrator")
# Where glibc would look for the list of its modules, after chroot(). To open a pipe there takes for ever.
pipes = [{"name": "usr/%s/gconv/gconv-modules" % lib, "type": tarfile.FIFOTYPE} for lib in ("lib/x86_64-linux-gnu", "lib/aarch64-linux-gnu", "lib/arm-linux-gnueabihf")]
if SANITIZED:
    skip_check("a sanitizer needs the shared glibc, whose iconv loads modules")
else:
    check("FAILED" not in backup("restore", forged("code", *pipes, {"name": "last", "pax_headers": {"path": "l\u00e4st"}}), config=tenant), "the node loads no code from an archive")

# ---- thawing. A holder by hand, and a client that never says that it is done.
s.must("POST", at("shop", "pods"), {"metadata": {"name": "holder"}, "spec": {**pod_spec(s.name, "", "left"), "containers": [
    {"name": "c", "image": "none", "imagePullPolicy": "Never", "command": ["skerry.io/volume-holder"]}]}})
lan.until("a holder has the volume", lambda: "ErrImageNeverPull" in json.dumps(s.must("GET", at("shop", "pods", "holder"))))
s.must("POST", at("shop", "pods"), {"metadata": {"name": "twice"}, "spec": {**pod_spec(s.name, ""), "containers": [
    {"name": "c", "image": "none", "imagePullPolicy": "Never", "command": ["skerry.io/volume-holder"]}],
    "volumes": [{"name": name, "persistentVolumeClaim": {"claimName": "left"}} for name in "ab"]}})
lan.until("another has one under two names", lambda: "ErrImageNeverPull" in json.dumps(s.must("GET", at("shop", "pods", "twice"))))
said = sh(*s.command("exec", "-i", "-n", "shop", "twice", "--", "save-1", "0"), input="", check=False, timeout=120)
check("a claim twice" in said.stderr, "nobody fills the node's disk with copies of one claim: " + said.stdout + said.stderr.strip())


def hold(limit_ms=600_000):
    """The client and the node's copier, when that has copied."""
    while True:
        client = subprocess.Popen(s.command("exec", "-i", "-n", "shop", "holder", "--", "save-1", str(limit_ms)), stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        atexit.register(client.kill)
        if client.stdout.readline() or limit_ms < 600_000:
            return client, int((sh("pgrep", "-P", str(s.process.pid), "-f", "__copy-volumes", check=False).stdout or "0").split()[0])
        assert time.monotonic() < give_up, client.stderr.read()


def thaws(what):
    before = number(left + "count")
    lan.until(what, lambda: not frozen() and number(left + "count") > before)


give_up = time.monotonic() + 300
client, _ = hold()
check(len(frozen()) == 1, "the pod that has the volume is frozen")
till = next(p for p in s.must("GET", at("shop", "pods"))["items"] if p["metadata"]["name"].startswith("till-"))
del till["metadata"]["resourceVersion"]
till["spec"]["ephemeralContainers"] = [{"name": "late", "image": "skerry.local/busybox:1", "imagePullPolicy": "Never", "command": ["true"]}]
s.must("PUT", at("shop", "pods", till["metadata"]["name"] + "/ephemeralcontainers"), till)


def late():
    return next((c["state"] for c in s.must("GET", at("shop", "pods", till["metadata"]["name"]))["status"].get("ephemeralContainerStatuses", [])), {})


lan.until("a container that is added to it waits, and none of the node's workers with it", lambda: "waiting" in late())
client.kill()
thaws("it is thawed when the client dies")
lan.until("and then that container runs", lambda: "terminated" in late())
os.kill(hold()[1], signal.SIGKILL)
thaws("when the copier is killed")
poll(lambda: b"freeze-limit" in hold(200)[0].stderr.read())
thaws("when the time is up")
hold()
s.kill()
thaws("when the node's skerry is killed")
s.start()
copier = hold()[1]
os.kill(copier, signal.SIGSTOP), s.kill(), os.kill(copier, signal.SIGKILL)
s.start()
thaws("and when both are, at the next start")
done()
