#!/usr/bin/env python3
"""Makes the web page's map from Natural Earth's countries (1:50m, public domain) in TopoJSON.

    world_outline.py countries-50m.json > embedded/web/world.json

A line is x, y, dx, dy, dx, dy... in tenths of a degree.
"""
import collections, json, math, sys

TOLERANCE = 1.1
topology = json.load(open(sys.argv[1]))
(scale_x, scale_y), (left, bottom) = topology["transform"]["scale"], topology["transform"]["translate"]


def points(index):
    x, y, out = 0, 0, []
    for dx, dy in topology["arcs"][max(index, ~index)]:
        x, y = x + dx, y + dy
        out.append((10 * (x * scale_x + left), 10 * (y * scale_y + bottom)))
    return out if index >= 0 else out[::-1]


def simplified(line):
    (ax, ay), (bx, by) = line[0], line[-1]
    length = math.dist(line[0], line[-1])
    off = [abs((bx - ax) * (y - ay) - (by - ay) * (x - ax)) / length if length else math.dist((x, y), line[0]) for x, y in line]
    at = off.index(max(off))
    if off[at] < TOLERANCE * (3 if ay > 700 else 1):
        return [line[0], line[-1]]
    return simplified(line[:at + 1])[:-1] + simplified(line[at:])


def encoded(line):
    for i in range(1, len(line)):  # over the date line it goes on, not back
        line[i] = (line[i][0] - 3600 * round((line[i][0] - line[i - 1][0]) / 3600), line[i][1])
    shift = 3600 if min(line)[0] < -1900 else 0
    whole = [(round(x) + shift, round(y)) for x, y in simplified(line)]
    return [step for a, b in zip([(0, 0)] + whole, whole) for step in (b[0] - a[0], b[1] - a[1])]


def rings(name):
    for shape in topology["objects"][name]["geometries"]:
        for polygon in shape["arcs"] if shape["type"] == "MultiPolygon" else [shape["arcs"]]:
            yield from polygon


land = [encoded([p for arc in ring for p in points(arc)]) for ring in rings("land")]
uses = collections.Counter(max(arc, ~arc) for ring in rings("countries") for arc in ring)
print(json.dumps({"land": [ring for ring in land if len(ring) > 8 and ring[1] > -600],
                  "borders": [encoded(points(arc)) for arc, count in uses.items() if count > 1]}, separators=(",", ":")))
