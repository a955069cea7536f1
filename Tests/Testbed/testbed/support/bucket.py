"""A small S3 server that misbehaves on demand. Its one bucket is a folder, which raftctl can also open directly."""

import hashlib
import threading
from contextlib import suppress
from enum import Enum, auto
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, unquote, urlsplit

from testbed.ports import LOOPBACK

LONG_AGO = "2020-02-02T00:00:00Z"


class Fault(Enum):
    DENY = auto()
    FAIL = auto()
    FAIL_AFTERWARDS = auto()
    """The request takes effect, but its response is an error."""
    STALL = auto()
    DISCONNECT = auto()
    """In the middle of the response."""
    TRUNCATE = auto()
    """Halves an upload, a download or a listing. The headers match the result."""
    CORRUPT = auto()
    """Changes a byte of an upload or a download. The headers match the result."""
    TRICKLE = auto()
    """Spreads the response over at least 20 s."""


class Bucket(ThreadingHTTPServer):
    request_queue_size = 256

    def __init__(self, folder):
        super().__init__((LOOPBACK, 0), Handler)
        self.folder = folder
        self.fault = lambda request: None
        """Maps a request, such as `LIST repo/chunks/` or `PUT repo/backups/ID`, to a Fault or None."""
        self.requests = []
        self.multipart_uploads = set()
        """The keys of old, unfinished ones."""
        self.lock = threading.Lock()
        self.closed = threading.Event()
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    @property
    def environment(self):
        """Defines the remote `s3`."""
        settings = {
            "TYPE": "s3",
            "PROVIDER": "Other",
            "REGION": "test",
            "ENDPOINT": f"http://{LOOPBACK}:{self.server_port}",
            "ACCESS_KEY_ID": "test",
            "SECRET_ACCESS_KEY": "test",
        }
        return {f"RCLONE_CONFIG_S3_{name}": value for name, value in settings.items()}

    def inject(self, fault, *prefixes):
        """From now on, exactly the requests with one of these prefixes have the fault."""
        self.fault = lambda request: fault if request.startswith(prefixes) else None

    def close(self):
        self.closed.set()
        self.shutdown()
        self.server_close()

    def execute(self, action, key, upload):
        """The status and the object or document."""
        path = self.folder / key
        match action:
            case "LIST":
                entries = [listed(key + entry.name, entry) for entry in sorted(path.glob("*"))]
                return 200, xml("ListBucketResult", *entries, IsTruncated="false")
            case "UPLOADS":
                names = [name for name in self.multipart_uploads if name.startswith(key)]
                entries = [xml("Upload", Key=name, UploadId=1, Initiated=LONG_AGO) for name in names]
                return 200, xml("ListMultipartUploadsResult", *entries, IsTruncated="false")
            case "ABORT":
                self.multipart_uploads.discard(key)
            case "DELETE":
                path.unlink(missing_ok=True)
            case "PUT":
                path.parent.mkdir(parents=True, exist_ok=True)
                (self.folder / "upload").write_bytes(upload)
                (self.folder / "upload").replace(path)
            case "GET" | "HEAD":
                return (200, path.read_bytes()) if path.is_file() else error(404, "NoSuchKey")
        return 200, b""


class Handler(BaseHTTPRequestHandler):
    def handle(self):
        with suppress(ConnectionError):
            super().handle()

    def do_GET(self):
        size = int(self.headers["Content-Length"] or 0)
        if self.headers["Expect"]:
            self.wfile.write(b"HTTP/1.1 100 Continue\r\n\r\n")
        if len(upload := self.rfile.read(size)) < size:
            return
        bucket, action, key = self.target()
        with self.server.lock:
            self.server.requests.append(f"{action} {key}")
            fault = self.server.fault(f"{action} {key}")
            upload = altered(upload, fault)
            status, body = error(403, "AccessDenied")
            if bucket != "bucket":
                status, body = error(404, "NoSuchBucket")
            elif fault not in (Fault.DENY, Fault.FAIL, Fault.STALL):
                status, body = self.server.execute(action, key, upload)
        if fault in (Fault.FAIL, Fault.FAIL_AFTERWARDS):
            status, body = error(500, "InternalError")
        if action == "GET" or fault is Fault.TRUNCATE:
            body = altered(body, fault)
        if fault is Fault.STALL:
            self.server.closed.wait()
        else:
            self.respond(status, body, hashlib.md5(upload or body).hexdigest(), fault)

    do_HEAD = do_PUT = do_DELETE = do_GET

    def target(self):
        """The bucket, the action, and the key or prefix."""
        url = urlsplit(self.path)
        query = dict(parse_qsl(url.query, keep_blank_values=True))
        bucket, _, key = unquote(url.path)[1:].partition("/")
        if key:
            return bucket, "ABORT" if "uploadId" in query else self.command, key
        action = "UPLOADS" if "uploads" in query else "LIST" if self.command == "GET" else "CREATE"
        return bucket, action, query.get("prefix", "")

    def respond(self, status, body, digest, fault):
        self.send_response(status)
        self.send_header("ETag", f'"{digest}"')
        self.send_header("Last-Modified", self.date_time_string(1_000_000_000))
        self.send_header("Content-Length", len(body))
        self.end_headers()
        if fault is Fault.TRICKLE:
            for step in range(100):
                self.server.closed.wait(0.2)
                self.wfile.write(body[len(body) * step // 100 : len(body) * (step + 1) // 100])
        elif self.command != "HEAD":
            self.wfile.write(body[: len(body) // 2] if fault is Fault.DISCONNECT else body)

    def log_message(self, *_):
        pass


def altered(data, fault):
    middle = len(data) // 2
    if fault is Fault.CORRUPT and data:
        return data[:middle] + bytes([data[middle] ^ 1]) + data[middle + 1 :]
    return data[:middle] if fault is Fault.TRUNCATE else data


def xml(tag, *children, **fields):
    text = "".join(f"<{name}>{value}</{name}>" for name, value in fields.items())
    return f"<{tag}>{text}{b''.join(children).decode()}</{tag}>".encode()


def error(status, code):
    return status, xml("Error", Code=code, Message=code)


def listed(key, path):
    if path.is_dir():
        return xml("CommonPrefixes", Prefix=f"{key}/")
    return xml("Contents", Key=key, Size=path.stat().st_size, LastModified=LONG_AGO)
