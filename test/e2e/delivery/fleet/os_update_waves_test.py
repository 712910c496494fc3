#!/usr/bin/env python3
"""An OS plan in Git drives Debian's systemd-sysupdate in waves. It installs into a directory of the test."""
import json
import os
import shutil
import threading
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from fleet import Hub, Site
from health import deployment
from lib import IP, check, done, own_mounts, sh, skip, temp_dir
from lib.os_host import PLANS, OsHost, os_plan

SYSUPDATE = Path(os.environ.get("TEST_TOOLS", "build/test-tools"), "sysupdate/usr/lib").resolve()
if not SYSUPDATE.is_dir():
    skip("systemd-sysupdate has not been fetched")
LIBRARIES = next(SYSUPDATE.glob("*-linux-gnu*"))
LAYOUT = {"applications": [{"name": "till", "path": "till"}, {"name": "os", "path": "os"}],
          "rollout": {"waves": [{"name": "pilots", "sites": "ring=pilot"}], "maxUnhealthy": 0}}


class Releases(SimpleHTTPRequestHandler):
    def __init__(self, *arguments):
        super().__init__(*arguments, directory=releases)

    def log_message(self, *_):
        pass


class Appliance(Site):
    def __init__(self, name, **labels):
        self.os = OsHost()
        super().__init__(hub, name, hub.token(name, **labels), *self.os.flags, "--os-update-command", "systemd-sysupdate", "--uplink-budget", "5MB/month",
                         "--os-update-from", f"http://{IP}:8080", "--upgrade-signers-file", f"{releases}/release-key.pub", node=True)

    def start(self, wait=True):
        if "unshare" not in self.inside:
            self.inside = self.inside + self.os.wrapper
            self.install_sysupdate()
        super().start(wait)

    def install_sysupdate(self):
        root, self.files = self.os.root, Path(self.own[self.own.index("--data-dir") + 1], "upgrade/os/files")
        (root / "slots").mkdir()
        (root / "os.transfer").write_text(f"[Source]\nType=regular-file\nPath={self.files}\nMatchPattern=os_@v.raw\n"
                                          f"[Target]\nType=regular-file\nPath={root}/slots\nMatchPattern=os_@v.raw\n")
        run = f"exec {next(LIBRARIES.glob('ld-linux*'))} --library-path {LIBRARIES}:{LIBRARIES}/systemd {SYSUPDATE}/systemd"
        self.os.add_program("systemd-import", f'{run}/systemd-import "$@"')
        self.os.add_program("systemd-sysupdate", f'SYSTEMD_IMPORT_PATH={root}/systemd-import {run}/systemd-sysupdate --definitions={root} --sync=no "$@"')

    def slots(self):
        return sorted(path.read_text() for path in (self.os.root / "slots").iterdir())


def publish(version, size=0):
    directory = releases / version
    directory.mkdir()
    (directory / f"os_{version}.raw").write_text(f"image {version}".ljust(size))
    sh("sh", "-ec", f"echo {version} > version; sha256sum version *.raw > SHA256SUMS; ssh-keygen -Y sign -n file -f ../release-key SHA256SUMS", cwd=directory)


def plan(version, **spec):
    return {"os/plan.yaml": json.dumps(os_plan(version, **spec))}


def stops_with(words):
    hub.reaches("Stopped")
    check(words in hub.status()["message"], f"the rollout stops with {words!r}: " + hub.status()["message"])
    hub.until("the pilot has the earlier plan again", lambda: pilot.must("GET", PLANS + "/os")["spec"]["version"] == "1")
    hub.sees("pilot", "Healthy")


own_mounts()
releases = Path(temp_dir())
sh("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", f"{releases}/release-key")
hub = Hub({"fleet.yaml": json.dumps(LAYOUT), "till/till.yaml": deployment("till", "exec sleep 9999"), **plan("1")})
threading.Thread(target=ThreadingHTTPServer((IP, 8080), Releases).serve_forever, daemon=True).start()
pilot, shop = Appliance("pilot", ring="pilot"), Appliance("shop")
for site in hub.sites:
    hub.sees(site.name, "Healthy")

publish("2")
shutil.copytree(releases / "2", releases / "9")
hub.push(plan("9"))
stops_with('lists no file "version" with the line 9')

publish("8")
(releases / "8/os_8.raw").write_text("changed")
hub.push(plan("8"))
stops_with("8/os_8.raw does not match its checksum")

sh("sh", "-ec", "sha256sum version *.raw > SHA256SUMS", cwd=releases / "8")
hub.push(plan("8", attempt=1))
stops_with("Failed: 8/SHA256SUMS ")

hub.push(plan("2"))
pilot.os.reboot(pilot, "1")
stops_with("the host has booted version 1 instead of 2")
check(pilot.slots() == ["image 2"] and not shop.files.exists(), "sysupdate installed the image, and the next wave got nothing")

publish("3")
hub.push(plan("3"))
hub.sees("pilot", "Progressing")
hub.until("the pilot asks for its reboot", pilot.os.reboot_request.exists)
check(not shop.files.exists(), "the next wave waits for the reboot")
check(sorted(os.listdir(pilot.files)) == ["os_3.raw", "version"], "the files of the earlier version are gone")
for site in hub.sites:
    site.os.reboot(site, "3")
hub.reaches("Complete")
check(shop.slots() == ["image 3"] and not shop.files.exists(), "the second wave is updated, and its download is deleted")

publish("4", size=12_000_000)
hub.push(plan("4"))
hub.until("the download waits for the budget", lambda: "budget" in pilot.must("GET", PLANS + "/os")["status"]["message"])
check(0 < sum(path.stat().st_size for path in pilot.files.iterdir()) < 12_000_000, "it keeps the part that it has")
done()
