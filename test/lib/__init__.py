"""The harness of the Python tests: `from lib import Server, check, done`. README.md lists what it offers."""
import importlib.util
import sys
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING

from . import server
from .sanitizers import check_memory as check_memory
from .scratch import temp_dir as temp_dir
from .server import IMAGES as IMAGES
from .server import IP as IP
from .server import MERGE as MERGE
from .server import SANITIZED as SANITIZED
from .server import SKERRY as SKERRY
from .server import Net as Net
from .server import Server as Server
from .server import check as check
from .server import done as done
from .server import failures as failures
from .server import libc as libc
from .server import own_mounts as own_mounts
from .server import poll as poll
from .server import require as require
from .server import sh as sh
from .skips import skip as skip
from .skips import skip_check as skip_check

if TYPE_CHECKING:
    from .topologies import Agent as Agent
    from .topologies import Host as Host
    from .topologies import Lan as Lan
    from .topologies import Machine as Machine
    from .topologies import Sites as Sites
    from .topologies import inside as inside
    from .topologies import new_host as new_host

# These modules import this package, so they are loaded when one of their names is first used.
_TOPOLOGIES = {
    "e2e/control/servers/servers.py": ("Lan", "Machine"),
    "e2e/net/network/sites.py": ("Agent", "Host", "Sites", "inside", "new_host"),
}


def _load(relative_path: str) -> ModuleType:
    """Imports a file of test/ under the name by which its own suite imports it, so that a process has one copy."""
    path = Path(__file__).resolve().parents[1] / relative_path
    loaded = sys.modules.get(path.stem)
    if loaded and loaded.__file__:  # A directory of the same name is imported as a package without a file.
        return loaded
    spec = importlib.util.spec_from_file_location(path.stem, path)
    assert spec and spec.loader
    module = sys.modules[path.stem] = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


if not TYPE_CHECKING:
    # Older tests take every name of server.py with a wildcard import. They must get no others, which could hide their own.
    __all__ = [name for name in vars(server) if not name.startswith("_")]

    def __getattr__(name: str) -> object:
        for path, names in _TOPOLOGIES.items():
            if name in names:
                return getattr(_load(path), name)
        return getattr(server, name)
