"""Certificates, tokens and password hashes in the forms that k3s uses."""
import base64
import datetime
import hashlib
import ipaddress
import secrets
import time
from collections.abc import Sequence
from typing import NamedTuple

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, rsa
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

CLIENT, SERVER = ExtendedKeyUsageOID.CLIENT_AUTH, ExtendedKeyUsageOID.SERVER_AUTH


class Pair(NamedTuple):
    certificate: str
    key: str


def encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def _key_pem(key: ec.EllipticCurvePrivateKey | rsa.RSAPrivateKey) -> str:
    return key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.TraditionalOpenSSL, serialization.NoEncryption()).decode()


def _name(common_name: str, group: str = "") -> x509.Name:
    groups = [x509.NameAttribute(NameOID.ORGANIZATION_NAME, group)] if group else []
    return x509.Name([*groups, x509.NameAttribute(NameOID.COMMON_NAME, common_name)])


def _alternative_name(host: str) -> x509.GeneralName:
    try:
        return x509.IPAddress(ipaddress.ip_address(host))
    except ValueError:
        return x509.DNSName(host)


class Authority:
    """A self-signed P-256 CA that is valid for ten years."""

    def __init__(self, name: str) -> None:
        self._key = ec.generate_private_key(ec.SECP256R1())
        self._name = _name(f"{name}-ca@{int(time.time())}")
        builder = self._builder(self._name, self._key, is_ca=True).add_extension(x509.BasicConstraints(True, None), True)
        builder = builder.add_extension(x509.SubjectKeyIdentifier.from_public_key(self._key.public_key()), False)
        self.pair = Pair(self._sign(builder), _key_pem(self._key))

    def _builder(self, subject: x509.Name, key: ec.EllipticCurvePrivateKey, is_ca: bool) -> x509.CertificateBuilder:
        start = datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(hours=1)
        usage = x509.KeyUsage(digital_signature=True, key_encipherment=True, key_cert_sign=is_ca, content_commitment=False,
                              data_encipherment=False, key_agreement=False, crl_sign=False, encipher_only=False, decipher_only=False)
        end = start + datetime.timedelta(days=3650 if is_ca else 365)
        return x509.CertificateBuilder(self._name, subject, key.public_key(), secrets.randbits(62) + 1, start, end).add_extension(usage, True)

    def _sign(self, builder: x509.CertificateBuilder) -> str:
        return builder.sign(self._key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM).decode()

    def issue(self, name: str, group: str = "", hosts: Sequence[str] = (), usages: Sequence[x509.ObjectIdentifier] = (CLIENT,)) -> Pair:
        """A certificate for one year. As in k3s, the CA's certificate follows it in the file."""
        key = ec.generate_private_key(ec.SECP256R1())
        builder = self._builder(_name(name, group), key, is_ca=False).add_extension(x509.ExtendedKeyUsage(usages), False)
        builder = builder.add_extension(x509.AuthorityKeyIdentifier.from_issuer_public_key(self._key.public_key()), False)
        if hosts:
            builder = builder.add_extension(x509.SubjectAlternativeName(map(_alternative_name, hosts)), False)
        return Pair(self._sign(builder) + self.pair.certificate, _key_pem(key))


class Keys:
    """What all servers of a cluster share."""

    def __init__(self) -> None:
        self.server, self.client, self.request_header = Authority("k3s-server"), Authority("k3s-client"), Authority("k3s-request-header")
        self.etcd_server, self.etcd_peer = Authority("etcd-server"), Authority("etcd-peer")
        self.service_key = _key_pem(rsa.generate_private_key(65537, 2048))
        self.password = secrets.token_hex(16)
        self.token = f"K10{hashlib.sha256(self.server.pair.certificate.encode()).hexdigest()}::server:{self.password}"


def hash_node_password(password: str, salt_size: int) -> str:
    salt = secrets.token_bytes(salt_size)
    digest = hashlib.scrypt(password.encode(), salt=salt, n=2**15, r=8, p=1, dklen=64, maxmem=2**26)
    return f"$1:{salt.hex()}:15:8:1:{base64.b64encode(digest).decode().rstrip('=')}"
