#!/usr/bin/env python3
"""Measures the search of documents in `mesh serve`: what it finds, and how long it takes. Parts: recall and scale; default both."""
import contextlib
import gzip
import http.client
import json
import os
import random
import re
import shlex
import socket
import sqlite3
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

CHECKOUT = Path(__file__).resolve().parents[2]
DATA = CHECKOUT / "artifacts/test-data"
MESH = shlex.split(os.environ.get("MESH", "")) or ["dotnet", str(CHECKOUT / "tools/mesh/bin/Debug/net11.0/mesh.dll")]
EMBEDDER, CHAT_MODEL = DATA / "models/minilm-multilingual.gguf", CHECKOUT / "models/generalist.gguf"
TIMEOUT_SECONDS, PASSAGES_IN_FILE, DIMENSIONS = 1800, 10, 384
ARTICLES = [json.loads(line) for line in gzip.decompress((DATA / "cases/articles.jsonl.gz").read_bytes()).splitlines()]
LANGUAGES = {language: [one for one in ARTICLES if one["language"] == language] for language in ("en", "de", "zh")}


class Mesh:
    def __init__(self, port: int) -> None:
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT_SECONDS)

    def call(self, method: str, path: str, body: object = None) -> Any:
        self.connection.request(method, path, body if body is None or isinstance(body, bytes) else json.dumps(body).encode())
        response = self.connection.getresponse()
        answer = json.load(response)
        if response.status != 200:
            raise OSError(f"{path}: {answer}")
        return answer

    def collect(self, texts: list[str]) -> Any:
        """Uploads one file after another, and returns the collection when all are indexed."""
        store = self.call("POST", "/v1/vector_stores", {})["id"]
        for number, text in enumerate(texts):
            self.call("PUT", f"/mesh/collections/{store}/files?name={number}.txt", text.encode())
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while (state := self.call("GET", f"/v1/vector_stores/{store}"))["status"] != "completed" and time.monotonic() < deadline:
            time.sleep(0.1)
        if state["file_counts"]["completed"] != len(texts):
            sys.exit(f"Not all files were indexed: {state}")
        return state

    def search(self, store: str, query: str) -> list[str]:
        found = self.call("POST", f"/v1/vector_stores/{store}/search", {"query": query, "max_num_results": 3})
        return [one["content"][0]["text"] for one in found["data"]]


@contextlib.contextmanager
def serve(folder: str, has_embedder: bool) -> Iterator[Mesh]:
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    models = [str(CHAT_MODEL), *([str(EMBEDDER)] if has_embedder else [])]
    settings = {**os.environ, "Mesh__Data": folder, "Mesh__Port": str(port)}
    with subprocess.Popen([*MESH, "serve", *models], env=settings, stdout=subprocess.DEVNULL) as process:
        try:
            deadline = time.monotonic() + 120
            while process.poll() is None and time.monotonic() < deadline:
                with contextlib.suppress(OSError):
                    mesh = Mesh(port)
                    if (mesh.collect([])["mesh"]["embedder"] is not None) == has_embedder:
                        break
                time.sleep(0.5)
            else:
                sys.exit("The mesh did not start.")
            yield mesh
        finally:
            process.terminate()


def table(*rows: list[object]) -> None:
    lines: list[list[object]] = [rows[0], ["---" for _ in rows[0]], *rows[1:]]
    print(*("| " + " | ".join(map(str, line)) + " |" for line in lines), "", sep="\n", flush=True)


def recall() -> None:
    """The share of questions whose whole paragraph is in one of the first three passages. Each language is a collection of 48 files."""
    rows: list[list[object]] = []
    for has_embedder in (False, True):
        with tempfile.TemporaryDirectory() as folder, serve(folder, has_embedder) as mesh:
            stores = {name: mesh.collect(["\n\n".join(one["paragraphs"]) for one in articles])["id"] for name, articles in LANGUAGES.items()}
            shares = [share_found(mesh, stores[texts], texts, asked) for texts, asked in [*((name, name) for name in LANGUAGES), ("zh", "de")]]
            rows.append(["with the embedder" if has_embedder else "without a model", *shares])
    table(["right paragraph among the first three", *LANGUAGES, "de questions, zh files"], *rows)


def share_found(mesh: Mesh, store: str, texts: str, asked: str) -> str:
    found = [
        any(article["paragraphs"][question["paragraph"]].strip() in text for text in mesh.search(store, question["question"]))
        for article, translation in zip(LANGUAGES[texts], LANGUAGES[asked], strict=True)
        for question in translation["questions"]
    ]
    return f"{statistics.mean(found):.3f}"


def make_files(count: int) -> list[str]:
    """Paragraphs of the English articles' sentences, drawn at random. Each word is thus in many more passages than in real files."""
    draw = random.Random(count)
    sentences = [one for article in LANGUAGES["en"] for text in article["paragraphs"] for one in re.split(r"(?<=\.) ", text) if 100 < len(one) < 250]
    return ["\n\n".join(" ".join(draw.choices(sentences, k=5)) for _ in range(PASSAGES_IN_FILE)) for _ in range(count)]


def search_times(mesh: Mesh, store: str) -> list[str]:
    """The first search builds the index in RAM."""
    times = []
    for question in [question["question"] for article in LANGUAGES["en"] for question in article["questions"]]:
        began = time.perf_counter()
        mesh.search(store, question)
        times.append(1000 * (time.perf_counter() - began))
    return [f"{times[0]:.0f}", f"{statistics.median(times[1:]):.1f}", f"{statistics.quantiles(times[1:], n=20)[-1]:.1f}"]


def scale() -> None:
    """Seconds from the first upload until all files are indexed, in one mesh. Then the same collection is searched with random vectors."""
    with tempfile.TemporaryDirectory() as folder:
        with serve(folder, has_embedder=False) as mesh:
            mesh.collect(make_files(300))
            rows: list[list[object]] = []
            for count in (1000, 10_000):
                texts, began = make_files(count), time.perf_counter()
                store = mesh.collect(texts)
                rows.append([count, store["mesh"]["passages"], f"{time.perf_counter() - began:.1f}", *search_times(mesh, store["id"])])
        table(["files", "passages", "indexing, s", "first search, ms", "median search, ms", "95th percentile, ms"], *rows)
        with tempfile.TemporaryDirectory() as other, serve(other, has_embedder=True) as mesh:
            texts, began = make_files(30), time.perf_counter()
            rate = mesh.collect(texts)["mesh"]["embedded"] / (time.perf_counter() - began)
            with contextlib.closing(sqlite3.connect(f"{other}/nodes/mesh.db")) as database:
                (embedder,) = database.execute("SELECT embedder FROM collection_files").fetchone()
        plant_vectors(folder, embedder)
        with serve(folder, has_embedder=True) as mesh:
            table(["with the embedder", "passages embedded a second", "first search, ms", "median search, ms", "95th percentile, ms"],
                  [store["mesh"]["passages"], f"{rate:.0f}", *search_times(mesh, store["id"])])


def plant_vectors(folder: str, embedder: str) -> None:
    """The embedder would need hours for so many, and a search takes as long with any values."""
    vectors = [bytes(random.randint(-127, 127) % 256 for _ in range(DIMENSIONS)) for _ in range(1000)]
    with contextlib.closing(sqlite3.connect(f"{folder}/nodes/mesh.db")) as database, database:
        database.create_function("any_vector", 0, lambda: random.choice(vectors))
        database.execute("UPDATE passages SET vector = any_vector()")
        database.execute("UPDATE collection_files SET embedder = ?, embedded = passages", [embedder])


if __name__ == "__main__":
    for part in sys.argv[1:] or ["recall", "scale"]:
        {"recall": recall, "scale": scale}[part]()
