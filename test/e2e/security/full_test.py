#!/usr/bin/env python3
"""Neither a full disk nor a tenant who writes without end takes the server down: what frees space goes on."""
from lib import *


def fill(s, size, most):
    made, refused = [], None
    for i in range(most):
        code, a = s.admin("POST", "/api/v1/namespaces/load/configmaps", {"metadata": {"name": "c%d" % i}, "data": {"x": secrets.token_hex(size // 2)}})
        if code != 201:
            refused = (code, a.get("message") if isinstance(a, dict) else a)
            break
        made.append(i)
    return made, refused


def delete(s, numbers):
    return sum(s.admin("DELETE", "/api/v1/namespaces/load/configmaps/c%d" % i)[0] == 200 for i in numbers)


def again(s):
    """Room is found again within moments."""
    for _ in range(200):
        if s.admin("POST", "/api/v1/namespaces/load/configmaps", {"metadata": {"generateName": "again"}, "data": {"x": "y" * 150_000}})[0] == 201:
            return True
        time.sleep(0.05)
    return False


d = os.path.join(BASE, "full" + secrets.token_hex(3))
os.makedirs(d)
sh("mount", "-t", "tmpfs", "-o", "size=24m", "tmpfs", d)
atexit.register(lambda: (sh("umount", "-l", d, check=False), os.rmdir(d)))
s = Server(data=d)
s.namespace("load")
made, refused = fill(s, 150_000, 300)
check("Retry-After" not in s.last_headers, "and at once: no client tries again before it shows that")
check(refused and refused[0] == 503 and "disk is full" in refused[1], "a full disk refuses new objects and says why: %s" % (refused,))
check(s.admin("GET", "/api/v1/namespaces/load/configmaps?limit=1")[0] == 200, "reading goes on")
half = made[:len(made) // 2]
check(delete(s, half[:20]) == 20, "deleting too")
s.kill()
# Another program takes the space that the server had released for itself.
with open(d + "/other", "wb") as other:
    other.write(bytes(max(0, shutil.disk_usage(d).free - 100_000)))
s.start()
check(delete(s, half[20:]) == len(half) - 20, "after a start on the full disk as well")
check(again(s), "what was deleted makes room for new objects")
names = {i["metadata"]["name"] for i in s.must("GET", "/api/v1/namespaces/load/configmaps")["items"]}
check(all("c%d" % i in names for i in made[len(made) // 2:]) and not any("c%d" % i in names for i in half), "nothing that was acknowledged is lost")
s.close()

# After a clean stop there is no WAL, and one object is larger than the free space.
shutil.rmtree(d + "/data", ignore_errors=True)
s = Server(data=d, net=False)
s.namespace("load")
made, _ = fill(s, 900_000, 300)
s.stop()
with open(d + "/other", "wb") as other:
    other.write(bytes(max(0, shutil.disk_usage(d).free - 600_000)))
s.start()
check(delete(s, made) == len(made) and again(s), "deleting large objects makes room too")
s.close()

limit = 256 if os.path.isdir("/sys/fs/cgroup/memory") else None
s = Server(*([] if limit else ["--store-limit", "64"]), limit_mb=limit, net=False)
s.namespace("load")
for i in range(70):
    s.must("POST" if i == 0 else "PUT", "/api/v1/namespaces/load/configmaps" + ("/loop" if i else ""), {"metadata": {"name": "loop"}, "data": {"x": secrets.token_hex(500_000)}})
size = os.path.getsize(s.dir + "/data/server/state.db") >> 20
check(size < 50, "who changes a large object without end does not fill the disk: %d MB after 70" % size)
s.must("DELETE", "/api/v1/namespaces/load/configmaps/loop")
made, refused = fill(s, 1_000_000, 1000)
check(refused and refused[0] == 503 and "store-limit" in refused[1], "objects have a bound, %d MB here: %s" % (len(made), refused))
check(s.alive(), "the server lives")
s.kill()
s.start()
check(len(s.must("GET", "/api/v1/namespaces/load/configmaps")["items"]) == len(made) + 1, "and starts again with all of them")
check(delete(s, made[:3]) == 3 and again(s), "deleting makes room")
done()
