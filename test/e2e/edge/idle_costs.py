"""What an idle node costs: packets counted at the switch, sectors at a disk of its own. For quiet_test.py and test/bench/quiet.py."""
import os, sys
sys.path.insert(1, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../control/servers"))
from servers import *
from pods import shell


class Cable:
    """The IP packets between a machine and some others, both ways, also those that are dropped then."""

    def __init__(self, machine, others):
        self.lan, self.chain = machine.lan, "count_" + machine.plug
        them = "{ %s }" % ", ".join(other.host for other in others)
        self.lan.nft("add chain bridge cuts {c} {{ type filter hook prerouting priority 0; }};"
                     "add rule bridge cuts {c} ip saddr {m} ip daddr {o} counter;"
                     "add rule bridge cuts {c} ip saddr {o} ip daddr {m} counter".format(c=self.chain, m=machine.host, o=them))

    def bytes(self):
        words = sh("nsenter", "--net=/run/netns/" + self.lan.switch, "nft", "list", "chain", "bridge", "cuts", self.chain).stdout.split()
        return sum(int(words[i + 1]) for i, word in enumerate(words) if word == "bytes")


class Disk:
    """ext4 on a loop device, as the data directory of a machine that does not run yet. Its pods' logs go there, too."""

    def __init__(self, machine):
        self.machine, image = machine, machine.dir + "/disk"
        sh("truncate", "-s", "1G", image)
        sh("mkfs.ext4", "-q", "-b", "4096", "-E", "lazy_itable_init=0,lazy_journal_init=0", image)
        sh("mount", "-o", "loop", image, machine.data)
        machine.disk_mb = 1024  # so that it is unmounted
        os.chmod(machine.data, 0o700)
        os.mkdir(machine.data + "/log")
        os.symlink(machine.data + "/log", machine.dir + "/log")
        self.stat = "/sys/dev/block/%d:%d/stat" % (os.major(os.stat(machine.data).st_dev), os.minor(os.stat(machine.data).st_dev))

    def bytes(self):
        """With what skerry has printed, which a journal would write."""
        with open(self.stat) as f:
            return int(f.read().split()[6]) * 512 + os.path.getsize(self.machine.log)

    def settle(self):
        sh("sync", "-f", self.machine.data)


def ordinary_pods(server, node, count):
    """Each with a token, a ConfigMap and two probes, behind a Service. Returns when all are ready."""
    server.namespace(node.name)
    base = "/api/v1/namespaces/" + node.name
    server.must("POST", base + "/configmaps", {"metadata": {"name": "prices"}, "data": {"index.html": "tea 2"}})
    server.must("POST", base + "/services", {"metadata": {"name": "till"}, "spec": {"selector": {"app": "till"}, "ports": [{"port": 8080}]}})
    for i in range(count):
        till = shell("exec httpd -f -p 8080 -h /prices", volumeMounts=[{"name": "prices", "mountPath": "/prices"}],
                     readinessProbe={"httpGet": {"port": 8080}, "timeoutSeconds": 30},
                     livenessProbe={"exec": {"command": ["true"]}, "periodSeconds": 30, "timeoutSeconds": 30})
        server.must("POST", base + "/pods", {"metadata": {"name": "till-%d" % i, "labels": {"app": "till"}}, "spec": {
            "nodeName": node.name, "terminationGracePeriodSeconds": 0, "containers": [till], "volumes": [{"name": "prices", "configMap": {"name": "prices"}}]}})

    def ready():
        pods = server.must("GET", base + "/pods")["items"]
        return sum(c["type"] == "Ready" and c["status"] == "True" for p in pods for c in p["status"].get("conditions", []))
    node.lan.until("%d pods are ready on %s" % (count, node.name), lambda: ready() == count)
