#!/usr/bin/env python3
"""Tokens that end: in time, after a number of machines, and when deleted; nobody reads them out of the cluster."""
from lib import *

s = Server()


def token(*words):
    r = sh(SKERRY, "token", *words, "--data-dir", s.dir + "/data", "--config", s.dir + "/config.yaml", check=False)
    return r.returncode, r.stdout.strip(), r.stderr


def join(text, name):
    return s.call("POST", "/v1-skerry/join", {"nodeName": name, "nodePassword": secrets.token_hex(16)}, token=text)[0]


code, permanent, _ = token()
check(code == 0 and permanent == s.join_token(), "`skerry token` prints the permanent token")
check(join(permanent, "n0") == 200, "which joins")
code, once, err = token("create", "--uses", "1", "--ttl", "1h", "--description", "one more")
check(code == 0 and once.startswith("K10"), "`skerry token create` prints another " + err)
name = once.rsplit(":", 1)[1].split(".")
listed = token("list")[1]
check(name[0] in listed and "one more" in listed and name[1] not in listed, "`skerry token list` has it without its secret")
stored = s.must("GET", "/api/v1/namespaces/kube-system/secrets")
check(name[1] not in json.dumps(stored) and base64.b64encode(name[1].encode()).decode() not in json.dumps(stored), "nor has the cluster")
check(join(once, "n1") == 200 and join(once, "n2") == 401, "it joins one machine")
code, short, _ = token("create", "--ttl", "1s")
end = time.time() + 30
while join(short, "short-%d" % time.time_ns()) != 401 and time.time() < end:
    time.sleep(0.1)
check(time.time() < end, "one of a second ends")
code, longer, _ = token("create", "--ttl", "0")
check(join(longer, "n3") == 200 and token("delete", longer)[0] == 0 and join(longer, "n4") == 401, "a deleted one ends")
check(join(token("create", "--ttl", "2562047h")[1], "n5") == 200, "one with the longest duration that Go can write has not expired")
check(token("create", "--ttl", "soon")[0] != 0 and token("delete", "nobody")[0] != 0, "what makes no sense is an error")
for path in ("token", "node-token"):
    check(os.stat(s.dir + "/data/server/" + path).st_mode & 0o077 == 0, "only root reads server/" + path)
done()
