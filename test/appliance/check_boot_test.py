#!/usr/bin/env python3
"""The appliance's health check keeps a system, rejects it or waits, depending on Skerry's service and its record of the update."""
import json
import os
from pathlib import Path

from lib import check, done, sh, temp_dir

ROOT = Path(__file__).resolve().parents[2]
NO_SERVERS = "the node cannot reach the cluster's servers"
KEEPS, REJECTS, WAITS = (0, True), (1, True), (1, False)  # The exit code, and whether it has printed a conclusion.


def decide(service="active", restarts=0, **record):
    directory = Path(temp_dir())
    programs = {"systemctl": f"echo NRestarts={restarts}; echo ActiveState={service}", "sleep": "echo >>polls; [ $(wc -l <polls) -lt 12 ]"}
    for name, script in programs.items():
        (directory / name).write_text("#!/bin/sh\n" + script)
        (directory / name).chmod(0o755)
    if record:
        (directory / "record").write_text(json.dumps({"to": "2", "message": "", **record}, separators=(",", ":")))
    result = sh(f"{ROOT}/config/image/system/tree/usr/libexec/skerry/check-boot", "2", "record", check=False, cwd=directory,
                env={"PATH": f"{directory}:{os.environ['PATH']}"})
    return result.returncode, bool(result.stdout)


check(decide(state="Done") == KEEPS, "a healthy system is kept")
check(decide() == KEEPS, "so is one without a record, as on a machine that waits for approval")
check(decide(state="Unhealthy", to="2.1") == KEEPS, "the record of another version does not count")
check(decide(state="Unhealthy", message=NO_SERVERS) == KEEPS, "an agent whose server is down keeps its system")
check(any(f'"{NO_SERVERS}"' in path.read_text() for path in (ROOT / "src/ops/upgrade").glob("health.*")), "Skerry reports that with these words")
check(decide(state="Unhealthy", message="the host has no default route any more") == KEEPS, "a machine without a network keeps its system")
check(decide(state="Unhealthy", message="pod shop/till is not ready any more") == REJECTS, "a broken pod rejects the system")
check(decide("activating", 5, state="Rebooting") == REJECTS, "so does a Skerry that keeps exiting")
for state in ("Installed", "Rebooting", "Verifying"):
    check(decide(state=state) == WAITS, f"it waits while the update is {state}")
check(decide("activating") == decide("inactive", state="Done") == WAITS, "it waits while Skerry does not run")
done()
