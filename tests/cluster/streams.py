"""Answers that show when text is lost or repeated: each is seeded, and is compared with the one that an undisturbed mesh gave.

A worker that takes an answer over reads its text in one batch, which rounds differently. So such an answer may draw another token.
It must then have had the reference's probabilities up to and including that draw, and every token that was counted must have arrived once.
"""
import http.client
import json
import secrets
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path

from deployment import GENESIS, HOME, call, mesh, read, send
from node import Failure, Json, expect, until

MODEL, TOKENS, SEEDS = "scripture", 300, 3
# Of the likeliest token's probability, in nats.
ROUNDING = 0.15
SUM = {"model": "arithmetic", "temperature": 0, "messages": [{"role": "user", "content": "What is 17 + 25?"}]}


def question(seed: int, model: str = MODEL, tokens: int = TOKENS, logprobs: bool = True) -> Json:
    """It is sampled, because a tiny model's greedy text runs in circles, where a repeated piece would not show."""
    return {"model": model, "seed": seed, "temperature": 1, "max_tokens": tokens, "ignore_eos": True, "stream": True,
            "stream_options": {"include_usage": True}, "messages": [{"role": "user", "content": "Continue the verse: In the beginning"}],
            **({"logprobs": True, "top_logprobs": 1} if logprobs else {})}


@dataclass
class Answer:
    body: Json
    url: str = ""
    id: str = ""
    text: str = ""
    tokens: int = 0
    # Each token, and the log probability of the likeliest one in its place.
    steps: list[tuple[str, float]] = field(default_factory=list)
    # Of CLOCK_BOOTTIME, as the start of a process is.
    asked_at: float = 0
    first_at: float = 0
    fault: str = ""
    ended: threading.Event = field(default_factory=threading.Event)

    def fetch(self) -> "Answer":
        self.asked_at = time.clock_gettime(time.CLOCK_BOOTTIME)
        try:
            self._read()
        except (Failure, OSError, ValueError, http.client.HTTPException) as fault:
            self.fault = f"{time.strftime('%X')} {self.id or 'A request'} failed after {len(self.text)} characters: {fault!r}"
        self.ended.set()
        return self

    def begin(self) -> "Answer":
        threading.Thread(target=self.fetch, daemon=True).start()
        return self

    def whole(self) -> "Answer":
        # A running answer ends by its socket's timeout at the latest.
        self.ended.wait()
        expect(not self.fault, self.fault)
        return self

    def _read(self) -> None:
        with send("/v1/chat/completions", self.body, self.url) as response:
            if response.status != 200:
                raise Failure(f"{response.status} {response.read().decode()}")
            for line in response:
                if line.strip() == b"data: [DONE]":
                    expect(self.tokens == self.body["max_tokens"], f"It has {self.tokens} of {self.body['max_tokens']} tokens.")
                    return
                if line.startswith(b"data: "):
                    self._add(json.loads(line[6:]))
        raise Failure("The stream ended without [DONE].")

    def _add(self, chunk: Json) -> None:
        expect("error" not in chunk, str(chunk))
        self.id = chunk.get("id", self.id)
        self.tokens = (chunk.get("usage") or {}).get("completion_tokens", self.tokens)
        self.text += "".join(choice["delta"].get("content") or "" for choice in chunk.get("choices", []))
        for choice in chunk.get("choices", []):
            self.steps += [(step["token"], step["top_logprobs"][0]["logprob"])
                           for step in (choice.get("logprobs") or {}).get("content") or []]
        if self.text and not self.first_at:
            self.first_at = time.clock_gettime(time.CLOCK_BOOTTIME)


def references() -> list[list[tuple[str, float]]]:
    """The steps of each seed's answer. The first call needs a worker."""
    file = HOME / "reference-steps.json"
    if not file.exists():
        answers = [Answer(question(seed)).fetch().whole() for seed in range(SEEDS)]
        texts = [answer.text for answer in answers]
        expect(len(set(texts)) == SEEDS and min(map(len, texts)) > TOKENS, f"These texts would hide a fault: {texts}")
        file.write_text(json.dumps([answer.steps for answer in answers]))
    return json.loads(file.read_text())


def deviation(answer: Answer, reference: list[tuple[str, float]]) -> tuple[float, int]:
    """The largest difference of a log probability up to the first other token, and its place."""
    worst = (0.0, 0)
    for index, ((token, logprob), (expected, expected_logprob)) in enumerate(zip(answer.steps, reference, strict=False)):
        worst = max(worst, (abs(logprob - expected_logprob), index))
        if token != expected:
            break
    return worst


def difference(answer: Answer, reference: list[tuple[str, float]]) -> str:
    """Empty if the answer is right. One that was cut short must be right as far as it goes."""
    nats, at = deviation(answer, reference)
    text, expected = ("".join(token for token, _ in steps) for steps in (answer.steps, reference))
    if nats > ROUNDING or (nats == 0 and not expected.startswith(text)):
        return f"{answer.id} differs from its reference, by {nats:.3f} nats at token {at}: {text!r} is not {expected!r}."
    if not answer.fault and (len(answer.steps), text) != (len(reference), answer.text):
        return f"{answer.id} has {len(answer.steps)} of {len(reference)} tokens, which spell {text!r}; its text is {answer.text!r}."
    return answer.fault


class Streams:
    """Clients that each ask again as soon as their answer has ended. One that has a fault stops."""

    def __init__(self, url: str = "") -> None:
        self._url = url
        self.faults: list[str] = []
        self.answers: list[Answer] = []
        self._references = references()
        self._stopping = threading.Event()
        self._clients: list[threading.Thread] = []

    def add(self, count: int) -> None:
        for _ in range(count):
            self._clients.append(threading.Thread(target=self._ask, args=[len(self._clients) % SEEDS], daemon=True))
            self._clients[-1].start()

    def check(self) -> None:
        expect(not self.faults, f"{len(self.faults)} of {len(self.answers)} answers went wrong:\n" + "\n".join(self.faults))

    def flow(self) -> None:
        """Waits for as many new answers as there are clients."""
        known = len(self.answers)
        until("new answers end", lambda: self.faults or sum(answer.ended.is_set() for answer in self.answers[known:]) >= len(self._clients))
        self.check()

    def await_text(self) -> None:
        """Returns in the first half of an answer, so that what follows hits it."""
        until("an answer is under way", lambda: self.faults or any(
            not answer.ended.is_set() and 0 < len(answer.steps) < TOKENS / 2 for answer in self.answers[-50:]))

    def stop(self) -> None:
        self._stopping.set()

    def join(self) -> None:
        until("the clients have ended", lambda: not any(client.is_alive() for client in self._clients))

    def _ask(self, seed: int) -> None:
        while not self._stopping.is_set():
            answer = Answer(question(seed), self._url)
            self.answers.append(answer)
            if fault := difference(answer.fetch(), self._references[seed]):
                self.faults.append(fault)
                return


@contextmanager
def steady(count: int = 4, url: str = "") -> Iterator[Streams]:
    """Answers flow before, during and after the block, and all must be right."""
    streams = Streams(url)
    try:
        streams.add(count)
        streams.flow()
        yield streams
        streams.flow()
    except Failure as failure:
        # A failed answer is often the cause.
        raise Failure("\n".join([str(failure), *(fault for fault in streams.faults if fault not in str(failure))])) from failure
    finally:
        streams.stop()
    streams.join()
    streams.check()
    rounded = [nats for answer in streams.answers if (nats := deviation(answer, references()[answer.body["seed"]])[0])]
    print(f"          {len(streams.answers)} answers were right; "
          f"{len(rounded)} were rounded differently, by at most {max(rounded, default=0):.3f} nats")


def expect_halted(url: str = "") -> None:
    reply = call("/v1/chat/completions", SUM, url)
    expect(reply.status == 503 and "mesh_halted" in reply.text, f"During the halt, a request got {reply.status}: {reply.text}")


def receipt(url: str = "") -> Path:
    """The file of a new answer whose receipt verifies."""
    answer = read("/v1/chat/completions", SUM | {"mesh": {"receipt": True}}, url)
    expect("17 + 25 = 42" in answer["choices"][0]["message"]["content"], f"The sum is wrong: {answer}")
    file = HOME / f"answer-{secrets.token_hex(4)}.json"
    file.write_text(json.dumps(answer))
    verify(file)
    return file


def verify(file: Path) -> None:
    mesh("verify", file, "--genesis", GENESIS)
