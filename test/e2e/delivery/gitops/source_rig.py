"""For the tests of Sources: a server, a git server, and Sources that are fetched when the test says so."""
import base64, hashlib, itertools, os, sys

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "../../security"))
from git_server import GitServer
from lib import Server, check, poll

TOOLS = os.path.abspath(os.environ.get("TEST_TOOLS", "build/test-tools"))
server = Server()
git = GitServer(server.dir + "/git")
names = ("n%d" % n for n in itertools.count())


def sha256(content):
    return hashlib.sha256(content.encode() if isinstance(content, str) else content).hexdigest()


def tree_digest(files):
    return sha256("".join(f"{sha256(files[path])} {len(files[path])} {path}\n" for path in sorted(files)))


def basic(both):
    return "Basic " + base64.b64encode(both.encode()).decode()


def secret(data, ns="kube-system"):
    name = next(names)
    server.must("POST", f"/api/v1/namespaces/{ns}/secrets", {"metadata": {"name": name}, "stringData": data})
    return {"name": name}


class Source:
    def __init__(self, ns="kube-system", **spec):
        self.name, collection = next(names), f"/apis/skerry.io/v1/namespaces/{ns}/sources"
        self.path = f"{collection}/{self.name}"
        poll(lambda: server.admin("GET", collection)[0] == 200)
        server.must("POST", collection, {"apiVersion": "skerry.io/v1", "kind": "Source", "metadata": {"name": self.name}, "spec": {"interval": "1h", **spec}})

    def status(self):
        return server.must("GET", self.path).get("status", {})

    def sync(self, **spec):
        token = next(names)
        server.patch(self.path, {"metadata": {"annotations": {"skerry.io/sync": token}}, "spec": spec})
        assert poll(lambda: self.status().get("lastHandledSync") == token), server.tail()
        return self

    def expect(self, what, reason="Succeeded", files=None, says="", **fields):
        status = poll(self.status)
        ready = status["conditions"][0]
        fields.update({"digest": tree_digest(files)} if files else {})
        holds = ready["reason"] == reason and says in ready["message"] and all(status.get(name) == value for name, value in fields.items())
        check(holds, what + ("" if holds else f": {status}"))
        return self

    def delete(self):
        server.must("DELETE", self.path)
