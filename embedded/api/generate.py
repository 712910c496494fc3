#!/usr/bin/env python3
"""Turns types.txt and resources.txt into constant C++ data: generate.py <output directory>

Writes api_schemas.cc (Schema and Field rows, fields in the order of their protobuf numbers), api_field_words.cc (what
only OpenAPI says of fields) and api_resources.cc (Resource rows). Nothing in them runs at start.
"""
import re
import sys
from pathlib import Path
from typing import Any

HERE = Path(__file__).parent
SCALARS = {
    "string": "kString", "int32": "kInt32", "int64": "kInt64", "bool": "kBool", "float64": "kDouble",
    "bytes": "kBytes", "Quantity": "kQuantity", "IntOrString": "kIntOrString", "Time": "kTime",
    "MicroTime": "kMicroTime", "Duration": "kDuration", "RawExtension": "kRaw", "FieldsV1": "kFields", "any": "kAny",
}
TRAITS = {
    "generation": "kCountsGeneration", "upsert": "kCreateOnUpdate", "needs-revision": "kNeedsRevision",
    "returns-deleted": "kReturnsDeleted", "orphans": "kOrphansByDefault", "keeps-status": "kKeepsStatusOnCreate",
}
NAMES = {"subdomain": "kSubdomain", "label": "kLabel", "1035": "k1035", "path": "kPath", "address": "kAddress"}
VERBS = ["get", "list", "watch", "create", "update", "patch", "delete", "deletecollection"]


def lines(name):
    for number, line in enumerate((HERE / name).read_text().splitlines(), 1):
        if line.strip() and not line.startswith("#"):
            yield number, line


def quote(text):
    return '"' + text.replace("\\", "\\\\").replace('"', '\\"') + '"'


class Pool:
    """Lists of strings as named arrays, each written once."""

    def __init__(self, prefix):
        self.prefix, self.names, self.out = prefix, {}, []

    def span(self, values):
        values = tuple(values)
        if not values:
            return "{}"
        if values not in self.names:
            name = f"{self.prefix}{len(self.names)}"
            self.names[values] = name
            self.out.append(f"constexpr std::string_view {name}[] = {{{', '.join(map(quote, values))}}};\n")
        return self.names[values]


def read_types() -> dict[str, Any]:
    types, current = {}, None
    for number, line in lines("types.txt"):
        words = line.split()
        if line.startswith("type "):
            current = types[words[1]] = {"fields": [], "atomic": "atomic" in words[2:]}
            continue
        flags = dict((w.split("=", 1) + [True])[:2] for w in words[3:])
        current["fields"].append({"name": "" if words[0] == "-" else words[0], "type": words[1],
                                  "number": int(words[2]), "flags": flags, "line": number})
    for row in types.values():  # the order of protobuf's encoder; `written`: where JSON has them, as Go writes them
        named = list(row["fields"])
        row["fields"].sort(key=lambda f: f["number"])
        row["written"] = [row["fields"].index(f) for f in named]
    return types


def split_call(text):
    """"map(a,b)" -> ("map", "a,b")."""
    match = re.fullmatch(r"([^(]*)(?:\((.*)\))?", text)
    return match.group(1), match.group(2) or ""


def boolean(value):
    return "true" if value else "false"


class Inner:
    """Schemas that have no name: scalars, lists, maps. Those that agree are written once."""

    def __init__(self, types, position):
        self.types, self.position = types, position
        self.strings, self.rows, self.rules, self.out = Pool("kStrings"), {}, {}, []

    def rule_span(self, rules):
        if not rules:
            return "{}"
        if rules not in self.rules:
            name = f"kRules{len(self.rules)}"
            self.rules[rules] = name
            rows = ", ".join(f"{{.keyword = Keyword::{k}, .texts = {self.strings.span(v)}}}" for k, v in rules)
            self.out.append(f"constexpr Rule {name}[] = {{{rows}}};\n")
        return self.rules[rules]

    def add(self, kind, list_type="kNone", atomic=False, items="nullptr", rules=()):
        key = (f"{{ValueKind::{kind}, ListType::{list_type}, {boolean(atomic)}, false, false, false, false, {{}}, {{}}, "
               f"{items}, {self.rule_span(tuple(rules))}}}")
        return self.row(key)

    def row(self, key):
        return f"&kInner[{self.rows.setdefault(key, len(self.rows))}]"

    def of(self, text, flags, line):
        """The schema of a type as types.txt writes it; flags are the field's."""
        if text.startswith("map[string]"):
            return self.add("kMap", atomic="atomic" in flags, items=self.of(text[len("map[string]"):], {}, line))
        if text.startswith("[]"):
            list_type, keys = split_call(flags.get("list", "none"))
            _, merge_key = split_call(flags.get("patch", ""))
            items, rules = self.of(text[2:], {}, line), []
            if merge_key:
                rules.append(("kMergeKey", (merge_key,)))
            if keys:
                rules.append(("kListKeys", tuple(keys.split(","))))
            return self.add("kList", "k" + list_type.capitalize(), items=items, rules=rules)
        if text in SCALARS:
            default = flags["default"] if "key" in flags and "default" in flags else None
            return self.add(SCALARS[text], rules=[("kDefault", (default,))] if default else ())
        if text not in self.position:
            sys.exit(f"types.txt:{line}: unknown type {text}")
        if "granular" in flags:  # here the fields of an atomic type merge
            i = self.position[text]
            return self.row(f"{{ValueKind::kObject, ListType::kNone, false, false, false, false, false, {quote(text)}, "
                            f"kFields{i}, nullptr, {{}}}}")
        return f"&kObjects[{self.position[text]}]"


def mark_keys(types):
    """The fields by which elements of lists are known: an element that leaves one out has its default."""
    for row in types.values():
        for field in row["fields"]:
            kind, keys = split_call(field["flags"].get("list", ""))
            element = types.get(field["type"][2:]) if kind == "map" else None
            for known in element["fields"] if element else []:
                if known["name"] in keys.split(","):
                    known["flags"]["key"] = True


def write_schemas(types, out):
    mark_keys(types)
    order = sorted(types)
    position = {name: i for i, name in enumerate(order)}
    inner, body = Inner(types, position), []
    for i, name in enumerate(order):
        rows = []
        for field in types[name]["fields"]:
            flags = field["flags"]
            strategies, _ = split_call(flags.get("patch", ""))
            patch = sum({"merge": 1, "retainKeys": 2, "replace": 4}[s] for s in strategies.split(",") if s)
            bits = ", ".join(boolean(b) for b in (
                field["name"] == "", "ptr" in flags, "always" in flags,
                "req" in flags or ("always" in flags and "opt" not in flags)))
            rows.append(f"    {{{quote(field['name'])}, {inner.of(field['type'], flags, field['line'])}, "
                        f"{field['number']}, {patch}, {bits}}},\n")
        if rows:
            body.append(f"constexpr Field kFields{i}[] = {{\n{''.join(rows)}}};\n")
    # Most types are written in the order of their numbers.
    orders = [(i, types[name]["written"]) for i, name in enumerate(order)
              if types[name]["written"] != sorted(types[name]["written"])]
    body += [f"constexpr uint8_t kWritten{i}[] = {{{', '.join(map(str, w))}}};\n" for i, w in orders]
    table = [f"    {{ValueKind::kObject, ListType::kNone, {boolean(types[name]['atomic'])}, false, false, false, false, "
             f"{quote(name)}, {f'kFields{i}' if types[name]['fields'] else '{}'}, nullptr, {{}}}},\n"
             for i, name in enumerate(order)]
    out.write_text(
        '// Generated by embedded/api/generate.py.\n#include "kube/api/builtin.h"\n\nnamespace skerry::api {\n\n'
        f"extern const Schema kObjects[{len(order)}];\n"
        f"extern const Schema kInner[{len(inner.rows)}];\n\nnamespace {{\n\n"
        + "".join(inner.strings.out) + "".join(inner.out) + "".join(body)
        + "\n}  // namespace\n\n"
        + f"constinit const Schema kInner[{len(inner.rows)}] = {{\n"
        + "".join(f"    {row},\n" for row in inner.rows) + "};\n\n// Sorted by name.\n"
        + f"constinit const Schema kObjects[{len(order)}] = {{\n" + "".join(table) + "};\n"
        + f"constinit const size_t kObjectCount = {len(order)};\n\n"
        + f"constinit const WrittenOrder kWrittenOrders[{len(orders)}] = {{\n"
        + "".join(f"    {{&kObjects[{i}], kWritten{i}}},\n" for i, _ in orders) + "};\n"
        + f"constinit const size_t kWrittenOrderCount = {len(orders)};\n\n}}  // namespace skerry::api\n")
    return position


def write_field_words(types, out):
    rows = []
    for name in sorted(types):
        for field in sorted(types[name]["fields"], key=lambda f: f["name"]):
            flags = field["flags"]
            if "enum" in flags or "default" in flags:
                values = sorted(flags["enum"].replace("+", " ").split("|")) if "enum" in flags else []
                rows.append(f"    {{{quote(name)}, {quote(field['name'])}, {quote('|'.join(values))}, "
                            f"{quote(flags.get('default', ''))}}},\n")
    out.write_text('// Generated by embedded/api/generate.py.\n#include "kube/api/openapi_parts.h"\n\nnamespace skerry::api {\n\n'
                   f"constinit const FieldWords kFieldWords[{len(rows)}] = {{\n{''.join(rows)}}};\n"
                   f"constinit const size_t kFieldWordCount = {len(rows)};\n\n}}  // namespace skerry::api\n")


def read_resources():
    rows, group = [], None
    for number, line in lines("resources.txt"):
        words = line.split()
        if words[0] == "group":
            group = {"group": "" if words[1] == "-" else words[1], "version": words[2], "package": words[3]}
        elif line.startswith("    ") and words[0].startswith("/"):
            rows[-1]["subresources"].append((words[0][1:], words[1], words[2].split(",")))
        elif line.startswith("    "):  # more of the row above
            rows[-1]["flags"].update((w.split("=", 1) + [True])[:2] for w in words)
        else:
            flags = dict((w.split("=", 1) + [True])[:2] for w in words[2:])
            rows.append({**group, "plural": words[0], "kind": words[1], "flags": flags, "subresources": [],
                         "line": number})
    return rows


def mask(verbs):
    return sum(1 << VERBS.index(v) for v in verbs if v in VERBS)


def write_resources(rows, types, position, out):
    pool, subs, table = Pool("kNames"), [], []
    packages = {(r["group"], r["version"]): r["package"] for r in rows}
    where = {(r["group"], r["version"], r["plural"]): i for i, r in enumerate(rows)}

    def type_ref(group, version, kind, row):
        name = f"{packages[(group, version)]}/{version}.{kind}"
        if name not in position:
            sys.exit(f"resources.txt:{row['line']}: no type {name}")
        return f"&kObjects[{position[name]}]"

    for i, row in enumerate(rows):
        flags = row["flags"]
        strings = lambda key: pool.span(flags[key].split(",") if key in flags else [])
        if row["subresources"]:
            sub_rows = []
            for name, kind, verbs in row["subresources"]:
                parts = kind.split("/")
                group, version = (parts[0], parts[1]) if len(parts) == 3 else (row["group"], row["version"])
                ref = type_ref(group, version, parts[-1], row)
                connect = "connect" if "connect" in verbs else ""
                sub_rows.append(f"    {{{quote(name)}, {quote(group)}, {quote(version)}, {quote(parts[-1])}, {ref}, "
                                f"{mask(verbs)}, {quote(connect)}}},\n")
            subs.append(f"constexpr Subresource kSubresources{i}[] = {{\n{''.join(sub_rows)}}};\n")
        verbs = flags["verbs"].split(",") if "verbs" in flags else VERBS
        fields = {f["name"] for f in types[f"{row['package']}/{row['version']}.{row['kind']}"]["fields"]}
        stored_as = "nullptr"
        if "as" in flags:
            group, version, plural = flags["as"].split("/")
            stored_as = f"&kResources[{where[('' if group == '-' else group, version, plural)]}]"
        function = lambda key, prefix, suffix="": f"{prefix}_{flags[key]}{suffix}" if key in flags else "nullptr"
        traits = " | ".join(TRAITS[t] for t in flags["traits"].split(",")) if "traits" in flags else "0"
        table.append(
            f"    {{{quote(row['group'])}, {quote(row['version'])}, {quote(row['plural'])}, "
            f"{quote(flags.get('singular', row['kind'].lower()))}, {quote(row['kind'])}, {quote(row['kind'] + 'List')},\n"
            f"     {boolean('cluster' not in flags)}, {boolean('virtual' not in flags)}, {boolean('inert' not in flags)}, "
            f"{boolean({'spec', 'status'} <= fields and 'virtual' not in flags)}, nullptr, {mask(verbs)}, "
            f"{strings('short')}, {strings('cat')}, {f'kSubresources{i}' if row['subresources'] else '{}'}, "
            f"{strings('select')},\n     {type_ref(row['group'], row['version'], row['kind'], row)}, "
            f"{quote(row['version'])}, {stored_as},\n     {function('defaults', 'default')}, {function('check', 'validate')}, "
            f"{function('status', 'validate', '_status')}, "
            f"&{flags.get('table', 'plain')}_table, NameRule::{NAMES[flags.get('name', 'subdomain')]}, {traits}}},\n")
    # Groups in order, and which package of types each group's version takes.
    groups = list(dict.fromkeys((r["group"], r["version"], r["package"]) for r in rows))
    group_rows = "".join(f"    {{{quote(g)}, {quote(v)}, {quote(p)}}},\n" for g, v, p in groups)
    out.write_text(
        '// Generated by embedded/api/generate.py.\n#include "kube/api/builtin.h"\n#include "kube/api/kinds.h"\n\nnamespace skerry::api {\n\n'
        f"extern const Schema kObjects[{len(position)}];\nextern const Resource kResources[{len(rows)}];\n\nnamespace {{\n\n"
        + "".join(pool.out) + "".join(subs) + "\n}  // namespace\n\n"
        + f"constinit const Resource kResources[{len(rows)}] = {{\n" + "".join(table) + "};\n"
        + f"constinit const size_t kResourceCount = {len(rows)};\n\n"
        + f"constinit const GroupVersion kGroupVersions[{len(groups)}] = {{\n" + group_rows + "};\n"
        + f"constinit const size_t kGroupVersionCount = {len(groups)};\n\n}}  // namespace skerry::api\n")


def main():
    target = Path(sys.argv[1])
    target.mkdir(parents=True, exist_ok=True)
    types = read_types()
    position = write_schemas(types, target / "api_schemas.cc")
    write_field_words(types, target / "api_field_words.cc")
    write_resources(read_resources(), types, position, target / "api_resources.cc")


if __name__ == "__main__":
    main()
