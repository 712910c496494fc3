#!/usr/bin/env python3
"""Fills test/bench/performance.md.in with figures: render.py RESULTS... > docs/reference/performance.md

With the files of several runs, each figure is the median.
{{name:digits}} is a figure; {{kept name limit ...}} says yes if each is at most its limit; {{reached name limit}} if it is at least that.
"""
import os
import re
import statistics
import sys

samples, heads = {}, []
for path in sys.argv[1:]:
    for line in open(path):
        if line.startswith("#"):
            if "processors" in line:
                heads.append(line[2:].strip())
            continue
        name, value, unit = line.split()
        samples.setdefault(name, []).append(float(value))
figures = {name: statistics.median(values) for name, values in samples.items()}


def fill(match):
    words = match.group(1).split()
    if words[0] == "head":
        return heads[-1] if len(heads) == 1 else heads[-1] + f"; the median of {len(heads)} runs"
    if words[0] in ("kept", "reached"):
        pairs = zip(words[1::2], map(float, words[2::2]))
        if any(name not in figures for name in words[1::2]):
            return "(not measured in this run)"
        return "yes" if all(figures[n] <= x if words[0] == "kept" else figures[n] >= x for n, x in pairs) else "**no**"
    name, _, digits = words[0].partition(":")
    return f"{figures[name]:,.{int(digits or 1)}f}" if name in figures else "(not measured in this run)"


template = open(os.path.join(os.path.dirname(__file__), "performance.md.in")).read()
sys.stdout.write(re.sub(r"\{\{([^}]*)\}\}", fill, template))
