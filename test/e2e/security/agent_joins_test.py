#!/usr/bin/env python3
"""A machine joins with a token that is good for one, and comes back without any; the API server reaches its kubelet.
If its name is given back it is locked out, says so, and joins again as soon as it finds another token. A server that was begun anew gets it
with a new token, and hears that it keeps its old pods."""
from lib import *

s = Server()  # without a node: its name is free for the agent beside it
place = s.dir + "/agent"
own = ["--data-dir", place + "/data", "--run-dir", place + "/run", "--instance", "b" + secrets.token_hex(1)]
os.makedirs(place)
token = sh(SKERRY, "token", "create", "--uses", "1", "--data-dir", s.dir + "/data", "--config", s.dir + "/config.yaml").stdout.strip()
atexit.register(lambda: sh(SKERRY, "killall", *own, check=False))



def start(*more):
    with open(place + "/log.txt", "a") as log:
        return subprocess.Popen([SKERRY, "agent", "--server", "https://127.0.0.1:6443", *own, "--config", s.dir + "/config.yaml", "--log-dir", place + "/log",
                                 "--node-name", s.name, "--node-ip", IP, "--resolv-conf", "/dev/null", *more], stdout=log, stderr=subprocess.STDOUT, start_new_session=True)


def end(agent):
    agent.terminate()
    agent.wait(30)


def eventually(condition, seconds=60):
    end_at = time.time() + seconds
    while not condition() and agent.poll() is None and time.time() < end_at:
        time.sleep(0.1)
    return condition()


for more in (["--token", token], []):
    agent = start(*more)
    answer, until = None, time.time() + 60
    while answer != (200, "ok") and agent.poll() is None and time.time() < until:
        answer = s.admin("GET", "/api/v1/nodes/%s/proxy/healthz" % s.name)
        time.sleep(0.1)
    check(answer == (200, "ok"), "the API server reaches the kubelet of an agent that started " + ("with a token" if more else "again without") + ": %s" % (answer,))
    end(agent)

# ---- its name is given back
SECRET = "/api/v1/namespaces/kube-system/secrets/%s.node-password.skerry" % s.name
LEASE = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/" + s.name
agent = start("--token-file", place + "/token")
check(eventually(lambda: s.admin("GET", "/api/v1/nodes/%s/proxy/healthz" % s.name)[0] == 200), "it runs, and finds no token, as it needs none")
s.must("DELETE", SECRET)
s.must("DELETE", LEASE)
check(eventually(lambda: "no longer accepts this machine as node " + s.name in open(place + "/log.txt").read()), "when its name was given back its log says what to do")
check(s.admin("GET", LEASE)[0] == 404 and agent.poll() is None, "it is locked out, and runs on")
with open(place + "/token", "w") as f:
    f.write(s.join_token())
check(eventually(lambda: s.admin("GET", LEASE)[0] == 200) and s.admin("GET", SECRET)[0] == 200, "with a token in its file it joins again by itself")
end(agent)

# ---- the server's disk has died
s.stop()
shutil.rmtree(s.dir + "/data")
s.start()
agent = start("--token", s.join_token())
conditions, was_ready, until = {}, False, time.time() + 60
while conditions.get("ServerEstranged") != "True" and agent.poll() is None and time.time() < until:
    code, node = s.admin("GET", "/api/v1/nodes/" + s.name)
    conditions = {c["type"]: c["status"] for c in node.get("status", {}).get("conditions", [])} if code == 200 else {}
    was_ready |= conditions.get("Ready") == "True"
    time.sleep(0.02)
check(conditions.get("ServerEstranged") == "True" and not was_ready, "with a token of the server that was begun anew it joins that, and is never called ready there: %s" % conditions)
end(agent)
done()
