#!/usr/bin/env python3
"""The appliance's health check keeps a system, rejects it or waits, depending on Skerry's service and its record of the update."""
import json
import os
from pathlib import Path

from lib import check, done, sh, temp_dir

ROOT = Path(__file__).resolve().parents[2]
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
check(decide(state="Fetching", to="2.1", lastBooted="2", unverified=["1.2"]) == KEEPS, "and one that has passed just before the next update began")
check(decide(state="Fetching", to="2.1", lastBooted="2", unverified=["1.5", "2"]) == REJECTS, "but not one that has failed then")
check(decide(state="Fetched", to="2.1") == decide(state="Interrupted") == REJECTS, "nor one that Skerry will not check")
check(decide(state="Unhealthy", message="the host has no default route any more") == REJECTS, "a lost network rejects the system")
check(decide(state="Unhealthy", message="pod shop/till is not ready any more") == REJECTS, "a broken pod rejects the system")
check(decide("activating", 5, state="Rebooting") == REJECTS, "so does a Skerry that keeps exiting")
for state in ("Installed", "Rebooting", "Verifying"):
    check(decide(state=state) == WAITS, f"it waits while the update is {state}")
check(decide("activating") == decide("inactive", state="Done") == WAITS, "it waits while Skerry does not run")
done()
