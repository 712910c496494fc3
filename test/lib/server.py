"""For the tests in Python, also those of other folders: a Skerry server of one's own in a network namespace of one's own, and plain HTTPS to it.

    SKERRY=path/to/skerry python3 test/e2e/security/NAME_test.py      exit 0: safe; 1: somebody got in; 2: could not be tried

Needs root (network namespaces). Everything lives below a folder in $TMPDIR and is taken away at the end.
"""
import atexit, base64, ctypes, fcntl, glob, http.client, json, os, pathlib, secrets, shutil, signal, socket, ssl, subprocess, sys, threading, time

from . import connections as _connections

SKERRY = os.environ.get("SKERRY", "build/release/skerry")
BASE = os.path.join(os.environ.get("TMPDIR", "/tmp"), "skerry-security")
IMAGES = os.path.join(os.environ.get("TEST_TOOLS", "build/test-tools"), "images")
IP = "10.98.7.2"
MERGE = {"Content-Type": "application/merge-patch+json"}
CLONE_NEWNET, CLONE_NEWNS = 0x40000000, 0x20000
libc = ctypes.CDLL(None, use_errno=True)
SANITIZED = bool(os.environ.get("SANITIZER"))


def could_not(kind, value, trace):
    import traceback
    traceback.print_exception(kind, value, trace)
    atexit._run_exitfuncs()
    sys.stdout.flush()
    os._exit(2)


sys.excepthook = could_not
signal.signal(signal.SIGTERM, lambda *_: sys.exit(2))  # so that what was started is taken down then, too


def sh(*argv, check=True, **kw):
    return subprocess.run(argv, check=check, capture_output=True, text=True, **kw)


failures = []
_checked = []
_contexts = {}


def _thread_failed(error):
    """The checks that the thread would have made are missing."""
    threading.__excepthook__(error)
    if error.exc_type is not SystemExit:
        failures.append("a thread raised %r" % error.exc_value)


threading.excepthook = _thread_failed


def check(holds, text):
    """One claim. The script goes on, and `done()` at its end tells how many did not hold."""
    print(("  ok    " if holds else "  FAIL  ") + text, flush=True)
    _checked.append(text)
    if not holds:
        failures.append(text)


def done():
    if not _checked:
        check(False, "the test makes a check")
    sys.exit(1 if failures else 0)


class KubectlFailed(RuntimeError):
    pass


def poll(holds, seconds=90):
    """What `holds` gives once that is true, or when time has run out. A failure of kubectl counts as false."""
    def attempt():
        try:
            return holds()
        except KubectlFailed as error:
            if time.monotonic() + 1 >= end:
                print(error)
            return None

    end, pause = time.monotonic() + seconds, 0.01
    while not (got := attempt()) and time.monotonic() < end:
        time.sleep(pause)
        pause = min(2 * pause, 0.1)
    return got


def require(what, holds, seconds=120, explain=str):
    """A claim that comes true in time. What follows builds on it, so the test ends if it does not."""
    got = poll(holds, seconds)
    check(got, what)
    if not got:
        print(explain())
        done()
    return got


def own_mounts():
    """What this process and its children mount from now on ends with them."""
    if libc.unshare(CLONE_NEWNS) != 0:
        raise OSError(ctypes.get_errno(), "unshare")
    sh("mount", "--make-rslave", "/")


def free_instance():
    """A name that no other running test has, whatever its last letter is changed to: control groups are the whole machine's."""
    os.makedirs(BASE, exist_ok=True)
    while True:
        name = "a" + secrets.token_hex(1) + "x"
        held = os.open("%s/%s.lock" % (BASE, name), os.O_CREAT | os.O_RDONLY)
        try:
            fcntl.flock(held, fcntl.LOCK_EX | fcntl.LOCK_NB)
            return name
        except BlockingIOError:
            os.close(held)


class Net:
    """A network namespace with one address; this process (and all it starts) moves into it."""

    def __init__(self):
        self.name = "sec-" + secrets.token_hex(3)
        sh("ip", "netns", "add", self.name)
        self.own = os.open("/proc/self/ns/net", os.O_RDONLY)
        atexit.register(self.close)
        for c in (["link", "set", "lo", "up"], ["link", "add", "eth0", "type", "veth", "peer", "name", "gate"], ["addr", "add", IP + "/24", "dev", "eth0"],
                  ["link", "set", "gate", "up"], ["link", "set", "eth0", "up"], ["route", "add", "default", "via", "10.98.7.1"]):
            sh("ip", "-n", self.name, *c)
        fd = os.open("/run/netns/" + self.name, os.O_RDONLY)
        if libc.setns(fd, CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), "setns")
        os.close(fd)

    def close(self):
        libc.setns(self.own, CLONE_NEWNET)
        sh("ip", "netns", "del", self.name, check=False)


class Server:
    def __init__(self, *flags, node=False, net=True, data=None, limit_mb=None, name="node-1"):
        self.net = Net() if net else None
        self.dir = data or os.path.join(BASE, "s" + secrets.token_hex(3))
        self.instance = free_instance()
        os.makedirs(self.dir, exist_ok=True)
        open(self.dir + "/config.yaml", "a").close()
        self.port, self.host, self.node, self.name = 6443, "127.0.0.1", node, name
        self.kubeconfig = self.dir + "/kubeconfig"
        self.log = self.dir + "/log.txt"
        self.own = ["--data-dir", self.dir + "/data", "--run-dir", self.dir + "/run", "--instance", self.instance]
        self.argv = [SKERRY, "server", *self.own, "--config", self.dir + "/config.yaml", "--log-dir", self.dir + "/log",
                     "--write-kubeconfig", self.kubeconfig, "--node-name", name, "--node-ip", IP, "--resolv-conf", "/dev/null"]
        self.argv += ["--images-dir", IMAGES] if node and os.path.isdir(IMAGES) else []
        self.argv += [] if node else ["--disable-agent"]
        self.argv += list(flags)
        self.limit_mb = limit_mb
        self.cgroup = None
        self.process = None
        atexit.register(self.close)
        self.start()

    def start(self, wait=True):
        pre = None
        if self.limit_mb:
            self.cgroup = "/sys/fs/cgroup/memory/" + self.instance
            os.makedirs(self.cgroup, exist_ok=True)
            limit = self.cgroup + "/memory.limit_in_bytes"
            if SANITIZED and not os.path.ismount(limit):  # The server sizes its budgets by the limit, but the kernel does not enforce it.
                open(self.dir + "/memory-limit", "w").close()
                sh("mount", "--bind", self.dir + "/memory-limit", limit)
            with open(limit, "w") as f:
                f.write(str(self.limit_mb << 20))
            procs = self.cgroup + "/cgroup.procs"

            def pre():
                with open(procs, "w") as f:
                    f.write(str(os.getpid()))
        self.process = subprocess.Popen(self.argv, stdout=open(self.log, "a"), stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL,
                                        preexec_fn=pre, start_new_session=True)
        if wait:
            self.wait_ready()

    def wait_ready(self, seconds=60):
        end = time.time() + seconds
        while time.time() < end:
            if self.process.poll() is not None:
                raise RuntimeError("server ended: " + self.tail())
            try:
                if self.admin("GET", "/readyz")[0] == 200:
                    return
            except (OSError, http.client.HTTPException):
                pass
            time.sleep(0.05)
        raise RuntimeError("not ready: " + self.tail())

    def wait_node(self, seconds=60):
        end = time.time() + seconds
        while time.time() < end:
            code, node = self.admin("GET", "/api/v1/nodes/" + self.name)
            if code == 200 and any(c["type"] == "Ready" and c["status"] == "True" for c in node.get("status", {}).get("conditions", [])):
                return
            time.sleep(0.1)
        raise RuntimeError("node not ready: " + self.tail())

    def tail(self, n=800):
        with open(self.log, errors="replace") as f:
            return f.read()[-n:]

    def alive(self):
        return self.process is not None and self.process.poll() is None

    def rss_mb(self):
        with open("/proc/%d/status" % self.process.pid) as f:
            for line in f:
                if line.startswith("VmRSS"):
                    return int(line.split()[1]) // 1024

    # ---- speaking to it
    def context(self, cert=None):
        c = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)  # the default one reads all authorities of the system, each time
        c.check_hostname = False
        c.verify_mode = ssl.CERT_NONE
        if cert:
            c.load_cert_chain(*cert)
        return c

    def _shared_context(self, cert):
        """Loading a key costs more than a request does. The files' contents name the context, as tests renew certificates."""
        key = tuple(pathlib.Path(path).read_bytes() for path in cert or ())
        if key not in _contexts:
            _contexts[key] = self.context(cert)
        return _contexts[key]

    def connect(self, cert=None, host=None, port=None, timeout=60):
        raw = socket.create_connection((host or self.host, port or self.port), timeout=timeout)
        return self.context(cert).wrap_socket(raw, server_hostname="localhost")

    def call(self, method, path, body=None, token=None, cert=None, headers=None, timeout=60, port=None, host=None, raw=False, send=_connections.send):
        headers = dict(headers or {})
        if token:
            headers["Authorization"] = "Bearer " + token
        if body is not None and not isinstance(body, (bytes, str)):
            body = json.dumps(body)
            headers.setdefault("Content-Type", "application/json")
        r = send(_connections.Request(host or self.host, port or self.port, self._shared_context(cert), timeout, method, path, body, headers))
        text = r.body
        self.last_headers = r.headers
        if raw:
            return r.status, text
        try:
            return r.status, json.loads(text)
        except ValueError:
            return r.status, text.decode(errors="replace")

    def admin(self, method, path, body=None, **kw):
        tls = self.dir + "/data/server/tls/"
        return self.call(method, path, body, cert=(tls + "client-admin.crt", tls + "client-admin.key"), send=_connections.send_on_kept_connection, **kw)

    def must(self, method, path, body=None, **kw):
        code, answer = self.admin(method, path, body, **kw)
        if code // 100 != 2:
            raise RuntimeError("%s %s: %s %s" % (method, path, code, str(answer)[:500]))
        return answer

    def patch(self, path, body):
        return self.must("PATCH", path, body, headers=MERGE)

    def command(self, *argv, client=(SKERRY, "kubectl")):
        return [*client, "--kubeconfig", self.kubeconfig, "--cache-dir", self.dir + "/cache", *argv]

    def kubectl(self, *argv, check=True, **options):
        """All that it prints. If it fails, this raises KubectlFailed, unless `check` is false."""
        ended = sh(*self.command(*argv, **options), check=False)
        if check and ended.returncode != 0:
            raise KubectlFailed("kubectl %s: %s" % (" ".join(argv), ended.stdout + ended.stderr))
        return ended.stdout + ended.stderr

    def until(self, what, holds):
        return require(what, holds, explain=self.explain)

    def explain(self):
        return sh(*self.command("get", "events,pods,pvc,pv", "-A"), check=False).stdout + self.tail(3000)

    def start_agent(self, *flags):
        """The process of a node beside a server that has none."""
        return subprocess.Popen([SKERRY, "agent", "--server", "https://127.0.0.1:6443", "--token", self.join_token(), "--config", self.dir + "/config.yaml",
                                 "--node-name", self.name, "--node-ip", IP, "--resolv-conf", "/dev/null", *flags],
                                stdout=open(self.log, "a"), stderr=subprocess.STDOUT, start_new_session=True)

    def join_token(self):
        with open(self.dir + "/data/server/node-token") as f:
            return f.read().strip()

    def join(self, name, addresses=(), password=None):
        """What `skerry agent` does with its token: (status, answer), and the client certificate as files."""
        code, answer = self.call("POST", "/v1-skerry/join", {"nodeName": name, "nodePassword": password or secrets.token_hex(16), "addresses": list(addresses)},
                                 token=self.join_token())
        if code != 200:
            return code, answer, None
        base = self.dir + "/node-" + name
        for suffix, key in ((".crt", "clientCertificate"), (".key", "clientKey")):
            with open(base + suffix, "w") as f:
                f.write(answer[key])
        return code, answer, (base + ".crt", base + ".key")

    def namespace(self, name, labels=None):
        self.must("POST", "/api/v1/namespaces", {"metadata": {"name": name, "labels": labels or {}}})
        poll(lambda: self.admin("GET", "/api/v1/namespaces/%s/serviceaccounts/default" % name)[0] == 200)

    def account_token(self, ns="default", name="default", role=None, cluster=False):
        """A token of a service account, as a pod gets it; with `role` (a ClusterRole) bound in its namespace."""
        base = "/api/v1/namespaces/%s/serviceaccounts" % ns
        poll(lambda: self.admin("GET", base + "/" + name)[0] == 200
             or name != "default" and self.admin("POST", base, {"metadata": {"name": name}})[0] == 201)
        if role:
            path = "/apis/rbac.authorization.k8s.io/v1/" + ("clusterrolebindings" if cluster else "namespaces/%s/rolebindings" % ns)
            self.must("POST", path, {
                "metadata": {"name": name + "-" + role.replace(":", "-")}, "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": role},
                "subjects": [{"kind": "ServiceAccount", "name": name, "namespace": ns}]})
        return self.must("POST", base + "/" + name + "/token", {"spec": {}})["status"]["token"]

    def kill(self):
        self.process.kill()
        self.process.wait()

    def lose_power(self):
        """Everything of the instance ends at once, the server first."""
        self.kill()
        for top in sorted(os.listdir("/sys/fs/cgroup")) + [""]:
            for entry in glob.glob("/sys/fs/cgroup/%s/skerry-*%s*" % (top, self.instance)):
                for directory, _, files in os.walk(entry):
                    for pid in open(directory + "/cgroup.procs").read().split() if "cgroup.procs" in files else []:
                        try:
                            os.kill(int(pid), signal.SIGKILL)
                        except ProcessLookupError:
                            pass

    def stop(self):
        if self.process and self.process.poll() is None:
            self.process.send_signal(signal.SIGTERM)
            try:
                self.process.wait(30)
            except subprocess.TimeoutExpired:
                self.process.kill()
                self.process.wait()

    def close(self):
        if self.process is None:
            return
        self.stop()
        self.process = None
        if self.node:
            sh(SKERRY, "killall", *self.own, check=False)
        if self.cgroup:
            if SANITIZED:
                sh("umount", self.cgroup + "/memory.limit_in_bytes", check=False)
            try:
                os.rmdir(self.cgroup)
            except OSError:
                pass
        if not os.environ.get("KEEP"):
            shutil.rmtree(self.dir, ignore_errors=True)
