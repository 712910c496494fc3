"""Machines of test/e2e/control/servers/servers.py whose data directory is a memory card: ext4 on a loop device, which loses with the
power what was not synced, can be full, and can rot."""
import os, sys
sys.path.insert(1, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../control/servers"))
from servers import *
import pods, struct

own_mounts()
MI = 1 << 20


class CardBox(Machine):
    """Its logs are on the card too; `out` is not, and is for pods to tell what they saw."""

    def __init__(self, lan, name, card_mb=256):
        super().__init__(lan, name)
        self.slot, self.out, self.images = self.dir + "/slot", self.dir + "/out", self.dir + "/images"
        for folder in (self.slot, self.out, self.images):
            os.mkdir(folder)
        sh("mount", "-t", "tmpfs", "-o", "size=%dm" % (card_mb + 8), "tmpfs", self.slot)
        # Nothing is kept for root: so is a pod.
        sh("mkfs.ext4", "-q", "-m0", "-b4096", "-Jsize=4", self.slot + "/card", "%dM" % card_mb)
        self.insert()
        os.symlink(self.data + "/log", self.dir + "/log")
        os.mkdir(self.data + "/log")

    def insert(self):
        # Always a new device: a file system that was cut off may linger on the old one.
        device = sh("losetup", "--find", "--show", self.slot + "/card").stdout.strip()
        try:
            sh("mount", "-o", "noatime,noauto_da_alloc,commit=600", device, self.data)
        finally:
            sh("losetup", "--detach", device)  # once it is unmounted

    def set_up(self, *argv, **options):
        super().set_up(*argv, **options)
        self.argv = [self.images if word == IMAGES else word for word in self.argv]

    def give_image(self):
        shutil.copy(IMAGES + "/busybox.tar", self.images)
        return self

    def sync(self):
        sh("sync", "-f", self.data)

    def cut_power(self):
        card, said = os.open(self.data, os.O_RDONLY), os.path.getsize(self.log)
        fcntl.ioctl(card, 0x8004587d, struct.pack("I", 2))  # shut down without flushing the journal
        os.close(card)
        Server.lose_power(self)
        os.truncate(self.log, said)  # it has outlived its card by a moment, and took reads that failed for damage
        sh("umount", "--lazy", self.data)
        self.insert()
        self.clear_memory()

    def clear_memory(self):
        """Mounts, links and control groups go as with a boot. Of the card this knows nothing."""
        if self.node:
            sh(*self.inside, SKERRY, "killall", *[self.dir + "/nothing" if word == self.data else word for word in self.own])

    def switch_off(self):
        self.stop()
        self.sync()
        self.cut_power()

    def said(self):
        return open(self.log, errors="replace").read()

    def told(self, name):
        """The lines that pods have written to a file of /out."""
        return open(self.out + "/" + name).read().split("\n")[:-1] if os.path.exists(self.out + "/" + name) else []

    def pod(self, script, **container):
        """The spec of one that runs here and has /out and /scratch."""
        mounts = [{"name": "out", "mountPath": "/out"}, {"name": "scratch", "mountPath": "/scratch"}]
        return {"nodeSelector": {"kubernetes.io/hostname": self.name}, "tolerations": [{"operator": "Exists"}], "terminationGracePeriodSeconds": 0,
                "automountServiceAccountToken": False, "containers": [pods.shell(script, volumeMounts=mounts, **container)],
                "volumes": [{"name": "out", "hostPath": {"path": self.out}}, {"name": "scratch", "emptyDir": {}}]}

    def close(self):
        if self.process:
            self.lose_power()
            self.process = None
        for mounted in (self.data, self.dir + "/slot"):
            sh("umount", "--lazy", mounted, check=False)
        super().close()


def rot(path, at, bits=4):
    """Flips bits of a byte as a card does it: the file's times stay. `at`: an offset, or what stands there."""
    before = os.stat(path)
    with open(path, "r+b") as file:
        at = at if isinstance(at, int) else file.read().index(at)
        byte = os.pread(file.fileno(), 1, at)[0]
        os.pwrite(file.fileno(), bytes([byte ^ bits]), at)
    os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))


def sleepers():
    """The processes `sleep <number>` of this whole machine, by their number."""
    found = {}
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            words = open("/proc/%s/cmdline" % pid, "rb").read().split(b"\0")
        except OSError:
            continue
        if len(words) == 3 and words[0] == b"sleep" and words[1].isdigit():
            found.setdefault(int(words[1]), []).append(int(pid))
    return found


def own_numbers():
    """The first of a thousand that no other test sleeps for."""
    return 10**9 + secrets.randbelow(10**6) * 1000
