"""HTTPS requests of the tests. A TLS handshake costs more than most requests, so a test that polls keeps its connection."""
import http.client
import os
import ssl
import threading
import time
from dataclasses import dataclass
from email.message import Message

LONGEST_PAUSE_SECONDS = 2


@dataclass
class Request:
    host: str
    port: int
    context: ssl.SSLContext
    timeout: float
    method: str
    path: str
    body: str | bytes | None
    headers: dict[str, str]


@dataclass
class Response:
    status: int
    headers: Message
    body: bytes


class _Kept(threading.local):
    key: object = None
    connection: http.client.HTTPSConnection | None = None
    used = 0.0


_kept = _Kept()


def _connect(request: Request) -> http.client.HTTPSConnection:
    return http.client.HTTPSConnection(request.host, request.port, context=request.context, timeout=request.timeout)


def _exchange(connection: http.client.HTTPSConnection, request: Request) -> Response:
    connection.request(request.method, request.path, body=request.body, headers=request.headers)
    response = connection.getresponse()
    return Response(response.status, response.headers, response.read())


def send(request: Request) -> Response:
    connection = _connect(request)
    try:
        return _exchange(connection, request)
    finally:
        connection.close()


def send_on_kept_connection(request: Request) -> Response:
    """Only a GET over loopback shares a connection: it may be sent again if the server has closed that, and no test cuts the link."""
    if request.method != "GET" or request.host != "127.0.0.1":
        return send(request)
    key = (os.getpid(), os.readlink("/proc/thread-self/ns/net"), request.port, request.context, request.timeout)
    connection, _kept.connection = _kept.connection, None
    response = None
    if connection and key == _kept.key and time.monotonic() - _kept.used < LONGEST_PAUSE_SECONDS:
        try:
            response = _exchange(connection, request)
        except (ConnectionError, ssl.SSLError):
            pass
    if not (connection and response):
        if connection:
            connection.close()
        connection = _connect(request)
        response = _exchange(connection, request)
    _kept.key, _kept.connection, _kept.used = key, connection, time.monotonic()
    return response
