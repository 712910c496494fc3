#!/usr/bin/env python3
"""The ingress beside nginx with one worker, both before the same small answer, under wrk. Prints "name value unit"."""
import os, re, resource, sys
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../ingress")
from shop import *

if not (shutil.which("nginx") and shutil.which("wrk")):  # `make deps` leaves them out: Debian would start nginx on port 80
    print("skipped: it needs Debian's nginx-light and wrk")
    sys.exit()
resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
s = Shop()
s.certificate("shop")
*others, last = sorted(os.sched_getaffinity(0))
os.sched_setaffinity(0, others or [last])  # the proxies have a processor to themselves


def nginx(name, servers):
    base = s.dir + "/" + name
    with open(base + ".conf", "w") as f:
        f.write("daemon off; master_process off; pid %s.pid; events { worker_connections 4096; }"
                "http { access_log off; keepalive_requests 10000000; %s }" % (base, servers))
    process = subprocess.Popen(["nginx", "-e", base + ".log", "-c", base + ".conf"])
    atexit.register(lambda: (process.kill(), process.wait()))
    return process


def load(process, url, connections):
    """Requests a second, their 99th percentile in ms, and the proxy's processor time for each in microseconds."""
    clock = ctypes.c_int()
    libc.clock_getcpuclockid(process.pid, ctypes.byref(clock))
    worked = time.clock_gettime(clock.value)
    out = sh("wrk", "-t1", "-d2s", "-c%d" % connections, "--latency", "-HHost: shop", url).stdout
    worked = time.clock_gettime(clock.value) - worked
    assert "Non-2xx" not in out and "Socket errors" not in out, out
    slow, unit, count, rate = re.search(r"99% +([\d.]+)(\w+)\s+(\d+) requests.*Requests/sec: +([\d.]+)", out, re.S).groups()
    return float(rate), float(slow) * {"us": 0.001, "ms": 1, "s": 1000}[unit], worked * 1e6 / max(1, int(count))


nginx("pod", "server { listen 9000 backlog=4096; return 200 '%s'; }" % ("x" * 600))
peer = nginx("peer", f"""upstream pod {{ server {IP}:9000; keepalive 1000; keepalive_requests 10000000; }}
    server {{ listen 8080 backlog=4096; listen 8443 ssl; ssl_protocols TLSv1.3; ssl_certificate shop.crt; ssl_certificate_key shop.key;
      location / {{ proxy_pass http://pod; proxy_http_version 1.1; proxy_set_header Connection ""; proxy_set_header Host $http_host;
        proxy_set_header X-Real-IP $remote_addr; proxy_set_header X-Forwarded-For $remote_addr; proxy_set_header X-Forwarded-Host $http_host;
        proxy_set_header X-Forwarded-Port $server_port; proxy_set_header X-Forwarded-Proto $scheme; }} }}""")
s.service("web", 9000)
s.ingress("shop", "web")
s.serves("shop")
for thread in [peer.pid, *os.listdir("/proc/%d/task" % s.process.pid)]:
    sh("taskset", "-pc", str(last), str(thread), check=False)
for scheme, port, connections in [("http", 80, 1), ("http", 80, 64), ("http", 80, 1000), ("https", 443, 16)]:
    for name, process, offset in [("ingress", s.process, 0), ("nginx", peer, 8000)]:
        figures = load(process, "%s://%s:%d/" % (scheme, IP, port + offset), connections)
        for figure, value, unit in zip(("rate", "p99_ms", "processor_us"), figures, ("1/s", "ms", "us")):
            print("%s_%s_%d_%s %.1f %s" % (name, scheme, connections, figure, value, unit))
