#!/usr/bin/env python3
"""pack.py FILE...: for each a line "name type tag size" and so many bytes of gzip, as src/control/web/page.cc reads them."""
import gzip, hashlib, os, sys

TYPES = {"html": "text/html", "css": "text/css", "js": "text/javascript", "json": "application/json", "svg": "image/svg+xml"}

for path in sys.argv[1:]:
    with open(path, "rb") as file:
        content = file.read()
    packed = gzip.compress(content, mtime=0)
    head = os.path.basename(path), TYPES[path.rsplit(".", 1)[1]], hashlib.sha256(content).hexdigest()[:16], str(len(packed))
    sys.stdout.buffer.write(" ".join(head).encode() + b"\n" + packed)
