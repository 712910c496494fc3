"""A real registry (Debian's docker-registry) on the test's own machine of a Lan, and images to put into it."""
import gzip, hashlib, io, re, tarfile, os, sys
sys.path.insert(1, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../control/servers"))
from servers import *

PASSWORD_HASH = "$2b$04$GSX3/r7ylnC9hprDMdRJz.w7nQxTEmLh44Q1TJzGTPOLHlRYCXXii"  # of "secret"
OCI = "application/vnd.oci.image."


def digest(data):
    return "sha256:" + hashlib.sha256(data).hexdigest()


def tar_of(files):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as tar:
        for name, data in files.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(data)
            tar.addfile(entry, io.BytesIO(data))
    return out.getvalue()


with tarfile.open(IMAGES + "/busybox.tar") as archive:
    _about = json.load(archive.extractfile("manifest.json"))[0]
    BUSYBOX = [archive.extractfile(name).read() for name in _about["Layers"]]
    CONFIG = json.load(archive.extractfile(_about["Config"]))


class Image:
    """One more layer on busybox, which all nodes have."""

    def __init__(self, name, tar, claims=None):
        self.name, self.tar, self.blob = name, tar, gzip.compress(tar, 6)
        self.config = json.dumps(CONFIG | {"history": [], "rootfs": {"type": "layers", "diff_ids": CONFIG["rootfs"]["diff_ids"] + [digest(claims or tar)]}}).encode()

    def save(self, path):
        layers = {"%d.tar" % i: tar for i, tar in enumerate(BUSYBOX + [self.tar])}
        about = [{"Config": "config.json", "RepoTags": [self.name], "Layers": list(layers)}]
        with open(path, "wb") as f:
            f.write(tar_of(layers | {"config.json": self.config, "manifest.json": json.dumps(about).encode()}))
        return path


class Registry:
    def __init__(self, port, private=False):
        self.port, self.host, self.dir = port, "%s:%d" % (IP, port), os.path.join(BASE, "r" + secrets.token_hex(4))
        os.makedirs(self.dir)
        settings = {"version": "0.1", "log": {"level": "error"}, "storage": {"filesystem": {"rootdirectory": self.dir}}, "http": {"addr": self.host}}
        if private:
            settings["auth"] = {"htpasswd": {"realm": "test", "path": self.dir + "/users"}}
        for name, text in ("users", "user:" + PASSWORD_HASH), ("config.yaml", json.dumps(settings)):
            with open(self.dir + "/" + name, "w") as f:
                f.write(text + "\n")
        self.process = subprocess.Popen([IMAGES + "/../bin/docker-registry", "serve", self.dir + "/config.yaml"], stdout=open(self.dir + "/log", "w"),
                                        stderr=subprocess.DEVNULL)
        atexit.register(lambda: (self.process.kill(), self.process.wait(), shutil.rmtree(self.dir)))
        self.table = "inet registry%d" % port
        sh("nft", "add table %s; add chain %s out { type filter hook output priority 0; }" % (self.table, self.table))

    def call(self, method, path, body=None, kind="application/octet-stream"):
        h = http.client.HTTPConnection(IP, self.port, timeout=120)
        h.request(method, path, body, {"Content-Type": kind, "Authorization": "Basic " + base64.b64encode(b"user:secret").decode()})
        answer = h.getresponse()
        assert answer.status // 100 == 2, answer.read()
        return answer.headers

    def push(self, name, tar, claims=None):
        assert poll(lambda: socket.socket().connect_ex((IP, self.port)) == 0)
        image, (repository, tag) = Image(self.host + "/" + name, tar, claims), name.split(":")

        def blob(data, kind):
            place = self.call("POST", "/v2/%s/blobs/uploads/" % repository)["Location"]
            self.call("PUT", place[place.index("/v2/"):] + "&digest=" + digest(data), data)
            return {"mediaType": OCI + kind, "digest": digest(data), "size": len(data)}
        manifest = json.dumps({"schemaVersion": 2, "mediaType": OCI + "manifest.v1+json", "config": blob(image.config, "config.v1+json"),
                               "layers": [blob(tar, "layer.v1.tar") for tar in BUSYBOX] + [blob(image.blob, "layer.v1.tar+gzip")]}).encode()
        self.call("PUT", "/v2/%s/manifests/%s" % (repository, tag), manifest, OCI + "manifest.v1+json")
        image.by_digest = "%s/%s@%s" % (self.host, repository, digest(manifest))
        return image

    def downloads(self, image, *machines):
        """(status, bytes) of each time that one of them was sent the image's own layer."""
        with open(self.dir + "/log") as log:
            found = re.findall(r'^(\S+) .*"GET \S+/blobs/%s \S+ (20\d) (\d+)' % digest(image.blob), log.read(), re.M)
        return [(int(status), int(size)) for who, status, size in found if who in [m.host for m in machines]]

    def cut(self, *machines, after_bytes=0):
        """What it sends them is dropped."""
        for m in machines:
            sh("nft", "add rule %s out ip daddr %s tcp sport %d %s drop" % (self.table, m.host, self.port, "quota over %d bytes" % after_bytes if after_bytes else ""))

    def heal(self):
        sh("nft", "flush chain %s out" % self.table)

    def secret(self, name, password="secret"):
        return {"metadata": {"name": name}, "type": "kubernetes.io/dockerconfigjson",
                "stringData": {".dockerconfigjson": json.dumps({"auths": {self.host: {"username": "user", "password": password}}})}}


def pod_spec(image, secret=None, command="exec sleep 999", **more):
    return {"containers": [{"name": "main", "image": image, "command": ["sh", "-c", command]}], "terminationGracePeriodSeconds": 0,
            "imagePullSecrets": [{"name": secret}] if secret else []} | more


def run_pod(server, node, image, **options):
    """Its name."""
    return server.must("POST", PODS, {"metadata": {"generateName": "pod-"}, "spec": pod_spec(image, nodeName=node.name, **options)})["metadata"]["name"]


def state_of(server, pod):
    """ "running", or the reason and message with which it waits."""
    state = (server.must("GET", PODS + "/" + pod)["status"].get("containerStatuses") or [{}])[0].get("state", {})
    return "running" if "running" in state else "%(reason)s: %(message)s" % ({"reason": "", "message": ""} | state.get("waiting", {}))


def log_of(machine):
    with open(machine.log, errors="replace") as f:
        return f.read()
