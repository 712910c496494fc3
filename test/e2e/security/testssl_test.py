#!/usr/bin/env python3
# Long: testssl.sh starts thousands of processes.
"""Debian's testssl.sh finds no weak protocol or cipher."""
import json
import os
from pathlib import Path

from e2e.security.tls_listeners import PORTS, start_listeners
from lib import IP, check, done, sh

os.environ["NXCONNECT"] = "127.0.0.1:0"  # Otherwise it looks up the name "invalid." many times, and there is no name server.
s = start_listeners()
for name, port in PORTS.items():
    report = Path(s.dir, f"{port}.json")
    sh("testssl", "--nodns", "none", "--warnings", "off", "--protocols", "--standard", "--jsonfile", str(report), f"{IP}:{port}",
       check=False, timeout=900)
    findings = {entry["id"]: entry for entry in json.loads(report.read_text())}
    weak = [entry for entry in findings.values() if entry["severity"] not in ("OK", "INFO") and entry["id"] != "engine_problem"]
    check(findings["TLS1_3"]["severity"] == "OK" and any(key.startswith("cipherlist_") for key in findings) and not weak, f"{name}: {weak}")
done()
