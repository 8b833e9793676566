"""An AS2 partner on pyas2lib. It loses its first positive MDN and prints one line per request.

The arguments are the port and a file. While that file exists, the partner's storage fails.
The path /strict refuses unsigned messages.
"""

import datetime
import hashlib
import re
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from unittest import mock

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import rsa


def search_versions(pattern: str, text: str, flags: int = 0) -> re.Match[str] | None:
    """Let oscrypto 1.3.0 read an OpenSSL version with two digits, such as 3.0.11."""
    if isinstance(pattern, str):
        pattern = pattern.replace(r"\d\.\d\.\d", r"\d+\.\d+\.\d+")
    return re.compile(pattern, flags).search(text)


with mock.patch("re.search", search_versions):
    from pyas2lib import Message, Organization, Partner


def signing_key() -> bytes:
    key = rsa.generate_private_key(public_exponent=65537, key_size=2048)
    name = x509.Name.from_rfc4514_string("CN=GLOBEX")
    now = datetime.datetime.now(datetime.UTC)
    certificate = x509.CertificateBuilder(
        name, name, key.public_key(), 1, now, now + datetime.timedelta(days=1)
    ).sign(key, hashes.SHA256())
    pem = serialization.Encoding.PEM
    return certificate.public_bytes(pem) + key.private_bytes(
        pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    )


GLOBEX = Organization(as2_name="GLOBEX", sign_key=signing_key(), domain="globex.example")
received: set[str] = set()


def is_received(message_id: str, _partner: str) -> bool:
    if Path(sys.argv[2]).exists():
        raise OSError("the storage fails")
    return message_id in received


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        head = "".join(f"{name}: {value}\r\n" for name, value in self.headers.items())
        acme = Partner(as2_name="ACME", sign=self.path == "/strict")
        message = Message()
        status, _, mdn = message.parse(
            head.encode() + b"\r\n" + body,
            find_org_cb=lambda name: GLOBEX if name == "GLOBEX" else None,
            find_partner_cb=lambda name: acme if name == "ACME" else None,
            find_message_cb=is_received,
        )
        digest = hashlib.sha256(body).hexdigest()
        kind = mdn.payload.get_content_type()
        print("request", message.message_id, digest, status, kind, flush=True)
        if status == "processed":
            received.add(message.message_id)
            if len(received) == 1:
                return
        self.send_response(200)
        for name, value in mdn.headers.items():
            self.send_header(name, " ".join(value.split()))
        self.end_headers()
        self.wfile.write(mdn.content)


server = HTTPServer(("127.0.0.1", int(sys.argv[1])), Handler)
print("listening", flush=True)
server.serve_forever()
