"""A server, and a box in a shop that a person can walk up to: for on_site_test.py and offline_test.py."""
import contextlib, os, sys
sys.path.insert(1, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../control/servers"))
from servers import *

APPS, BOOKS = "/apis/apps/v1/namespaces/default/", "/api/v1/namespaces/kube-node-lease/configmaps/on-site."
NOBODY = 65534


def pod_spec(script, **container):
    return {"terminationGracePeriodSeconds": 0,
            "containers": [{"name": "c", "image": "skerry.local/busybox:1", "command": ["sh", "-c", script], **container}]}


def is_ready(pod):
    return any(c["type"] == "Ready" and c["status"] == "True" for c in pod["status"].get("conditions", []))


@contextlib.contextmanager
def network_of(machine):
    """Sockets that this thread opens meanwhile are that machine's."""
    own, there = os.open("/proc/thread-self/ns/net", os.O_RDONLY), os.open("/run/netns/" + machine.net_name, os.O_RDONLY)
    libc.setns(there, CLONE_NEWNET)
    try:
        yield
    finally:
        libc.setns(own, CLONE_NEWNET)
        os.close(own), os.close(there)


class Shop:
    def __init__(self):
        self.lan = Lan()
        self.server = self.lan.machine("server").run("server")
        self.box = self.lan.agent(self.server, name="box")
        self.people = self.box.dir + "/people"
        os.mkdir(self.people)
        for folder in (self.box.dir, self.people):
            os.chmod(folder, 0o755)

    def until(self, what, holds):
        return require(what, holds, 120, lambda: self.local("get", "pods,events", "-o", "wide")[1] + self.server.explain() + self.lan.explain())

    def workload(self, kind, name, spec, **more):
        labels = {"app": name}
        self.server.must("POST", APPS + kind, {"metadata": {"name": name}, "spec": {
            "selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": spec}, **more}})

    def service(self, name):
        return self.server.must("POST", "/api/v1/namespaces/default/services", {"metadata": {"name": name}, "spec": {
            "selector": {"app": name}, "ports": [{"port": 80, "targetPort": 8080}]}})["spec"]["clusterIP"]

    def bind(self, user, role):
        self.server.must("POST", "/apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings", {
            "metadata": {"name": user.replace(":", "-")}, "subjects": [{"kind": "User", "name": user}],
            "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": role}})

    def person(self, name, authority="client-ca"):
        """A kubeconfig with a client certificate."""
        base, ca = self.people + "/" + name, self.server.data + "/server/tls/" + authority
        sh("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", base + ".key", "-out", base + ".crt",
           "-subj", "/CN=" + name, "-CA", ca + ".crt", "-CAkey", ca + ".key", "-addext", "basicConstraints=CA:FALSE", "-days", "2")
        user = {"client-%s-data" % key: base64.b64encode(open(base + suffix, "rb").read()).decode() for key, suffix in (("certificate", ".crt"), ("key", ".key"))}
        with open(base, "w") as f:
            json.dump({"apiVersion": "v1", "kind": "Config", "current-context": "c", "clusters": [{"name": "c", "cluster": {"server": self.server.url}}],
                       "users": [{"name": name, "user": user}], "contexts": [{"name": "c", "context": {"cluster": "c", "user": name}}]}, f)
        os.chmod(base, 0o644)

    def local(self, *argv, who=None, env={}, box=None, **options):
        """`skerry kubectl --local` by root, or by a person who is not: (exit code, all that it prints, its output alone)."""
        # By descriptors: the folders above these may be root's alone.
        program, folder = os.open(SKERRY, os.O_RDONLY), os.open((box or self.box).dir, os.O_RDONLY)
        home = "/proc/self/fd/%d" % folder
        env = {"SKERRY_RUN_DIR": home + "/run", "KUBECONFIG": home + "/people/" + (who or "none"), "PATH": os.environ["PATH"], **env}
        try:
            ended = sh("skerry", "kubectl", "--local", *argv, executable="/proc/self/fd/%d" % program, pass_fds=(program, folder), env=env, cwd="/",
                       check=False, timeout=150, **({"user": NOBODY, "group": NOBODY, "extra_groups": []} if who else {}), **options)
        finally:
            os.close(program), os.close(folder)
        return ended.returncode, ended.stdout + ended.stderr, ended.stdout

    def do(self, *argv, **options):
        code, text, out = self.local(*argv, **options)
        if code != 0:
            raise RuntimeError("kubectl --local %s: %s\n%s" % (" ".join(argv), text, self.lan.explain()))
        return out

    def pods(self, app):
        """As the box has them."""
        code, _, out = self.local("get", "--raw", PODS + "?labelSelector=app%3D" + app)
        return json.loads(out)["items"] if code == 0 else []

    def ready(self, app, count):
        """Exactly so many, and all ready: then those."""
        pods = self.pods(app)
        return pods if len(pods) == count and all(is_ready(pod) for pod in pods) else None

    def fetch(self, address, host="x", timeout=2):
        """From the box itself; None if nothing answers."""
        try:
            h = http.client.HTTPConnection(address, 80, timeout=timeout)
            with network_of(self.box):
                h.request("GET", "/", headers={"Host": host})
            answer = h.getresponse()
            return answer.read().decode().strip() if answer.status == 200 else None
        except UNREACHABLE:
            return None
