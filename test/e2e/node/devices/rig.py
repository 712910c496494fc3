"""For the tests of this folder: a server with its node, a kubelet directory and a CDI directory of their own."""
import json, os, secrets, sys

sys.path += [os.path.join(os.path.dirname(os.path.abspath(__file__)), "../..", folder) for folder in ("security", "storage/plugins")]
import lib, pods

PODS = "/api/v1/namespaces/default/pods"


class Rig(lib.Server):
    def __init__(self):
        home = os.path.join(lib.BASE, "d" + secrets.token_hex(3))
        self.cdi = home + "/cdi"
        for folder in (self.cdi, home + "/data/kubelet/device-plugins"):
            os.makedirs(folder)
        self.kubelet = "/proc/%d/fd/%d/data/kubelet" % (os.getpid(), os.open(home, os.O_RDONLY))  # the path of a socket has 107 bytes, whatever TMPDIR is
        super().__init__("--cdi-dir", self.cdi, node=True, data=home)
        self.wait_node()
        self.account_token()

    def pod(self, name, *containers, **spec):
        code, answer = pods.make(self, name, *containers, **{"restartPolicy": "Always", **spec})
        assert code == 201, answer

    def status(self, name):
        return self.must("GET", PODS + "/" + name)["status"]

    def says(self, name, text):
        return text in json.dumps(self.status(name))

    def events(self):
        return "\n".join("%s %s: %s" % (e["involvedObject"]["name"], e["reason"], e["message"]) for e in self.must("GET", "/api/v1/events")["items"])

    def output(self, name, container="c"):
        """The words that a container of `staying` has printed."""
        def whole():
            code, text = self.admin("GET", "%s/%s/log?container=%s" % (PODS, name, container), raw=True)
            return code == 200 and text.endswith(b"end\n") and text.decode().split()
        return self.until("%s/%s has run" % (name, container), whole)[:-1]

    def write_cdi(self, name, **edits):
        with open("%s/%s.json" % (self.cdi, name), "w") as f:
            json.dump({"cdiVersion": "0.7.0", "kind": "example.com/test", "devices": [{"name": name, "containerEdits": edits}]}, f)
        return "example.com/test=" + name


def staying(script, **container):
    return pods.shell(script + "; echo end; exec sleep 3600", **container)
