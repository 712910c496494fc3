#!/usr/bin/env python3
"""`make layers` refuses each way in which a node could come to depend on the server."""
import os
from pathlib import Path

from lib import check, done, sh, temp_dir

TOOL = str(Path(__file__).resolve().with_name("layers.py"))
LAYERS = """[lib]
base:
json: base
[store] lib
store: base
[delivery] lib store
gitops: store
[node] {groups}
pods: {modules}
"""


def run(include='"lib/base/x.h"', groups="lib", modules="base", path="src/node/pods/a.cc"):
    os.chdir(temp_dir())
    Path(path).parent.mkdir(parents=True)
    Path(path).write_text(f"#include {include}\n")
    Path("src/LAYERS").write_text(LAYERS.format(groups=groups, modules=modules))
    ended = sh("python3", TOOL, check=False)
    return ended.returncode, ended.stdout + ended.stderr


check(run() == (0, "layers: 1 files, 0 problems\n"), "a listed include passes")
for change, message in [
    ({"include": '"lib/json/x.h"'}, "node/pods may not include lib/json"),
    ({"include": '"store/store/x.h"'}, "node/pods may not include store/store"),
    ({"include": "<store/store/x.h>"}, "node/pods may not include store/store"),
    ({"include": '"lib/base/../../store/store/x.h"'}, "whole path"),
    ({"include": '"harness/cluster.h"'}, "whole path"),
    ({"modules": "store"}, "the group node may not include that group"),
    ({"modules": "store", "groups": "lib store"}, "meet only at kube/client"),
    ({"modules": "gitops", "groups": "lib delivery"}, "meet only at kube/client"),
    ({"modules": "missing"}, "not listed above it"),
    ({"path": "src/node/store/a.cc"}, "not a module"),
]:
    code, output = run(**change)
    check(code == 1 and message in output, f"{change}: {message}")
done()
