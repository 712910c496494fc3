"""From a sample, the requests that try its fields: each in turn is left out or given odd values (see README.md)."""
import collections, json, re

# `write` is create, update or status; `field` and `change` say how `object` differs from the sample.
Case = collections.namedtuple("Case", "write field change object")
GONE = object()
TIME = re.compile(r"\d{4}-\d\d-\d\dT")
QUANTITY = re.compile(r"\d+(\.\d+)?(m|[kMG]|[KMGT]i)?$")


def odd_values(value):
    if isinstance(value, bool):
        return {"other": not value}
    if isinstance(value, (int, float)):
        return {"-1": -1, "0": 0, "large": 2000000000}
    if isinstance(value, list):
        return {"twice": value + value[:1]}
    if isinstance(value, dict):
        return {"empty": {}}
    if value is None or TIME.match(value):
        return {}
    if QUANTITY.match(value):
        return {"-1": "-1", "0": "0", "1500m": "1500m"}
    return {"empty": "", "odd": "/../Odd %", "long": "x" * 300, "other": "other"}


def other_values(value):
    """For updates, where the question is whether a field may change at all."""
    if isinstance(value, bool):
        return {"other": not value}
    if isinstance(value, (int, float)):
        return {"more": value + 1}
    if isinstance(value, str) and not TIME.match(value):
        return {"more": "1" + value} if QUANTITY.match(value) else {"other": "other"}
    return {"gone": GONE}


def fields(value, path=()):
    for key, inner in value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else ():
        yield path + (key,), inner
        yield from fields(inner, path + (key,))


def name_of(path):
    return "".join(f"[{step}]" if isinstance(step, int) else "." + step for step in path)[1:]


def changed(value, path, new):
    copy = value.copy()
    if len(path) > 1:
        copy[path[0]] = changed(value[path[0]], path[1:], new)
    elif new is GONE:
        del copy[path[0]]
    else:
        copy[path[0]] = new
    return copy


def merged(value, patch):
    if not isinstance(patch, dict):
        return patch
    out = dict(value) if isinstance(value, dict) else {}
    for key, inner in patch.items():
        if inner is None:
            out.pop(key, None)
        else:
            out[key] = merged(out.get(key), inner)
    return out


def plain(sample):
    return {key: value for key, value in sample.items() if not key.startswith("_")}


def varied(sample, write, base):
    """Cases for the fields that the sample names, made of `base`: the sample itself, or what a server stored of it."""
    there = {path for path, _ in fields(base)}
    for path, value in fields(plain(sample)):
        field = name_of(path)
        if field in ("apiVersion", "kind", "metadata") or path not in there or (path[0] == "status") != (write == "status"):
            continue
        if field == "metadata.name" and write != "create":
            continue
        if "_vary" in sample and not any(field == v or field.startswith((v + ".", v + "[")) for v in sample["_vary"]):
            continue
        values = other_values(value) if write == "update" else odd_values(value)
        if write != "update" and not isinstance(path[-1], int):
            values["gone"] = GONE
        for change, new in values.items():
            yield Case(write, field, change, changed(base, path, new))


def by_hand(sample, key, write, base):
    for i, patch in enumerate(sample.get(key, [])):
        yield Case(write(patch), f"{key}[{i}]", json.dumps(patch)[:200], merged(base, patch))


def creates(sample):
    yield Case("create", "-", "as it is", plain(sample))
    yield from varied(sample, "create", plain(sample))
    yield from by_hand(sample, "_creates", lambda _: "create", plain(sample))


def updates(sample, stored):
    if not sample.get("_frozen"):
        yield from varied(sample, "update", stored)
    yield from varied(sample, "status", stored)
    yield from by_hand(sample, "_updates", lambda patch: "status" if "status" in patch else "update", stored)
