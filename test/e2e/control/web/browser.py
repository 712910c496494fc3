"""Chromium, driven over its DevTools pipe, and a link to the server that can be cut."""
import fcntl, os, select, sys, threading
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../../security")
from lib import *

CHROMIUM = os.environ.get("CHROMIUM") or shutil.which("chromium")
FLAGS = """--headless --disable-gpu --disable-quic --no-first-run --disable-background-networking --disable-component-update --disable-sync
           --disable-extensions --disable-dev-shm-usage --no-proxy-server --ignore-certificate-errors --remote-debugging-pipe""".split()


class Browser:
    def __init__(self, folder):
        self.pipe, other = socket.socketpair()
        self.pipe.settimeout(180)
        high = fcntl.fcntl(other, fcntl.F_DUPFD_CLOEXEC, 10)
        argv = [CHROMIUM, *FLAGS, *["--no-sandbox"] * (os.geteuid() == 0), "--user-data-dir=" + folder, "about:blank"]
        quiet = [(os.POSIX_SPAWN_OPEN, fd, os.devnull, os.O_WRONLY, 0) for fd in (1, 2)]
        self.pid = os.posix_spawn(CHROMIUM, argv, dict(os.environ, HOME=folder, TMPDIR="/tmp"), setsid=True,
                                  file_actions=quiet + [(os.POSIX_SPAWN_DUP2, high, fd) for fd in (3, 4)])
        os.close(high)
        other.close()
        atexit.register(self.close)
        self.unread, self.last_id, self.session, self.faults = b"", 0, {}, []
        self.requests, self.pending, self.sockets_opened, self.sockets_closed = [], {}, 0, 0
        page, = poll(lambda: [t for t in self.call("Target.getTargets")["targetInfos"] if t["type"] == "page"])
        self.session = self.call("Target.attachToTarget", targetId=page["targetId"], flatten=True)
        for domain in "Page", "Runtime", "Log", "Network":
            self.call(domain + ".enable")

    def close(self):
        self.pipe.close()  # at which it ends
        if not poll(lambda: os.waitpid(self.pid, os.WNOHANG)[0], 10):
            os.killpg(self.pid, signal.SIGKILL)

    def send(self, method, **params):
        self.last_id += 1
        self.pipe.sendall(json.dumps({"id": self.last_id, "method": method, "params": params, **self.session}).encode() + b"\0")
        return self.last_id

    def call(self, method, **params):
        asked = self.send(method, **params)
        while True:
            while b"\0" not in self.unread:
                if not (more := self.pipe.recv(1 << 20)):
                    raise RuntimeError("Chromium has ended")
                self.unread += more
            text, self.unread = self.unread.split(b"\0", 1)
            message = json.loads(text)
            if message.get("id") == asked:
                return message.get("result", {})
            self.hear(message.get("method"), message.get("params"))

    def hear(self, event, params):
        if event == "Page.javascriptDialogOpening":
            self.send("Page.handleJavaScriptDialog", accept=True)
        elif event == "Network.requestWillBeSent":
            self.requests.append(params["request"]["url"])
            self.pending[params["requestId"]] = params["request"]["url"]
        elif event in ("Network.loadingFinished", "Network.loadingFailed"):
            self.pending.pop(params["requestId"], None)
        elif event == "Network.webSocketCreated":
            self.sockets_opened += 1
        elif event == "Network.webSocketClosed":
            self.sockets_closed += 1
        elif event == "Runtime.exceptionThrown":
            self.faults.append(json.dumps(params)[:1500])
        elif event == "Log.entryAdded" and params["entry"]["source"] == "security" and params["entry"]["level"] == "error":
            self.faults.append(params["entry"]["text"])

    def run(self, script):
        """Its value; None if it throws."""
        return self.call("Runtime.evaluate", expression=script, returnByValue=True, awaitPromise=True).get("result", {}).get("value")

    def text(self, selector="body"):
        return self.run("[...document.querySelectorAll(%r)].map(e => e.innerText).join('\\n')" % selector) or ""

    def until(self, what, holds):
        return require(what, holds, explain=lambda: self.text() + "\n".join(self.faults[:3]))

    def shows(self, what, *words, within="body"):
        self.until(what, lambda: (text := self.text(within)) and all(word in text for word in words))

    def go(self, place):
        self.run("location.hash = %r" % place)

    def click(self, selector, text=""):
        script = "[...document.querySelectorAll(%r)].find(e => !e.disabled && e.textContent.includes(%r)).click(), true" % (selector, text)
        if not poll(lambda: self.run(script)):
            raise RuntimeError("no %s %r in %s" % (selector, text, self.text()))

    def sign_in(self, page: str, token: str) -> None:
        self.call("Page.navigate", url="about:blank")
        self.call("Page.navigate", url=page + "#token=" + token)
        self.until("the page opens", lambda: self.text(".sections a"))

    def press(self, key, ctrl=False):
        self.call("Input.dispatchKeyEvent", type="keyDown", key=key, modifiers=2 * ctrl)

    def enter(self, line: str) -> None:
        """Types a line into the element that has the focus."""
        self.call("Input.insertText", text=line)
        self.press("Enter")

    def type(self, selector, text):
        poll(lambda: self.run("{const e = document.querySelector(%r); e.focus(); e.select(); true}" % selector))
        self.call("Input.insertText", text=text)

    def screen(self, width, height, dark=False):
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=width < 800)
        self.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": "dark" if dark else "light"}])

    def picture(self, name):
        if folder := os.environ.get("SCREENSHOTS"):
            with open("%s/%s.png" % (folder, name), "wb") as file:
                file.write(base64.b64decode(self.call("Page.captureScreenshot")["data"]))


class Link:
    """Passes connections on to the server while it is `up`, and counts what the server sends."""

    def __init__(self):
        self.door = socket.create_server(("127.0.0.1", 0))
        self.address, self.up, self.received = "127.0.0.1:%d" % self.door.getsockname()[1], True, 0
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            threading.Thread(target=self.carry, args=self.door.accept()[:1], daemon=True).start()

    def carry(self, near):
        try:
            with near, socket.create_connection(("127.0.0.1", 6443)) as far:
                for end in near, far:
                    end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                while self.up:
                    for end in select.select([near, far], [], [], 0.1)[0]:
                        if not (data := end.recv(1 << 16)):
                            return
                        self.received += len(data) * (end is far)
                        (near if end is far else far).sendall(data)
        except OSError:
            pass
