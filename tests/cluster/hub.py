"""A stand-in for the hub on the node. Each repository has the one file FILE."""
import hashlib
import http.server
import json
import threading
from collections.abc import Iterator
from contextlib import contextmanager

from node import STAGE

# The node's address in the network of its pods.
HOST, PORT = "10.88.0.1", 8099
URL, FILE, COMMIT = f"http://{HOST}:{PORT}", "model.gguf", "0" * 39 + "1"


@contextmanager
def serving(model: str) -> Iterator[set[str]]:
    """Gives the addresses that have downloaded the file so far."""
    content = (STAGE / "models" / model).read_bytes()
    readers: set[str] = set()

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            if self.path.startswith("/api/models/"):
                self.reply(json.dumps({"sha": COMMIT, "gated": False, "siblings": [{"rfilename": FILE}]}).encode())
            elif self.path.endswith(f"/{FILE}"):
                if self.command == "GET":
                    readers.add(self.client_address[0])
                self.reply(content)
            else:
                self.send_error(404)

        do_HEAD = do_GET

        def reply(self, body: bytes) -> None:
            self.send_response(200)
            for name, value in (("Content-Length", len(body)), ("X-Repo-Commit", COMMIT), ("X-Linked-Size", len(body)),
                                ("X-Linked-Etag", f'"{hashlib.sha256(body).hexdigest()}"')):
                self.send_header(name, str(value))
            self.end_headers()
            if self.command == "GET":
                self.wfile.write(body)

        def log_message(self, format: str, *args: object) -> None:
            pass

    with http.server.ThreadingHTTPServer((HOST, PORT), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield readers
        finally:
            server.shutdown()
