"""As much of S3 as Skerry uses, in memory, over HTTPS. Signatures are checked by botocore, Amazon's own library."""
import base64, datetime, email.utils, hashlib, http.server, os, ssl, subprocess, threading, time, urllib.parse, uuid
from xml.etree import ElementTree
from xml.sax.saxutils import escape
from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

ACCESS, SECRET, REGION, BUCKET = "AKIAOFTHETEST", "s3cr3t/of+the/test", "north-1", "shelf"


class Refused(Exception):
    pass


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def date_time_string(self, _=None):
        return email.utils.formatdate(time.time() + self.server.ahead, usegmt=True)

    def check_signature(self, body):
        fields = dict(f.split("=", 1) for f in self.headers["Authorization"].removeprefix("AWS4-HMAC-SHA256 ").split(", "))
        request = AWSRequest(self.command, "https://" + self.headers["Host"] + self.path,
                             {name: self.headers[name] for name in fields["SignedHeaders"].split(";")})
        request.context["timestamp"] = self.headers["X-Amz-Date"]
        signer = S3SigV4Auth(Credentials(ACCESS, SECRET), "s3", REGION)
        signature = signer.signature(signer.string_to_sign(request, signer.canonical_request(request)), request)
        if (fields["Credential"], fields["Signature"]) != (signer.scope(request), signature):
            raise Refused(403, "SignatureDoesNotMatch", "not for " + fields["Credential"])
        if self.headers["X-Amz-Content-SHA256"] != hashlib.sha256(body).hexdigest():
            raise Refused(400, "XAmzContentSHA256Mismatch", "")
        sent = datetime.datetime.strptime(self.headers["X-Amz-Date"], "%Y%m%dT%H%M%S%z").timestamp()
        if abs(sent - time.time() - self.server.ahead) > 900:
            raise Refused(403, "RequestTimeTooSkewed", "")

    def listing(self, query):
        keys = sorted(k for k in list(self.server.objects) if k.startswith(query["prefix"]) and k > query.get("continuation-token", ""))
        page = "".join("<Contents><Key>%s</Key><Size>%d</Size></Contents>" % (escape(k), len(self.server.objects.get(k, b""))) for k in keys[:2])
        more = "<IsTruncated>true</IsTruncated><NextContinuationToken>%s</NextContinuationToken>" % escape(keys[1]) if keys[2:] else ""
        return '<ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">%s%s</ListBucketResult>' % (more, page)

    def answer(self, body):
        """Status, body and ETag."""
        s, url = self.server, urllib.parse.urlsplit(self.path)
        query = dict(urllib.parse.parse_qsl(url.query, keep_blank_values=True))
        bucket, key = urllib.parse.unquote(url.path)[1:].split("/", 1)
        if time.monotonic() < s.busy_until:
            raise Refused(503, "SlowDown", "")
        if s.refusals:
            raise Refused(*s.refusals.pop(0), "")
        if bucket != BUCKET:
            raise Refused(404, "NoSuchBucket", "")
        if self.command == "PUT" and s.object_lock:
            if "Content-MD5" not in self.headers:
                raise Refused(400, "InvalidRequest", "Content-MD5 or x-amz-checksum- is required with Object Lock")
            if base64.b64decode(self.headers["Content-MD5"]) != hashlib.md5(body).digest():
                raise Refused(400, "BadDigest", "")
        if self.command == "GET" and not key:
            return 200, self.listing(query), ""
        if "uploads" in query:
            s.uploads[upload := "a/b+" + uuid.uuid4().hex] = {}
            return 200, "<InitiateMultipartUploadResult><UploadId>%s</UploadId></InitiateMultipartUploadResult>" % upload, ""
        if "partNumber" in query:
            tag = '"%s"' % hashlib.md5(body).hexdigest()
            s.uploads[query["uploadId"]][query["partNumber"], tag] = body
            return 200, "", tag
        if "uploadId" in query:
            parts = s.uploads.pop(query["uploadId"], None)
            if parts is None or s.completion == "aborted":
                raise Refused(404, "NoSuchUpload", "")
            if self.command == "DELETE":
                return 204, "", ""
            parts = [parts[p.findtext("PartNumber"), p.findtext("ETag")] for p in ElementTree.fromstring(body)]
            if any(len(p) < 5 << 20 for p in parts[:-1]):
                raise Refused(400, "EntityTooSmall", "")
            if len({len(p) for p in parts[:-1]}) > 1 or len(parts[-1]) > len(parts[0]):
                raise Refused(400, "InvalidPart", "R2 needs parts of one size")
            body, s.in_parts = b"".join(parts), s.in_parts + 1
        if self.command in ("PUT", "POST"):
            s.objects[key] = body[:-99] + bytes([body[-99] ^ 1]) + body[-98:] if s.forgets else body
            if self.command == "POST" and s.completion == "unanswered":
                raise ConnectionAbortedError
            return 200, "", ""
        if key not in s.objects:
            raise Refused(404, "NoSuchKey", "")
        if self.command == "DELETE":
            del s.objects[key]
            return 204, "", ""
        first, last = map(int, self.headers["Range"].removeprefix("bytes=").split("-"))
        if first >= len(s.objects[key]):
            raise Refused(416, "InvalidRange", "")
        return 206, s.objects[key][first:last + 1], ""

    def serve(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.asked += 1
        self.server.awake.wait()
        try:
            self.check_signature(body)
            status, text, tag = self.answer(body)
        except Refused as e:
            status, text, tag = e.args[0], "<Error><Code>%s</Code><Message>%s</Message></Error>" % e.args[1:], ""
        text = text.encode() if isinstance(text, str) else text
        self.send_response(status)
        self.send_header("Content-Length", len(text))
        self.send_header("ETag", tag)
        if status == 503 and self.server.retry_after:
            self.send_header("Retry-After", self.server.retry_after)
        if self.server.expires and status in (200, 206):
            self.send_header("x-amz-expiration", 'expiry-date="Fri, 01 Jan 2100 00:00:00 GMT", rule-id="old"')
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_PUT = do_POST = do_DELETE = serve


class S3(http.server.ThreadingHTTPServer):
    """`awake`: cleared, it answers nothing. `forgets`: it keeps all with one wrong bit. `ahead`: its clock, in seconds."""

    def __init__(self, address, folder):
        super().__init__((address, 0), Handler)
        self.objects, self.uploads, self.asked, self.in_parts, self.forgets, self.ahead = {}, {}, 0, 0, False, 0
        self.object_lock = True
        self.refusals, self.busy_until, self.retry_after = [], 0, 0
        self.completion = "answered"  # Of multipart uploads; or "unanswered", or "aborted".
        self.expires = False  # Whether it announces a lifecycle rule.
        self.awake = threading.Event()
        self.awake.set()
        certificate, key = os.path.join(folder, "s3.crt"), os.path.join(folder, "s3.key")
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=s3",
                        "-addext", "subjectAltName=IP:" + address, "-out", certificate, "-keyout", key], check=True, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate, key)
        self.socket = tls.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        # As k3s names them.
        self.flags = ["--etcd-s3", "--etcd-s3-endpoint", "%s:%d" % self.server_address, "--etcd-s3-endpoint-ca", certificate,
                      "--etcd-s3-bucket", BUCKET, "--etcd-s3-region", REGION, "--etcd-s3-folder", "north & south",
                      "--etcd-s3-access-key", ACCESS, "--etcd-s3-secret-key", SECRET]
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_):
        pass  # clients that give up

    def names(self, part):
        return sorted(k for k in list(self.objects) if part in k)
