#!/usr/bin/env python3
"""Measures batches in `mesh serve`, through its HTTP API. Parts: speed, chat, machines and memory; default all. It needs Linux."""
import contextlib
import gzip
import itertools
import json
import os
import random
import re
import shlex
import socket
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

CHECKOUT = Path(__file__).resolve().parents[2]
DATA = CHECKOUT / "artifacts/test-data"
MESH = shlex.split(os.environ.get("MESH", "")) or ["dotnet", str(CHECKOUT / "tools/mesh/bin/Debug/net11.0/mesh.dll")]
MODEL = os.environ.get("MESH_BENCH_MODEL") or str(DATA / "models/smollm2-135m-instruct.Q4_1.gguf")
ROWS, TIMEOUT_SECONDS, CHAT = 1000, 1800, "/v1/chat/completions"
TOPICS = ["history", "science", "sport", "politics", "culture", "other"]
INSTRUCTION = ("You sort sentences from an encyclopedia for a library's catalogue. Read the sentence, and choose the one topic that fits it best. "
               f"The topics are {', '.join(TOPICS)}. Choose other only if no other topic fits. Answer in JSON, and explain nothing.")
SCHEMA = {"type": "object", "properties": {"topic": {"enum": TOPICS}}, "required": ["topic"], "additionalProperties": False}
ARTICLES = [json.loads(line) for line in gzip.decompress((DATA / "cases/articles.jsonl.gz").read_bytes()).splitlines()]
SENTENCES = sorted({sentence for one in ARTICLES if one["language"] == "en" for paragraph in one["paragraphs"]
                    for sentence in re.split(r"(?<=\.) ", paragraph) if 40 < len(sentence) < 200})
NUMBERS = itertools.count()
RUNNING: list[subprocess.Popen[bytes]] = []


def make_rows(count: int, **fields: object) -> list[dict[str, object]]:
    """No cache has seen them."""
    return [{"messages": [{"role": "system", "content": INSTRUCTION}, {"role": "user", "content": f"{next(NUMBERS)}. {text}"}],
             "temperature": 0, "max_tokens": 24, "response_format": {"type": "json_schema", "json_schema": {"name": "label", "schema": SCHEMA}},
             **fields} for text in random.Random(count).choices(SENTENCES, k=count)]


def send(port: int, path: str, body: object = None, kind: str = "application/json") -> Any:
    data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
    return urllib.request.urlopen(urllib.request.Request(f"http://127.0.0.1:{port}{path}", data, {"content-type": kind}), timeout=TIMEOUT_SECONDS)


def call(port: int, path: str, body: object = None, kind: str = "application/json") -> Any:
    with send(port, path, body, kind) as response:
        return json.load(response)


def until(holds: Callable[[], Any]) -> Any:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while time.monotonic() < deadline and all(process.poll() is None for process in RUNNING):
        with contextlib.suppress(OSError):
            if found := holds():
                return found
        time.sleep(0.25)
    sys.exit("A server has ended, or it took too long.")


def submit(port: int, rows: list[dict[str, object]]) -> str:
    lines = "\n".join(json.dumps({"custom_id": f"{number}", "method": "POST", "url": CHAT, "body": row}) for number, row in enumerate(rows))
    field = '--edge\r\nContent-Disposition: form-data; name='
    form = f'{field}"purpose"\r\n\r\nbatch\r\n{field}"file"; filename="rows.jsonl"\r\n\r\n{lines}\r\n--edge--\r\n'
    file = call(port, "/v1/files", form.encode(), "multipart/form-data; boundary=edge")["id"]
    return f"/v1/batches/{call(port, '/v1/batches', {'input_file_id': file, 'endpoint': CHAT, 'completion_window': '24h'})['id']}"


def batch_rate(port: int, rows: list[dict[str, object]]) -> float:
    """Rows a second, from the upload to the end of the download."""
    began, path = time.monotonic(), submit(port, rows)
    batch = until(lambda: (now := call(port, path))["status"] in ("completed", "failed") and now)
    if batch["request_counts"]["completed"] != len(rows):
        sys.exit(f"Not all rows were answered: {batch}")
    with send(port, f"/v1/files/{batch['output_file_id']}/content") as results:
        results.read()
    return len(rows) / (time.monotonic() - began)


def peer_rate(port: int, rows: list[dict[str, object]], clients: int) -> float:
    began = time.monotonic()
    with ThreadPoolExecutor(clients) as pool:
        list(pool.map(lambda row: call(port, CHAT, row), rows))
    return len(rows) / (time.monotonic() - began)


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as free:
        return int(free.getsockname()[1])


@contextlib.contextmanager
def start(command: list[str], settings: dict[str, str]) -> Iterator[int]:
    """Yields the id of its process."""
    with subprocess.Popen(command, env=os.environ | settings, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        RUNNING.append(process)
        try:
            yield process.pid
        finally:
            RUNNING.remove(process)
            process.terminate()


@contextlib.contextmanager
def serve(model: str = MODEL, before: tuple[str, ...] = ()) -> Iterator[tuple[int, int, dict[str, str]]]:
    """Yields its port, its process and its settings, once it is warm and its late services have started."""
    with tempfile.TemporaryDirectory() as folder:
        port, gateway = free_port(), free_port()
        settings = {"Mesh__Data": folder, "Mesh__Port": f"{port}", "Mesh__Gateway__Address": "127.0.0.1", "Mesh__Gateway__Port": f"{gateway}"}
        with start([*before, *MESH, "serve", model], settings) as process:
            until(lambda: call(port, "/governance/status"))
            batch_rate(port, make_rows(100))
            yield port, process, settings


@contextlib.contextmanager
def peer(slots: int) -> Iterator[int]:
    port, command = free_port(), shlex.split(os.environ.get("MESH_PEER", "llama-server"))
    with start([*command, "-m", MODEL, "--port", f"{port}", "-np", f"{slots}", "-c", f"{512 * slots}", "--cache-ram", "0"], {}):
        until(lambda: call(port, "/health"))
        peer_rate(port, make_rows(slots, max_tokens=1), slots)
        yield port


def table(*rows: list[object]) -> None:
    lines: list[list[object]] = [rows[0], ["---" for _ in rows[0]], *rows[1:]]
    texts = [" | ".join(f"{cell:.2f}" if isinstance(cell, float) else f"{cell}" for cell in line) for line in lines]
    print(*(f"| {text} |" for text in texts), "", sep="\n", flush=True)


def speed() -> None:
    """llama-server gets 64 rows for each number of slots, once each slot has the instruction. The mesh runs between two of those."""
    forms: dict[str, dict[str, object]] = {"under a schema": {}, "four free tokens": {"response_format": None, "max_tokens": 4}}
    theirs: dict[tuple[int, str], float] = {}
    ours: dict[str, float] = {}
    with serve() as (mesh, _, _):
        for slots, turn in itertools.zip_longest([8, 16, 32], forms):
            with peer(slots) as port:
                theirs |= {(slots, form): peer_rate(port, make_rows(64, **fields), slots + 2) for form, fields in forms.items()}
            if turn:
                ours[turn] = batch_rate(mesh, make_rows(ROWS, **forms[turn]))
    table(["llama-server's slots", "answer", "rows/s"], *([*setting, rate] for setting, rate in theirs.items()))
    best = {form: max(rate for (_, one), rate in theirs.items() if one == form) for form in forms}
    table(["answer", "mesh, rows/s", "llama-server's best", "ratio"], *([form, ours[form], best[form], ours[form] / best[form]] for form in forms))


def ask(port: int, sentences: int) -> tuple[float, float]:
    """Milliseconds to the first and to the last of 16 tokens, after a pause."""
    time.sleep(0.5 + random.random())
    question = f"{next(NUMBERS)}. {' '.join(random.Random(sentences).sample(SENTENCES, sentences))}"
    began = time.monotonic()
    with send(port, CHAT, {"messages": [{"role": "user", "content": question}], "max_tokens": 16, "ignore_eos": True, "stream": True}) as events:
        times = [1000 * (time.monotonic() - began) for line in events if re.search(rb'"content":"[^"]', line)]
    return times[0], times[-1]


def chat() -> None:
    """Medians of 18 questions of each length, in three turns without and with a batch."""
    times: dict[tuple[int, bool], list[tuple[float, float]]] = {}
    with serve() as (port, _, _):
        for is_beside in [False, True] * 3:
            if is_beside:
                path = submit(port, make_rows(ROWS))
                until(lambda: call(port, path)["request_counts"]["completed"])
            for sentences in [1, 12] * 6:
                times.setdefault((sentences, is_beside), []).append(ask(port, sentences))
            if is_beside:
                call(port, f"{path}/cancel", {})
                until(lambda: call(port, path)["cancelled_at"])
    rows: list[list[object]] = []
    for sentences, (index, token) in itertools.product([1, 12], enumerate(["first", "last"])):
        alone, beside = (statistics.median(one[index] for one in times[sentences, key]) for key in (False, True))
        rows.append([sentences, token, alone, beside, beside / alone])
    table(["sentences of a question", "token", "alone, ms", "beside a batch, ms", "ratio"], *rows)


def machines() -> None:
    """Each machine is one core. The first also runs the router. One machine is timed before and after the two."""
    first, second = (("taskset", "-c", f"{core}") for core in sorted(os.sched_getaffinity(0))[:2])
    with serve(before=first) as (port, _, settings), tempfile.TemporaryDirectory() as folder:
        invite = [*MESH, "invite", "--name", "second", "--own"]
        said = subprocess.check_output(invite, env=os.environ | settings, text=True, stderr=subprocess.DEVNULL)
        join = [*second, *MESH, "join", max(said.split(), key=len), "--models", MODEL, "--data", folder]
        before = batch_rate(port, make_rows(ROWS // 4))
        with start(join, {"Mesh__Port": f"{free_port()}"}):
            until(lambda: len(ready(port)) == 2)
            batch_rate(port, make_rows(100))
            two = batch_rate(port, make_rows(ROWS))
        until(lambda: len(ready(port)) == 1)
        after = batch_rate(port, make_rows(ROWS // 4))
        table(["one machine before, rows/s", "two machines", "one after", "ratio"], [before, two, after, 2 * two / (before + after)])


def ready(port: int) -> list[Any]:
    return [expert for expert in call(port, "/mesh/experts")["experts"] if expert["state"] == "ready"]


def memory() -> None:
    """The most resident memory of a new `mesh serve` and its children. The model is tiny, reads a few tokens and writes one."""
    rows: list[list[object]] = []
    for count in (5_000, 50_000):
        with serve(str(CHECKOUT / "models/generalist.gguf")) as (port, process, _):
            rate = batch_rate(port, [{"messages": [{"role": "user", "content": f"Row {row}"}], "max_tokens": 1} for row in range(count)])
            children = [int(child) for task in Path(f"/proc/{process}/task").iterdir() for child in (task / "children").read_text().split()]
            peaks = [int(Path(f"/proc/{one}/status").read_text().split("VmHWM:")[1].split()[0]) >> 10 for one in [process, *children]]
            rows.append([count, rate, peaks[0], sum(peaks[1:])])
    table(["lines", "lines/s", "router, MiB", "runner, MiB"], *rows)


if __name__ == "__main__":
    PARTS = {part.__name__: part for part in (speed, chat, machines, memory)}
    for name in sys.argv[1:] or PARTS:
        PARTS[name]()
