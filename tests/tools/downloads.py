"""Reads the sources of tests/data.txt, for tests/fetch."""
import functools
import hashlib
import http.client
import io
import json
import os
import subprocess
import tarfile
import tempfile
import time
import urllib.error
import urllib.request
from pathlib import Path
from urllib.parse import urlsplit

MAX_BYTES = 1 << 30
SILENCE_SECONDS, DOWNLOAD_SECONDS = 60, 1800

# Forty files of one host must not each wait for their own timeout.
unreachable: dict[str, str] = {}


class FetchError(Exception):
    """Its message is a sentence for the user."""


def read(source: str) -> bytes:
    """An address or npm:NAME@VERSION. After it, #MEMBER is a file in a tar.gz, and #.KEY a string in a JSON object."""
    address, *parts = source.split("#")
    data = whole(address)
    for part in parts:
        try:
            data = json.loads(data)[part[1:]].encode() if part.startswith(".") else member(data, part)
        except (ValueError, KeyError, EOFError, tarfile.TarError) as fault:
            raise FetchError(f"{address} lacks '{part}'.") from fault
    return data


def member(archive: bytes, name: str) -> bytes:
    with tarfile.open(fileobj=io.BytesIO(archive)) as tar:
        if tar.getmember(name).size > MAX_BYTES or not (file := tar.extractfile(name)):
            raise KeyError(name)
        return file.read()


@functools.lru_cache(maxsize=4)
def whole(address: str) -> bytes:
    if not address.startswith("npm:"):
        return download(address)
    with tempfile.TemporaryDirectory() as folder:
        run(["npm", "pack", "--silent", "--ignore-scripts", address.removeprefix("npm:")], Path(folder), DOWNLOAD_SECONDS)
        return next(Path(folder).glob("*.tgz")).read_bytes()


def download(address: str) -> bytes:
    if mirror := os.environ.get("MESH_TEST_MIRROR"):
        address = mirror.rstrip("/") + urlsplit(address).path
    host, deadline, data = urlsplit(address).netloc, time.monotonic() + DOWNLOAD_SECONDS, bytearray()
    if host in unreachable:
        raise FetchError(unreachable[host])
    try:
        with urllib.request.urlopen(address, timeout=SILENCE_SECONDS) as answer:
            while piece := answer.read1(1 << 20):
                data += piece
                if len(data) > MAX_BYTES or time.monotonic() > deadline:
                    raise FetchError(f"{address} has more than {MAX_BYTES >> 20} MiB, or took more than {DOWNLOAD_SECONDS} s.")
    except urllib.error.HTTPError as fault:
        raise FetchError(f"{address} answered {fault.code}.") from fault
    except urllib.error.URLError as fault:
        unreachable[host] = f"{host} cannot be reached: {fault.reason}."
        raise FetchError(unreachable[host]) from fault
    except (OSError, ValueError, http.client.HTTPException) as fault:
        raise FetchError(f"The download of {address} failed: {fault}.") from fault
    return bytes(data)


def checked(data: bytes, sha256: str, source: str) -> bytes:
    if (found := hashlib.sha256(data).hexdigest()) != sha256:
        raise FetchError(f"{source} has the SHA-256 {found}, not {sha256}.")
    return data


def save(path: Path, data: bytes, mode: int = 0o644) -> None:
    """A run that is killed leaves no half file under this name."""
    path.parent.mkdir(parents=True, exist_ok=True)
    part = path.with_name(f".{path.name}.part")
    part.write_bytes(data)
    part.chmod(mode)
    part.replace(path)


def run(command: list[str], folder: Path, seconds: int) -> str:
    """Returns its standard output."""
    try:
        done = subprocess.run(command, cwd=folder, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=seconds, check=False)
    except FileNotFoundError as fault:
        raise FetchError(f"It needs {command[0]}.") from fault
    except subprocess.TimeoutExpired as fault:
        raise FetchError(f"{command[0]} took more than {seconds} s.") from fault
    if done.returncode:
        last = done.stderr.strip().rpartition("\n")[2]
        raise FetchError(f"{Path(command[0]).name} ended with {done.returncode}: {last}")
    return done.stdout
