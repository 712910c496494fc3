#!/usr/bin/env python3
"""A synchronous volume and volume snapshots that an earlier commit wrote have their data (data/README.md)."""
from pathlib import Path

from compatibility import volumes
from lib import Lan, done, own_mounts, synchronous

synchronous.require_kernel()
own_mounts()
volumes.check_volumes(Lan(), Path(__file__).with_name("data") / "7a9bd3d9-volumes.tar.xz")
done()
