"""Kubernetes' protobuf, for the fields that the operator uses. It shares nothing with the server's.

A message is described as {name: (number, type)}; a type is str, bytes, int, a message, or [type] where it is repeated.
Fields that are not described are kept as they came and sent back, so that an update loses nothing.
"""
MEDIA_TYPE = "application/vnd.kubernetes.protobuf"
MAGIC = b"k8s\0"

TIME = {"seconds": (1, int), "nanos": (2, int)}
OWNER = {"kind": (1, str), "name": (3, str), "uid": (4, str), "apiVersion": (5, str), "controller": (6, int), "blockOwnerDeletion": (7, int)}
OBJECT = {"metadata": (1, {"name": (1, str), "namespace": (3, str), "resourceVersion": (6, str), "deletionTimestamp": (9, TIME),
                           "labels": (11, [{"key": (1, str), "value": (2, str)}]), "ownerReferences": (13, [OWNER])})}
POD = {**OBJECT, "status": (3, {"podIP": (6, str)})}
SECRET = {**OBJECT, "data": (2, [{"key": (1, str), "value": (2, bytes)}])}
LEASE = {**OBJECT, "spec": (2, {"holderIdentity": (1, str), "leaseDurationSeconds": (2, int), "acquireTime": (3, TIME),
                                "renewTime": (4, TIME), "leaseTransitions": (5, int)})}
STATUS = {"message": (3, str), "code": (6, int)}
EVENT = {"type": (1, str), "object": (2, {"raw": (1, bytes)})}
ENVELOPE = {"typeMeta": (1, {"apiVersion": (1, str), "kind": (2, str)}), "raw": (2, bytes)}


def list_of(message):
    return {"metadata": (1, {"resourceVersion": (2, str)}), "items": (2, [message])}


def varint(n):
    return bytes([n]) if n < 128 else bytes([n & 127 | 128]) + varint(n >> 7)


def read_varint(data, at):
    n = shift = 0
    while data[at] & 128:
        n, shift, at = n | (data[at] & 127) << shift, shift + 7, at + 1
    return n | data[at] << shift, at + 1


def encode_field(number, form, value):
    if isinstance(form, list):
        return b"".join(encode_field(number, form[0], v) for v in value)
    if form is int:
        return varint(number << 3) + varint(value)
    data = value if form is bytes else value.encode() if form is str else encode(form, value)
    return varint(number << 3 | 2) + varint(len(data)) + data


def encode(message, value):
    return b"".join(v if name == "unknown" else encode_field(*message[name], v) for name, v in value.items())


def decode(message, data):
    fields = {number: (name, form) for name, (number, form) in message.items()}
    out = {name: [] for name, form in fields.values() if isinstance(form, list)}
    at = 0
    while at < len(data):
        begin = at
        tag, at = read_varint(data, at)
        assert tag & 7 in (0, 2), "these kinds have no numbers of fixed size"
        value, at = read_varint(data, at)
        if tag & 7 == 2:
            value, at = data[at:at + value], at + value
        name, form = fields.get(tag >> 3, (None, None))
        if name is None:
            out["unknown"] = out.get("unknown", b"") + data[begin:at]
        elif isinstance(form, list):
            out[name].append(decode(form[0], value))
        else:
            out[name] = value if form in (int, bytes) else value.decode() if form is str else decode(form, value)
    return out


def wrap(api_version, kind, message, value):
    return MAGIC + encode(ENVELOPE, {"typeMeta": {"apiVersion": api_version, "kind": kind}, "raw": encode(message, value)})


def unwrap(message, data):
    assert data.startswith(MAGIC), "not protobuf: %r" % data[:200]
    return decode(message, decode(ENVELOPE, data[len(MAGIC):])["raw"])
