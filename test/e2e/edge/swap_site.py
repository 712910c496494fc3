"""A shop of three boxes that keep each other's estates, and its server: for swap_test.py and test/bench/swap.py."""
import io, hashlib, os, sys, tarfile
sys.path.insert(1, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../control/servers"))
from servers import *

BUSYBOX, OWN_IMAGE = "skerry.local/busybox:1", "skerry.local/only-here:1"


def tar_of(files):
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as tar:
        for name, data in files.items():
            item = tarfile.TarInfo(name)
            item.size = len(data)
            tar.addfile(item, io.BytesIO(data))
    return packed.getvalue()


def write_own_image(path):
    """Busybox and two layers, of which the second hides a file and a folder of the first."""
    with tarfile.open(IMAGES + "/busybox.tar") as tar:
        about = json.load(tar.extractfile("manifest.json"))[0]
        config, layers = json.load(tar.extractfile(about["Config"])), [tar.extractfile(about["Layers"][0]).read()]
    layers += [tar_of({"own/stays": b"1", "own/goes": b"2", "own/folder/goes": b"3"}), tar_of({"own/.wh.goes": b"", "own/folder/.wh..wh..opq": b""})]
    config["rootfs"]["diff_ids"] = ["sha256:" + hashlib.sha256(layer).hexdigest() for layer in layers]
    files = {"%d/layer.tar" % i: layer for i, layer in enumerate(layers)}
    files["manifest.json"] = json.dumps([{"Config": "config.json", "RepoTags": [OWN_IMAGE], "Layers": list(files)}]).encode()
    open(path, "wb").write(tar_of({**files, "config.json": json.dumps(config).encode()}))


class Site:
    """`till` is the box that dies. No other has an image but `peer`, which has busybox."""

    def __init__(self, *settings):
        own_mounts()
        self.lan = Lan()
        self.server = self.lan.machine("server").run("server")
        self.token = self.server.join_token()
        self.till, self.peer, self.third = boxes = [self.lan.machine(name) for name in ("till", "peer", "third")]
        self.storage, self.deaths = self.server.dir + "/storage-of-till", 0
        for box in boxes:
            os.makedirs(box.dir + "/images")
        write_own_image(self.till.dir + "/images/own.tar")
        shutil.copy(IMAGES + "/busybox.tar", self.peer.dir + "/images")
        self.start(self.till, "--token", self.token, "--node-label", "role=till", "--default-local-storage-path", self.storage)
        self.start(self.peer, "--token", self.token)
        self.start(self.third, "--token", self.token)
        self.until("three boxes are ready", lambda: all(self.server.is_ready(box) for box in boxes))
        enabled = self.server.skerry("swap", "enable", "till", "peer", "third", *settings)
        assert enabled.returncode == 0, enabled.stderr
        self.code = enabled.stdout.strip()

    def until(self, what, holds):
        return self.lan.until(what, holds)

    def start(self, box, *flags):
        box.set_up("agent", "--server", self.server.url, *flags)
        box.argv[box.argv.index("--images-dir") + 1] = box.dir + "/images"
        box.start()
        return box

    def blank(self, *flags, offline=False):
        """A machine with another name and address, and nothing on its disk."""
        spare = self.lan.machine("spare-%d" % len(self.lan.machines))
        if offline:
            self.lan.cut([spare], [self.server])
        return self.start(spare, *flags)

    def dies(self, box):
        """With its disk: all machines of a test see one file system."""
        box.lose_power()
        self.deaths += 1
        os.rename(self.storage, "%s-dead-%d" % (self.storage, self.deaths))

    def pod(self, name, script, claims=(), ns="default", node=None, **more):
        for claim in claims:
            self.server.must("POST", "/api/v1/namespaces/%s/persistentvolumeclaims" % ns, {"metadata": {"name": claim}, "spec": {
                "storageClassName": "replicated", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "128Mi"}}}})
        container = {"name": "main", "image": BUSYBOX if node else OWN_IMAGE, "command": ["sh", "-c", script],
                     "volumeMounts": [{"name": claim, "mountPath": "/" + claim} for claim in claims], **more}
        spec = {"containers": [container], "terminationGracePeriodSeconds": 0, **({"nodeName": node} if node else {"nodeSelector": {"role": "till"}}),
                "volumes": [{"name": claim, "persistentVolumeClaim": {"claimName": claim}} for claim in claims]}
        pod = {"metadata": {"name": name, "labels": {"app": name}}, "spec": spec}
        assert poll(lambda: self.server.admin("POST", "/api/v1/namespaces/%s/pods" % ns, pod)[0] == 201)  # its service account may be late

    def run_in(self, box, pod, script):
        """What it prints; None if it fails."""
        ran = sh(*box.inside, SKERRY, "exec", *box.own, pod, "--", "sh", "-c", script, check=False, timeout=120)
        return ran.stdout.strip() if ran.returncode == 0 else None

    def ready_pods(self, box):
        """By the box's own word; at first an heir's is that of the box before, so they have to run there, too."""
        running = sh(*box.inside, SKERRY, "ps", *box.own, check=False).stdout.splitlines()
        try:
            with socket.socket(socket.AF_UNIX) as connection:
                connection.connect(box.dir + "/run/api.sock")
                asked = http.client.HTTPConnection("node")
                asked.sock = connection
                asked.request("GET", "/api/v1/pods")
                pods = json.load(asked.getresponse()).get("items") or []
        except UNREACHABLE:
            return set()
        return {p["metadata"]["name"] for p in pods if any(p["metadata"]["name"] in row.replace("/", " ").split() for row in running)
                and any(c["type"] == "Ready" and c["status"] == "True" for c in p["status"].get("conditions", []))}

    def ledger(self, box):
        path = box.data + "/agent/estate/ledger.json"
        return json.load(open(path)) if os.path.exists(path) else {}

    def shelf(self, keeper):
        return keeper.data + "/agent/estate/kept/till"

    def at_rest(self, box, claims, seconds=1.0):
        """Both keepers have `box` with so many volumes, and for a while nothing has been written, there or here."""
        def written():
            return [(path, os.stat(path).st_mtime_ns) for path in (self.shelf(self.peer) + "/head", self.shelf(self.third) + "/chunks",
                                                                   box.data + "/agent/estate/ledger.json")]
        ledger = self.ledger(box)
        if ledger.get("state") != "kept by peer, third" or sum("claim" in part for part in ledger["parts"].values()) != claims:
            return False
        before = written()
        time.sleep(seconds)
        return before == written()

    def has_copied(self, box, claim):
        """Is the ledger's stamp that of the files as they are now (ops/replace/volume_files.h)?"""
        def stamp(path):
            st = os.lstat(path)
            return b"%d %d %d %d " % (st.st_ino, st.st_size, *divmod(st.st_ctime_ns, 10**9))

        def walk(top, folder):
            for entry in os.scandir(top + folder):
                yield (folder + "/" + entry.name).encode() + stamp(entry.path)
                if entry.is_dir(follow_symlinks=False):
                    yield from walk(top, folder + "/" + entry.name)
        for key, part in self.ledger(box).get("parts", {}).items():
            if part.get("claim") == claim:
                top = key[len("volume"):] + "/."
                digest = hashlib.sha256(stamp(top) + b"".join(walk(top, ""))).digest()
                return part.get("stamp") == "packs:" + base64.urlsafe_b64encode(digest).decode().rstrip("=")

    def add_file_at_once(self, box, claim, name, content):
        """A file that grew during a copy would freeze its pod, and the node would then wait ten times as long before the next one."""
        key = next(key for key, part in self.ledger(box)["parts"].items() if part.get("claim") == claim)
        volume = os.open(key[len("volume"):], os.O_RDONLY | os.O_DIRECTORY)
        with open(os.open(".", os.O_TMPFILE | os.O_WRONLY, 0o644, dir_fd=volume), "wb") as file:
            file.write(content)
            file.flush()
            os.link("/proc/self/fd/%d" % file.fileno(), name, dst_dir_fd=volume, follow_symlinks=True)
        os.close(volume)

    def copied(self, box, claim):
        """What changes with each copy of that volume."""
        return next((part["chunks"] for part in self.ledger(box).get("parts", {}).values() if part.get("claim") == claim), None)
