#!/usr/bin/env python3
"""An upload continues after the answers with which S3 asks for another attempt."""
import atexit
import os
import subprocess
import time
from pathlib import Path

from e2e.ops.backup.s3_server import S3
from lib import IP, SKERRY, Server, check, done, sh, temp_dir

s = Server()
s3 = S3(IP, temp_dir())


def save(name, flags=s3.flags, **environment):
    return sh(SKERRY, "snapshot", "save", name, "--config", "/dev/null", *s.own, *flags, check=False, env=os.environ | environment).returncode


def saves(name, flags=s3.flags, **environment):
    return save(name, flags, **environment) == 0 and bool(s3.names(name))


s3.refusals = [(400, "RequestTimeout")]
check(saves("stalled"), "a stalled request is sent again")
s3.refusals = [(503, "SlowDown")] * 4
check(saves("throttled"), "throttling gets more attempts than a failure")
s3.busy_until, s3.retry_after = time.monotonic() + 8, 8
check(saves("busy"), "Retry-After is honored")
s3.busy_until, s3.retry_after = time.monotonic() + 3600, 3600
check(not saves("closed"), "unless it asks for more than a minute")

s3.busy_until, s3.refusals = 0, [(503, "SlowDown")]
check(saves("reopened"), "such a request is still sent again")

ca = s3.flags[s3.flags.index("--etcd-s3-endpoint-ca") + 1]
without_ca = [flag for flag in s3.flags if flag not in ("--etcd-s3-endpoint-ca", ca)]
check(not saves("untrusted", without_ca) and saves("by-variable", without_ca, SSL_CERT_FILE=ca), "SSL_CERT_FILE adds a CA")

work = temp_dir()
Path(work, "proxy.conf").write_text("Port 3128\nListen 127.0.0.1\n")
sh("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=proxy", "-addext", "subjectAltName=IP:127.0.0.1", "-out", work + "/ca.pem", "-keyout", work + "/key")
sh("openssl", "rehash", work)
for command in (["tinyproxy", "-d", "-c", work + "/proxy.conf"], ["socat", f"OPENSSL-LISTEN:3129,fork,verify=0,cert={work}/ca.pem,key={work}/key", "TCP:127.0.0.1:3128"]):
    atexit.register(subprocess.Popen(command, stdout=subprocess.DEVNULL).kill)
s.until("an HTTPS proxy listens", lambda: all(port in sh("ss", "-ltn").stdout for port in (":3128", ":3129")))
proxy = {"HTTPS_PROXY": "https://127.0.0.1:3129", "NO_PROXY": "", "no_proxy": ""}
check(not saves("unknown-proxy", **proxy), "its CA must be trusted")
check(saves("proxy-file", SSL_CERT_FILE=work + "/ca.pem", **proxy) and saves("proxy-dir", SSL_CERT_DIR=work, **proxy), "the bucket's CA does not replace the proxy's")
pem = Path(work, "ca.pem").read_text()
Path(work, "edited").write_text("\ufeff" + pem + pem[:100])
check(saves("own-proxy", [*s3.flags, "--s3-proxy", proxy["HTTPS_PROXY"]], SSL_CERT_FILE=work + "/edited"), "nor that of s3-proxy, in a file with a BOM and a cut entry")

for number in range(14):
    s.must("POST", "/api/v1/namespaces/default/configmaps", {"metadata": {"name": f"large-{number}"}, "data": {"text": os.urandom(450_000).hex()}})
s3.completion = "unanswered"
check(saves("completed") and s3.in_parts == 1, "a multipart upload succeeds although its last answer is lost")
s3.completion = "aborted"
check(save("aborted") != 0, "but not if the bucket has dropped it")
done()
