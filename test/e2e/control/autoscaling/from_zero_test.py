#!/usr/bin/env python3
"""A Service that holds its connections has no pod while nobody asks, and no request fails for that. Arguments go to the server."""
import errno
import select
from concurrent.futures import ThreadPoolExecutor
from workloads import *

s = Cluster(*sys.argv[1:])


def service(name, hold):
    spec = s.must("POST", CORE + "services", {"metadata": {"name": name, "annotations": {"skerry.io/hold-connections": hold}}, "spec": {
        "type": "NodePort", "selector": {"app": name}, "ports": [{"port": 80, "targetPort": 8080}]}})["spec"]
    return (spec["clusterIP"], 80), (IP, spec["ports"][0]["nodePort"])


def echoes(address, size=1000):
    """Whether all that is sent comes back, and then its end; or what went wrong."""
    data = os.urandom(size)
    try:
        with socket.create_connection(address, timeout=2) as c, ThreadPoolExecutor(1) as sender:
            c.settimeout(90)
            sender.submit(lambda: (c.sendall(data), c.shutdown(socket.SHUT_WR)))
            return c.makefile("rb").read() == data
    except OSError as error:
        return error


s.deploy("web", "sleep 0.3; exec nc -ll -p 8080 -e cat")  # it is ready before it listens
s.deploy("client", "exec sleep 999")
inside, outside = service("web", "80s")
nobody, _ = service("nobody", "100ms")
s.until("the Service answers", lambda: echoes(outside) is True)
check(echoes(inside, 8 << 20) is True, "megabytes pass both ways")
s.autoscale("web", "Object", average("skerry_connections", 10) | of("Service", "web"), least=0, window=1)
s.until("without connections its pod goes", lambda: s.says("web", "scaled the workload to zero") and not s.pods("web"))

with ThreadPoolExecutor(4) as clients:
    answers = list(clients.map(echoes, [inside, outside] * 10))
check(answers == [True] * 20, "all requests are answered, by cluster address and node port: %s" % set(answers))

kept = [socket.create_connection(inside) for _ in range(12)]
s.until("twelve connections have two pods", lambda: s.replicas("web") == 2)
for c in kept:
    c.close()
s.until("who waits for too long is sent away", lambda: isinstance(echoes(nobody), ConnectionResetError))
s.until("and it comes back to zero", lambda: s.replicas("web") == 0 and not s.pods("web"))

cut = socket.create_connection(inside, timeout=90)
cut.sendall(b"half")
check(cut.recv(4) == b"half", "a connection is open")
s.kill()
check(select.select([cut], [], [], 60)[0] and cut.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) == errno.ECONNRESET,
      "a crash resets it, so that its stream does not look complete")
s.start()
s.until("after a crash connections are held again", lambda: "default/web" in s.admin("GET", "/api/v1/nodes/node-1/proxy/stats/connections")[1]
        and isinstance(echoes(nobody), ConnectionResetError))
check(s.kubectl("exec", "deploy/client", "--", "sh", "-c", "echo hello | nc %s 80" % inside[0]) == "hello\n", "and a pod's request is answered")

s.patch(AUTOSCALERS + "/web", {"spec": {"minReplicas": 1}})
s.until("with minReplicas 1 a pod stays", lambda: s.says("web", "TooFewReplicas") and echoes(inside) is True)
s.stop()
check([echoes(inside), echoes(outside)] == [True, True], "which answers while Skerry is stopped")
done()
