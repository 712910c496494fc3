"""The API as a pod reaches it: by the Service `kubernetes`, with the token of its service account."""
import http.client, json, os, pathlib, ssl

import protobuf

ACCOUNT = pathlib.Path("/var/run/secrets/kubernetes.io/serviceaccount")
OWN_NAMESPACE = (ACCOUNT / "namespace").read_text()
NAME = "database-operator"
TLS = ssl.create_default_context(cafile=ACCOUNT / "ca.crt")


class Refused(Exception):
    def __init__(self, status):
        super().__init__(status["code"], status["message"])
        self.code = status["code"]


# After these it is tried again. Anything else, such as an answer that cannot be decoded, ends the program.
PASSING = (Refused, OSError, http.client.HTTPException)


def read_exactly(stream, size):
    data = stream.read(size)
    if len(data) < size:
        raise ConnectionError("the watch broke off")
    return data


class Kind:
    """A built-in kind has a `message` and is spoken in protobuf, a custom one in JSON. Patches are JSON for both."""

    def __init__(self, api_version, name, message=None):
        self.api_version, self.name, self.message = api_version, name, message
        self.media_type = protobuf.MEDIA_TYPE if message else "application/json"

    def request(self, method, namespace, rest, body=None, media_type=None):
        path = "/%s/%s/%s%ss%s" % ("apis" if "/" in self.api_version else "api", self.api_version,
                                   namespace and "namespaces/%s/" % namespace, self.name.lower(), rest)
        connection = http.client.HTTPSConnection(os.environ["KUBERNETES_SERVICE_HOST"], os.environ["KUBERNETES_SERVICE_PORT"], context=TLS, timeout=10)
        connection.request(method, path, body, {"Authorization": "Bearer " + (ACCOUNT / "token").read_text(), "User-Agent": NAME,
                                                "Accept": self.media_type, "Content-Type": media_type or self.media_type})
        answer = connection.getresponse()
        if answer.status < 300:
            return answer
        data = answer.read()
        raise Refused(protobuf.unwrap(protobuf.STATUS, data) if data.startswith(protobuf.MAGIC) else {"code": answer.status, "message": data})

    def decode(self, data, message=None):
        return protobuf.unwrap(message or self.message, data) if self.message else json.loads(data)

    def write(self, method, rest, value):
        body = protobuf.wrap(self.api_version, self.name, self.message, value) if self.message else json.dumps(value)
        return self.decode(self.request(method, value["metadata"]["namespace"], rest, body).read())

    def create(self, value):
        return self.write("POST", "", value)

    def update(self, value, subresource=""):
        return self.write("PUT", "/" + value["metadata"]["name"] + subresource, value)

    def apply(self, metadata, **fields):
        body = json.dumps({"apiVersion": self.api_version, "kind": self.name, "metadata": metadata, **fields})
        rest = "/%s?force=true&fieldManager=%s" % (metadata["name"], NAME)
        return self.decode(self.request("PATCH", metadata["namespace"], rest, body, "application/apply-patch+yaml").read())

    def get(self, namespace, name):
        """None if it is not there."""
        try:
            return self.decode(self.request("GET", namespace, "/" + name).read())
        except Refused as refused:
            if refused.code != 404:
                raise

    def delete(self, namespace, name):
        self.request("DELETE", namespace, "/" + name).read()

    def list(self, query):
        return self.decode(self.request("GET", "", "?" + query).read(), protobuf.list_of(self.message))

    def watch(self, query):
        """(type, object) of each event."""
        with self.request("GET", "", "?watch=true&" + query) as stream:
            while first := stream.read(1):
                if self.message:
                    size = int.from_bytes(first + read_exactly(stream, 3), "big")
                    event = protobuf.decode(protobuf.EVENT, read_exactly(stream, size))
                    event["object"] = self.decode(event["object"]["raw"], protobuf.STATUS if event["type"] == "ERROR" else None)
                else:
                    line = first + stream.readline()
                    if not line.endswith(b"\n"):
                        raise ConnectionError("the watch broke off")
                    event = json.loads(line)
                if event["type"] == "ERROR":
                    raise Refused(event["object"])
                yield event["type"], event["object"]
