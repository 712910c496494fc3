"""A real etcd on the test's own machine of a Lan (servers.py), and executables of other versions."""
import re, urllib.request
from servers import *
from lib.versions import other_version as other_version

ETCD = os.environ.get("ETCD") or shutil.which("etcd", path=os.environ.get("TEST_TOOLS", "build/test-tools") + "/bin") or "etcd"
SECRETS = "/api/v1/namespaces/default/secrets"


def scratch():
    folder = os.path.join(BASE, "e" + secrets.token_hex(4))
    os.makedirs(folder)
    atexit.register(shutil.rmtree, folder, ignore_errors=True)
    return folder


class Etcd:
    """`tls`: it wants a client's certificate, too. `flags` are those with which a server reaches it."""

    def __init__(self, *flags, tls=False):
        self.dir, self.url, self.context, self.flags = scratch(), "%s://%s:2379" % ("https" if tls else "http", IP), None, []
        self.argv = [ETCD, "--data-dir", self.dir + "/data", "--listen-client-urls", self.url, "--advertise-client-urls", self.url,
                     "--heartbeat-interval", "10", "--election-timeout", "100", *flags]
        if tls:
            cert, key = self.dir + "/etcd.crt", self.dir + "/etcd.key"
            sh("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=etcd", "-addext",
               "subjectAltName=IP:%s,IP:127.0.0.1" % IP, "-out", cert, "-keyout", key)
            self.argv += ["--cert-file", cert, "--key-file", key, "--trusted-ca-file", cert, "--client-cert-auth"]
            self.flags = ["--datastore-cafile", cert, "--datastore-certfile", cert, "--datastore-keyfile", key]
            self.context = ssl.create_default_context(cafile=cert)
            self.context.load_cert_chain(cert, key)
        self.token = None
        self.start()
        atexit.register(self.kill)

    def start(self):
        self.process = subprocess.Popen(self.argv, stdout=open(self.dir + "/log", "a"), stderr=subprocess.STDOUT)

        def serves():
            try:
                return self.ask("maintenance/status").get("leader")
            except UNREACHABLE:
                return False
        if not poll(serves):
            raise RuntimeError("etcd does not serve\n" + open(self.dir + "/log").read()[-2000:])

    def kill(self):
        self.process.kill()
        self.process.wait()

    def ask(self, method, **body):
        request = urllib.request.Request(self.url + "/v3/" + method, json.dumps(body).encode(), {"Authorization": self.token} if self.token else {})
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=self.context))
        return json.load(opener.open(request, timeout=60))

    def put(self, key, value):
        self.ask("kv/put", key=base64.b64encode(key).decode(), value=base64.b64encode(value).decode())

    def everything(self):
        found = self.ask("kv/range", key="AA==", range_end="AA==").get("kvs", [])
        return {base64.b64decode(kv["key"]): base64.b64decode(kv.get("value", "")) for kv in found}


def refusal(machine, *flags, kind="server", **options):
    """What a server says that ends by itself; "" if it does not."""
    before = os.path.getsize(machine.log)
    machine.run(kind, *flags, wait=False, **options)
    ended = poll(lambda: not machine.alive(), 120)
    machine.kill()
    with open(machine.log, errors="replace") as f:
        f.seek(before)
        return f.read() if ended else ""


def revision(thing):
    return int(thing["metadata"]["resourceVersion"])


def works(server, name):
    """Whether controllers run in its cluster."""
    poll(lambda: server.ask("POST", "/api/v1/namespaces", {"metadata": {"name": name}})[0] in (201, 409))
    return poll(lambda: server.ask("GET", "/api/v1/namespaces/%s/serviceaccounts/default" % name)[0] == 200)
