#!/usr/bin/env python3
"""Small bodies that become large: nested envelopes, aliases, millions of values. Whoever has a pod's token may send them; the
server answers with a refusal, and its memory stays where it was."""
from lib import *
from lib import check_memory

LIMIT_MB = 512
s = Server(limit_mb=LIMIT_MB)
REVIEWS = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews"


def varint(n):
    out = b""
    while n >= 0x80:
        out += bytes([n & 0x7f | 0x80])
        n >>= 7
    return out + bytes([n])


def field(number, data):
    return bytes([number << 3 | 2]) + varint(len(data)) + data


def envelopes(levels):
    """v1 List {items: [RawExtension {raw: <an envelope>}]}, built from the inside in linear time."""
    parts, size = [], 0
    head = b"k8s\0" + field(1, field(2, b"List"))
    for _ in range(levels):
        f1 = bytes([1 << 3 | 2]) + varint(size) if size else b""
        f2 = bytes([2 << 3 | 2]) + varint(size + len(f1)) if size else b""
        part = head + bytes([2 << 3 | 2]) + varint(size + len(f1) + len(f2)) + f2 + f1
        parts.append(part)
        size += len(part)
    return b"".join(reversed(parts))


def pod_of(containers):
    """A v1 Pod in protobuf with that many containers, two bytes each."""
    return b"k8s\0" + field(1, field(1, b"v1") + field(2, b"Pod")) + field(2, field(2, b"\x12\x00" * containers))


text = "x" * 1_000_000
bodies = [
    ("20000 envelopes in each other", "application/vnd.kubernetes.protobuf", envelopes(20000), REVIEWS),
    ("an alias used 3000 times", "application/yaml", 'a: &a "%s"\nb: [%s]\n' % (text, ",".join(["*a"] * 3000)), REVIEWS),
    ("YAML of a million lists", "application/yaml", "[" + ",".join(["[]"] * 1_000_000) + "]", REVIEWS),
    ("YAML of 100000 brackets", "application/yaml", "[" * 100_000, REVIEWS),
    ("YAML of a million values in a comment that U+2028 begins", "application/yaml",
     ("[a\u2028#" + ",a" * 1_500_000 + "\n]").encode(), REVIEWS),
    ("JSON of a million objects", "application/json", '{"spec":{"x":[' + ",".join(["{}"] * 1_000_000) + "]}}", REVIEWS),
    ("a pod of 1500000 containers", "application/vnd.kubernetes.protobuf", pod_of(1_500_000), "/api/v1/namespaces/default/pods"),
]
editor = s.account_token("default", "editor", role="edit")
for what, kind, body, path in bodies:
    began = time.monotonic()
    try:
        code, answer = s.call("POST", path, body, token=editor, headers={"Content-Type": kind})
    except (OSError, http.client.HTTPException) as e:
        code, answer = 0, repr(e)
    check(code in (400, 413), "%s (%d KB) is refused: %s %s" % (what, len(body) >> 10, code, str(answer)[-100:]))
    print("        after %.1f s" % (time.monotonic() - began))
    if not s.alive():
        check(False, "the server ended")
        break
for directives, cause in (("%TAG !a! " + "x" * 100_000, "too long"), ("\u2028".join("%%TAG !%d! x\n" % n for n in range(101)), "too many")):
    answer = s.call("POST", REVIEWS, (directives + "\n---\na: b\n").encode(), token=editor, headers={"Content-Type": "application/yaml"})
    check(answer[0] == 400 and cause in str(answer[1]), "%%TAG directives are refused as %s: %s" % (cause, str(answer)[:200]))
if s.alive():
    with open(s.cgroup + "/memory.max_usage_in_bytes") as f:
        peak = int(f.read()) >> 20
    check_memory(peak < 300, "at most %d MB were in use" % peak)
done()
