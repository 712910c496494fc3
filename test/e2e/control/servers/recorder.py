"""Clients that create, change, delete, get, list and watch ConfigMaps on all servers, and record what they are told.

    recorder = Recorder(servers)      # they begin
    ...                               # whatever may happen
    recorder.judge()                  # once all servers work again: they end, and check_history (test/sim/history.h) decides
"""
import itertools, random, threading
from servers import *

HISTORY = "/api/v1/namespaces/history/configmaps"
JUDGE = os.path.join(os.path.dirname(SKERRY), "check_history")
KEYS = ["k%d" % i for i in range(4)]


def is_stale(headers):
    return "out of date" in headers.get("Warning", "")


def sight(thing, at=0, deleted=False):
    return "%s %s %s %d" % (thing["metadata"]["name"], 0 if deleted else thing["data"]["v"], thing["metadata"]["resourceVersion"], at)


class Line:
    """A connection that is kept until it fails."""

    def __init__(self, server, timeout):
        tls = server.data + "/server/tls/client-admin"
        self.server = server
        self.connection = http.client.HTTPSConnection(server.host, server.port, context=server.context((tls + ".crt", tls + ".key")), timeout=timeout)

    def ask(self, method, path, body=None):
        """Status (0: nobody knows; -1: nothing was sent), answer, and whether that says it may be old."""
        code = -1
        try:
            if not self.connection.sock:
                self.connection.connect()
            code = 0
            self.connection.request(method, path, body and json.dumps(body), {"Content-Type": "application/json"})
            answer = self.connection.getresponse()
            return answer.status, json.loads(answer.read()), is_stale(answer.headers)
        except (*UNREACHABLE, ValueError):
            self.connection.close()
            return code, None, False


class Recorder:
    def __init__(self, servers, seed=0, pause=0.02, padding=0):
        self.servers, self.pause, self.padding = servers, pause, "x" * padding
        self.lines, self.values, self.known = [], itertools.count(1), dict.fromkeys(KEYS, 0)
        self.written = dict.fromkeys(servers, 0)  # acknowledged writes
        self.resting, self.last = False, None
        servers[0].namespace("history")
        self.clients = [self.begin(self.use, "%s/%d" % (s.name, i), Line(s, (2, 10)[i]), random.Random("%d %s %d" % (seed, s.name, i)))
                        for s in servers for i in range(2)]
        self.watchers = [self.begin(self.watch, i) for i in range(len(servers))]

    def begin(self, work, *arguments):
        def guarded():
            try:
                work(*arguments)
            except Exception as error:
                check(False, "a client of the history ends: %r" % error)
        thread = threading.Thread(target=guarded, daemon=True)
        thread.start()
        return thread

    def record(self, who, kind, end, begun, key="-", value=0, expected=0, revision=0, seen=()):
        self.lines.append(" ".join(map(str, (who, kind, end, begun, time.monotonic_ns(), key, value, expected, revision, *seen))))

    def use(self, who, line, dice):
        while not self.resting:
            key, what = dice.choice(KEYS), dice.random()
            answered = self.write(who, line, key, what < 0.1) if what < 0.5 else self.get(who, line, key) if what < 0.85 else self.list(who, line)
            time.sleep(dice.uniform(0, self.pause if answered else 0.2))

    def write(self, who, line, key, deletes=False):
        expected = self.known[key]
        value = 0 if deletes and expected else next(self.values)
        thing = {"metadata": {"name": key}, "data": {"v": str(value), "padding": self.padding}}
        begun = time.monotonic_ns()
        if not expected:
            code, answer, _ = line.ask("POST", HISTORY, thing)
        elif value:
            thing["metadata"]["resourceVersion"] = str(expected)
            code, answer, _ = line.ask("PUT", HISTORY + "/" + key, thing)
        else:
            code, answer, _ = line.ask("DELETE", HISTORY + "/" + key, {"preconditions": {"resourceVersion": str(expected)}})
        end = "done" if code in (200, 201) else "conflict" if code in (404, 409) else "refused" if code in (-1, 429, 503) else "unknown"
        revision = int(answer["metadata"]["resourceVersion"]) if end == "done" and value else 0
        self.record(who, "write", end, begun, key, value, expected, revision)
        if end == "done":
            self.known[key] = revision
            self.written[line.server] += 1
        return end in ("done", "conflict")

    def get(self, who, line, key):
        begun = time.monotonic_ns()
        code, thing, stale = line.ask("GET", HISTORY + "/" + key)
        if code in (200, 404):
            self.record(who, "get", "stale" if stale else "done", begun, key, seen=[sight(thing)] if code == 200 else [])
            if not stale:
                self.known[key] = int(thing["metadata"]["resourceVersion"]) if code == 200 else 0
        return code in (200, 404)

    def list(self, who, line, fresh=False):
        """Its revision, or 0."""
        begun = time.monotonic_ns()
        code, answer, stale = line.ask("GET", HISTORY)
        if code != 200:
            return 0
        revision = int(answer["metadata"]["resourceVersion"])
        self.record(who, "list", "stale" if stale else "done", begun, revision=revision,
                    seen=[sight(thing) for thing in answer["items"] if thing["metadata"]["name"] in self.known])
        return 0 if stale and fresh else revision

    def watch(self, number):
        """As an informer does: goes on at the next server when one fails or is silent, and lists again only when told to."""
        who, servers = "watcher/%d" % number, itertools.islice(itertools.cycle(self.servers), number, None)
        until = 0
        while not self.last or until < self.last:
            if not (start := self.list(who, Line(next(servers), 2))):
                time.sleep(0.1)
                continue
            begun, until, seen, expired = time.monotonic_ns(), start, [], False
            while not expired and (not self.last or until < self.last):
                until, expired = self.hear(Line(next(servers), 2).connection, until, seen)
            self.record(who, "watch", "done", begun, expected=start, revision=until, seen=seen)

    def hear(self, connection, until, seen):
        try:
            connection.request("GET", HISTORY + "?watch=1&allowWatchBookmarks=true&resourceVersion=%d" % until)
            answer = connection.getresponse()
            if answer.status == 410:
                return until, True
            while answer.status == 200 and (not self.last or until < self.last) and (text := answer.readline()).endswith(b"\n"):
                event = json.loads(text)
                thing = event["object"]
                if event["type"] == "ERROR":
                    return until, thing["code"] == 410
                if thing["metadata"].get("name") in self.known:
                    seen.append(sight(thing, time.monotonic_ns(), event["type"] == "DELETED"))
                until = max(until, int(thing["metadata"]["resourceVersion"]))
        except UNREACHABLE:
            pass
        finally:
            connection.close()
        time.sleep(0.05)
        return until, False

    def goes_on(self, *servers):
        """Waits until each of them has acknowledged more writes than can have been under way."""
        before = dict(self.written)
        self.servers[0].lan.until("writes go on through " + ", ".join(s.name for s in servers), lambda: all(self.written[s] > before[s] + 2 for s in servers))

    def judge(self):
        until = self.servers[0].lan.until
        self.resting = True
        for client in self.clients:
            client.join()
        until("each server gives a list that is not marked as old", lambda: all(self.list("end", Line(s, 10), fresh=True) for s in self.servers))
        line, mark = Line(self.servers[0], 10), {"metadata": {"generateName": "last-"}}
        made = until("a last object is made", lambda: (answer := line.ask("POST", HISTORY, mark))[0] == 201 and answer[1])
        self.last = int(made["metadata"]["resourceVersion"])
        until("all watchers get as far as that", lambda: not any(w.is_alive() for w in self.watchers))
        verdict = sh(JUDGE, input="\n".join(self.lines) + "\n", check=False)
        check(verdict.returncode == 0, "%s (%d acknowledged writes, %d of unknown outcome, %d reads marked as old)" % (
            verdict.stdout.strip(), sum(self.written.values()), sum(" write unknown " in l for l in self.lines), sum(" stale " in l for l in self.lines)))
        if verdict.returncode != 0:
            with open(os.path.join(BASE, "history-%d.txt" % os.getpid()), "w") as kept:
                kept.write("\n".join(self.lines) + "\n")
                print("the history is in %s\n%s" % (kept.name, self.servers[0].lan.explain()))
