#!/usr/bin/env python3
"""The TLS policy of listeners and clients, and its settings (docs/operate/security.md)."""
import http.client
import re
import ssl

from e2e.ops.backup.s3_server import S3
from e2e.security.tls_listeners import PORTS, start_listeners
from lib import IP, SKERRY, check, done, sh, temp_dir

s = start_listeners()
CBC = ("-tls1_2", "-cipher", "ECDHE+AES+SHA")


def suite(port, *flags):
    said = sh("openssl", "s_client", "-connect", f"{IP}:{port}", "-servername", "till.test", *flags, input="", check=False).stdout
    return "".join(re.findall(r"Cipher is (\w[\w-]+)", said)[:1])


def restart(*flags):
    s.stop()
    s.argv += flags
    s.start()


for name, port in PORTS.items():
    check("CHACHA20" in suite(port, "-ciphersuites", "TLS_CHACHA20_POLY1305_SHA256:TLS_AES_128_GCM_SHA256"), f"{name} follows a client that prefers ChaCha20")
    check("CHACHA20" in suite(port, "-tls1_2", "-cipher", "ECDHE+CHACHA20:ECDHE+AESGCM"), "also with TLS 1.2")
    check(not suite(port, "-tls1_2", "-cipher", "ALL:!ECDHE+AESGCM:!ECDHE+CHACHA20"), "and has only suites with ECDHE and AEAD")

context = s.context()
context.options &= ~ssl.OP_IGNORE_UNEXPECTED_EOF
connection = http.client.HTTPSConnection(IP, 6443, context=context, timeout=60)
connection.request("GET", "/version")
connection.getresponse().read()
check(connection.sock.unwrap().recv(1) == b"", "the API answers close_notify")

old = S3("127.0.0.1", temp_dir())
old.socket.context.maximum_version = ssl.TLSVersion.TLSv1_2
old.socket.context.set_ciphers("ECDHE+AES+SHA")
save = [SKERRY, "snapshot", "save", "--config", "/dev/null", *s.own, *old.flags]
check("tls-legacy-ciphers" in (said := sh(*save, "first", check=False).stderr), "a client refuses an old server, and names the setting: " + said)
check(sh(*save, "second", "--tls-legacy-ciphers", check=False).returncode == 0, "with which it connects")
check(sh(*save, "third", "--s3-skip-ssl-verify", "--tls-min-version", "1.3", check=False).returncode == 0, "as does one that verifies nothing, like a probe")
check("must be 1.2 or 1.3" in sh(*save, "--tls-min-version", "1.1", check=False).stderr, "TLS 1.1 cannot be enabled")

restart("--tls-legacy-ciphers")
s.until("tls-legacy-ciphers adds CBC and RSA", lambda: all(suite(port, *CBC) for port in PORTS.values()) and suite(443, "-tls1_2", "-cipher", "AES128-SHA"))
restart("--tls-min-version", "1.3")
s.until("tls-min-version leaves only TLS 1.3", lambda: all(suite(port) and not suite(port, "-tls1_2") for port in PORTS.values()))
done()
