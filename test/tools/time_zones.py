#!/usr/bin/env python3
"""Writes src/lib/base/time_zone_table.cc from this machine's /usr/share/zoneinfo: to be run when governments have changed
their minds. Each file there ends with the rule that holds from now on."""
import os
import sys

ROOT = '/usr/share/zoneinfo'
zones = {}
for folder, _, files in os.walk(ROOT):
    for file in files:
        path = os.path.join(folder, file)
        name = os.path.relpath(path, ROOT)
        with open(path, 'rb') as f:
            data = f.read()
        if name.startswith(('posix/', 'right/', 'posixrules', 'localtime')) or not data.startswith(b'TZif'):
            continue
        zones[name] = data.rstrip(b'\n').rsplit(b'\n', 1)[1].decode()

out = sys.stdout
out.write('// Made by test/tools/time_zones.py.\n// clang-format off\n#include "lib/base/time_zone_table.h"\n\n'
          'namespace skerry {\n\nconstinit const NamedTimeZone kTimeZones[] = {\n')
for name in sorted(zones, key=lambda n: n.encode()):
    out.write('    {"%s", "%s"},\n' % (name, zones[name]))
out.write('};\nconst size_t kTimeZoneCount = sizeof kTimeZones / sizeof *kTimeZones;\n\n}  // namespace skerry\n')
