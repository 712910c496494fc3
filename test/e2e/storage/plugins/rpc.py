"""gRPC for the tests' plugins, by Google's own libraries (Debian's python3-grpcio and python3-protobuf). Values are dicts.

    api = Package("v1", Empty="", Note="text=1 size=2:int64 tags=3:[string] labels=4:{string} next=5:Note")
    server = serve(path, api.service("Notes", Echo=("Note", "Note", lambda note: note)))    # a generator answers with a stream
    api.call(path, "Notes/Echo", "Note", "Note", {"text": "hello"})
"""
import concurrent.futures, inspect, os

import grpc
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory

Field = descriptor_pb2.FieldDescriptorProto


class Refusal(Exception):
    """Refusal("NOT_FOUND", "why") ends a call with that status."""


def add_field(message, name, number, kind):
    field = message.field.add(name=name, number=number, label=Field.LABEL_REPEATED if kind[0] in "[{" else Field.LABEL_OPTIONAL)
    if kind[0] == "{":
        entry = message.nested_type.add(name="".join(word[0].upper() + word[1:] for word in name.split("_")) + "Entry", options={"map_entry": True})
        add_field(entry, "key", 1, "string")
        add_field(entry, "value", 2, kind.strip("{}"))
        kind = entry.name
    kind = kind.strip("[]")
    if kind[0].isupper():
        field.type, field.type_name = Field.TYPE_MESSAGE, kind
    else:
        field.type = getattr(Field, "TYPE_" + kind.upper())


class Package:
    def __init__(self, name, **messages):
        file = descriptor_pb2.FileDescriptorProto(name=name + ".proto", package=name, syntax="proto3")
        for title, fields in messages.items():
            message = file.message_type.add(name=title)
            for word in fields.split():
                field, number, kind = (word.replace("=", ":") + ":string").split(":")[:3]
                add_field(message, field, int(number), kind)
        pool = descriptor_pool.DescriptorPool()
        pool.Add(file)
        self.name, self.types = name, message_factory.MessageFactory(pool).GetMessages([file.name])

    def encoder(self, title):
        return lambda value: json_format.ParseDict(value or {}, self.types[self.name + "." + title]()).SerializeToString()

    def decoder(self, title):
        """What is zero is left out, and an int64 becomes text."""
        return lambda data: json_format.MessageToDict(self.types[self.name + "." + title].FromString(data), preserving_proto_field_name=True)

    def method(self, request, response, function):
        def answer(value, context):
            try:
                return function(value) or {}
            except Refusal as refusal:
                context.abort(grpc.StatusCode[refusal.args[0]], refusal.args[1])
        handler = grpc.unary_stream_rpc_method_handler if inspect.isgeneratorfunction(function) else grpc.unary_unary_rpc_method_handler
        return handler(answer, self.decoder(request), self.encoder(response))

    def service(self, name, **methods):
        return grpc.method_handlers_generic_handler(self.name + "." + name, {title: self.method(*how) for title, how in methods.items()})

    def call(self, path, method, request, response, value):
        with grpc.insecure_channel("unix:" + path) as channel:
            return channel.unary_unary("/%s.%s" % (self.name, method), self.encoder(request), self.decoder(response))(value, timeout=60)


def serve(address, *services):
    """At a path, or at host:port, for as long as what it returns is kept; its stop(0).wait() removes the socket."""
    server = grpc.server(concurrent.futures.ThreadPoolExecutor(8), services)
    server.add_insecure_port("unix:" + address if os.path.isabs(address) else address)
    server.start()
    return server


def registration(kind, name, endpoint, versions, told=lambda status: None):
    """The service for a socket in plugins_registry."""
    api = Package("pluginregistration", Empty="", Info="type=1 name=2 endpoint=3 supported_versions=4:[string]", Status="plugin_registered=1:bool error=2")
    info = {"type": kind, "name": name, "endpoint": endpoint, "supported_versions": versions}
    return api.service("Registration", GetInfo=("Empty", "Info", lambda _: info), NotifyRegistrationStatus=("Status", "Empty", told))
