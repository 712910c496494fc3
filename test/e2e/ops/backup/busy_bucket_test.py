#!/usr/bin/env python3
"""An upload continues after the answers with which S3 asks for another attempt."""
import os
import time

from e2e.ops.backup.s3_server import S3
from lib import SKERRY, Server, check, done, sh, temp_dir

s = Server()
s3 = S3("127.0.0.1", temp_dir())


def saves(name, flags=s3.flags, **environment):
    ended = sh(SKERRY, "snapshot", "save", name, "--config", "/dev/null", *s.own, *flags, check=False, env=os.environ | environment)
    return ended.returncode == 0 and bool(s3.names(name))


s3.refusals = [(400, "RequestTimeout")]
check(saves("stalled"), "a stalled request is sent again")
s3.refusals = [(503, "SlowDown")] * 4
check(saves("throttled"), "throttling gets more attempts than a failure")
s3.busy_until, s3.retry_after = time.monotonic() + 8, 8
check(saves("busy"), "Retry-After is honored")
s3.busy_until, s3.retry_after = time.monotonic() + 3600, 3600
check(not saves("closed"), "unless it asks for more than a minute")

s3.busy_until = 0
ca = s3.flags[s3.flags.index("--etcd-s3-endpoint-ca") + 1]
without_ca = [flag for flag in s3.flags if flag not in ("--etcd-s3-endpoint-ca", ca)]
check(not saves("untrusted", without_ca) and saves("by-variable", without_ca, SSL_CERT_FILE=ca), "SSL_CERT_FILE adds a CA")
done()
