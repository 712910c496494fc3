#!/usr/bin/env python3
"""The arm64 image boots, enrolls and takes an update. The argument is an arm64 executable of Skerry."""
import shutil
import sys

from computer import Computer
from lib import check, done
from story import LOGS, Story


class ArmComputer(Computer):
    QEMU = "qemu-system-aarch64 -machine virt -cpu cortex-a72"
    FIRMWARE, VARIABLES = "/usr/share/AAVMF/AAVMF_CODE.fd", "/usr/share/AAVMF/AAVMF_VARS.fd"
    TPM, CONSOLE = "tpm-tis-device", "ttyAMA0"  # Debian's kernel has no driver for this TPM, and QEMU has no other.


shutil.rmtree(LOGS, ignore_errors=True)
LOGS.mkdir(parents=True)
story = Story("arm64", ArmComputer)
del story.layout["applications"][0]  # Its container image is for amd64.
story.build("1", token=story.hub.do("machines", "token"), skerry=sys.argv[1])
box = story.plug_in()
story.assign("oslo", box)
story.hub.push(story.files("1"))
story.hub_shows(box, "Ready")
story.is_healthy("oslo")

story.build("2", skerry=sys.argv[1])
box.expect_reboot()
story.hub.push(story.files("2"))
story.has_entries(box, ["1", "2"], "keeps version 2")
story.rollout_is("Complete")
story.is_healthy("oslo")
check("test pod already fails" not in box.console(), "the update was verified with a pod")
done()
