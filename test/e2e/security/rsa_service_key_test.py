#!/usr/bin/env python3
"""A new cluster signs service account tokens with an RSA key in k3s's format, and keeps them valid after a rotation."""
import base64
from pathlib import Path

from lib import Server, check, done, sh, temp_dir

work = Path(temp_dir())
KEY = work / "data/server/tls/service.key"


def rsa_key(bits=2048):
    return sh("openssl", "genrsa", "-traditional", str(bits)).stdout


def is_signed_by_first_key(token):
    text, _, signature = token.rpartition(".")
    (work / "signature").write_bytes(base64.urlsafe_b64decode(signature + "=="))
    return sh("openssl", "dgst", "-sha256", "-prverify", str(KEY), "-signature", str(work / "signature"), input=text, check=False).returncode == 0


KEY.parent.mkdir(parents=True)
KEY.write_text(rsa_key())
server = Server(data=str(work))
old = server.account_token()
check(is_signed_by_first_key(old), "OpenSSL verifies a token")
server.stop()
public = sh("openssl", "pkey", "-pubout", "-in", str(KEY)).stdout
KEY.write_text(rsa_key() + KEY.read_text())
server.start()
new = server.account_token()
check(is_signed_by_first_key(new) and not is_signed_by_first_key(old), "the first of two keys signs")
check([server.call("GET", "/api", token=token)[0] for token in (old, new)] == [200, 200], "both verify")
check([key["alg"] for key in server.must("GET", "/openid/v1/jwks")["keys"]] == ["RS256"] * 2, "both are published")
server.stop()
for what, text in ("a short key", rsa_key(1024)), ("a public key in the first place", public + rsa_key()):
    KEY.write_text(text)
    check("service.key must begin" in sh(*server.argv, check=False, timeout=60).stderr, what + " is refused")
done()
