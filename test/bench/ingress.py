#!/usr/bin/env python3
"""The ingress beside nginx with one worker, both before the same small answer, under wrk. Prints "name value unit"."""
import glob, os, re, resource, subprocess, sys, types
HERE, TOOLS = os.path.dirname(os.path.abspath(__file__)), os.path.abspath(os.environ.get("TEST_TOOLS", "build/test-tools"))
if not os.path.isdir(TOOLS + "/bench"):  # while there is a network. Installed, Debian would start it on port 80.
    subprocess.run([HERE + "/../tools/fetch_tools.sh", TOOLS, os.environ.get("SKERRY_THIRD_PARTY_DIR", ""), "nginx"], check=True)
os.environ["OPENSSL_CONF"] = "/dev/null"  # OpenSSL's own defaults, for all alike: a machine's choice of curves would decide the figures
sys.path.insert(1, HERE + "/../e2e/net/ingress")
from shop import *

WRK = ["env", "LD_LIBRARY_PATH=" + glob.glob(TOOLS + "/bench/usr/lib/*-linux-*")[0], "LUA_PATH=" + glob.glob(TOOLS + "/bench/usr/share/luajit-*")[0] + "/?.lua",
       TOOLS + "/bench/usr/bin/wrk"]
SECONDS = 4
resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
s = Shop()
s.certificate("shop")
*others, last = sorted(os.sched_getaffinity(0))
os.sched_setaffinity(0, others or [last])  # the proxies have a processor to themselves


def nginx(name, servers):
    base = s.dir + "/" + name
    folders = "".join("%s_temp_path %s;" % (kind, base) for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    with open(base + ".conf", "w") as f:
        f.write("daemon off; master_process off; pid %s.pid; events { worker_connections 4096; }"
                "http { access_log off; keepalive_requests 10000000; %s %s }" % (base, folders, servers))
    process = subprocess.Popen([TOOLS + "/bench/usr/sbin/nginx", "-e", base + ".log", "-c", base + ".conf"])
    atexit.register(lambda: (process.kill(), process.wait()))
    return process


def memory(process):
    """Its own, without the pages of programs and libraries, in MB."""
    return int(re.search(r"RssAnon:\s+(\d+)", open("/proc/%d/status" % process.pid).read())[1]) / 1000


def load(process, url, connections):
    """Requests a second, their 99th percentile in ms, the proxy's processor time for each in microseconds, and its most memory."""
    clock = ctypes.c_int()
    libc.clock_getcpuclockid(process.pid, ctypes.byref(clock))
    worked, most = time.clock_gettime(clock.value), 0
    wrk = subprocess.Popen([*WRK, "-t1", "-d%ds" % SECONDS, "-c%d" % connections, "--timeout=10s", "--latency", "-HHost: shop", url],
                           stdout=subprocess.PIPE, text=True)
    while wrk.poll() is None:
        most = max(most, memory(process))
        time.sleep(0.1)
    worked, out = time.clock_gettime(clock.value) - worked, wrk.stdout.read()
    assert "Non-2xx" not in out and "Socket errors" not in out and " 0 requests" not in out, out
    slow, unit, count, rate = re.search(r"99% +([\d.]+)(\w+)\s+(\d+) requests.*Requests/sec: +([\d.]+)", out, re.S).groups()
    return float(rate), float(slow) * {"us": 0.001, "ms": 1, "s": 1000}[unit], worked * 1e6 / max(1, int(count)), most


def flood(port, over):
    """Keeps 200 handshakes waiting, and finishes none."""
    hello, waiting = client_hello("shop"), []
    while not over.is_set():
        waiting.append(socket.create_connection(("127.0.0.1", port)))
        waiting[-1].sendall(hello)
        if len(waiting) > 200:
            with waiting.pop(0) as oldest:
                oldest.recv(1)


nginx("pod", "server { listen 9000 backlog=4096; return 200 '%s'; }" % ("x" * 600))
peer = nginx("peer", f"""upstream pod {{ server {IP}:9000; keepalive 1000; keepalive_requests 10000000; }}
    server {{ listen 8080 backlog=4096; listen 8443 ssl backlog=4096; ssl_protocols TLSv1.3; ssl_certificate shop.crt; ssl_certificate_key shop.key;
      location / {{ proxy_pass http://pod; proxy_http_version 1.1; proxy_set_header Connection ""; proxy_set_header Host $http_host;
        proxy_set_header X-Real-IP $remote_addr; proxy_set_header X-Forwarded-For $remote_addr; proxy_set_header X-Forwarded-Host $http_host;
        proxy_set_header X-Forwarded-Port $server_port; proxy_set_header X-Forwarded-Proto $scheme; }} }}""")
s.service("web", 9000)
s.wait_node()
time.sleep(70)  # Skerry frees the memory of its start after five seconds and after a minute; that must not count for the ingress
before = memory(s.process)
s.ingress("shop", "web")
s.serves("shop")
proxy = types.SimpleNamespace(pid=s.proxies()[0])
print("ingress_idle_process_mb %.1f MB\nnginx_idle_process_mb %.1f MB" % (memory(proxy), memory(peer)))
# The table compares the two proxy processes. nginx has no controller here, so the node is reported apart.
print("ingress_node_before_mb %.1f MB\ningress_node_after_mb %.1f MB" % (before, memory(s.process)))
for thread in [peer.pid, *os.listdir("/proc/%d/task" % proxy.pid)]:
    sh("taskset", "-pc", str(last), str(thread), check=False)
PROXIES = [("ingress", proxy, 0), ("nginx", peer, 8000)]
for connections in (1, 64, 1000):  # upwards, since memory that was needed once may stay
    for scheme, port in [("http", 80), ("https", 443)]:
        for name, process, offset in PROXIES:
            figures = load(process, "%s://%s:%d/" % (scheme, IP, port + offset), connections)
            for figure, value, unit in zip(("rate", "p99_ms", "processor_us", "memory_mb"), figures, ("1/s", "ms", "us", "MB")):
                print("%s_%s_%d_%s %.1f %s" % (name, scheme, connections, figure, value, unit), flush=True)
for name, process, offset in PROXIES:
    over = threading.Event()
    flooding = threading.Thread(target=flood, args=(443 + offset, over))
    flooding.start()
    rate, slow, *_ = load(process, "http://%s:%d/" % (IP, 80 + offset), 16)
    over.set()
    flooding.join()
    print("%s_flooded_rate %.1f 1/s\n%s_flooded_p99_ms %.1f ms" % (name, rate, name, slow))
