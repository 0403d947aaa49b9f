"""For `replay` and `every`: ordinary chats, and how far a server's answer is from what llama-server computes afresh."""
import http.client
import json
import random
import time
import urllib.error
import urllib.request
from collections.abc import Iterator
from dataclasses import dataclass
from string import ascii_lowercase
from typing import Any
from urllib.parse import urlsplit

Json = dict[str, Any]
ROUNDING = 0.15
ANSWER, COMPARED, TOP = 48, 8, 5
CHAT, HEADERS = "/v1/chat/completions", {"content-type": "application/json"}
TOOLS = [{"type": "function", "function": {"name": "get_weather", "description": "The weather in a city.", "parameters": {
    "type": "object", "properties": {"city": {"type": "string", "description": "Its name."}}, "required": ["city"]}}}]
CALL = {"id": "call00001", "type": "function", "function": {"name": "get_weather", "arguments": '{"city":"Paris"}'}}


def post(url: str, path: str, body: Json) -> Json:
    try:
        with urllib.request.urlopen(urllib.request.Request(url + path, json.dumps(body).encode(), HEADERS), timeout=600) as response:
            return dict(json.load(response))
    except urllib.error.HTTPError as refusal:
        return {"error": f"{refusal.code} {refusal.read().decode()[:200]}"}


def say(role: str, content: str) -> Json:
    return {"role": role, "content": content}


@dataclass
class Step:
    name: str
    request: Json
    response: Json
    seconds: float

    @property
    def message(self) -> Json:
        return self.response["choices"][0]["message"] if "choices" in self.response else {}

    @property
    def history(self) -> list[Json]:
        """What a client sends with its next turn: the answer without its reasoning."""
        return [*self.request["messages"], say("assistant", self.message.get("content") or "")]

    @property
    def prompt(self) -> int:
        return int(self.response.get("usage", {}).get("prompt_tokens", 0))

    @property
    def computed(self) -> int:
        return self.prompt - int(self.response.get("usage", {}).get("prompt_tokens_details", {}).get("cached_tokens", 0))

    @property
    def calls(self) -> list[tuple[str, Any]]:
        return [(call["function"]["name"], json.loads(call["function"]["arguments"] or "{}"))
                for call in self.message.get("tool_calls") or []]


class Client:
    def __init__(self, url: str, model: str, seed: int) -> None:
        self.url, self.model, self.random = url, model, random.Random(seed)

    def text(self, tokens: int) -> str:
        """Made-up words. Each text has letters of its own, so that its loss changes the answer."""
        letters = self.random.sample(ascii_lowercase, 6)
        return "".join(" " if i % 7 == 6 else self.random.choice(letters) for i in range(tokens - 1)) + "."

    def request(self, messages: list[Json], **more: Any) -> Json:
        # Thinking is off, because a server need not give log-probabilities for it.
        return {"model": self.model, "messages": messages, "temperature": 0, "max_tokens": ANSWER, "logprobs": True, "top_logprobs": TOP,
                "chat_template_kwargs": {"enable_thinking": False}} | more

    def ask(self, name: str, messages: list[Json], **more: Any) -> Step:
        request, began = self.request(messages, **more), time.monotonic()
        return Step(name, request, post(self.url, CHAT, request), time.monotonic() - began)

    def cancel(self, messages: list[Json], seconds: float) -> None:
        connection = http.client.HTTPConnection(urlsplit(self.url).netloc)
        connection.request("POST", CHAT, json.dumps(self.request(messages, stream=True)), HEADERS)
        time.sleep(seconds)
        connection.close()
        time.sleep(1.5)

    def play(self) -> Iterator[Step]:
        def user(tokens: int) -> Json:
            return say("user", self.text(tokens))

        yield (chat := self.ask("chat, turn 1", [say("system", self.text(300)), user(400)]))
        yield (before := self.ask("chat, turn 2", [*chat.history, user(60)]))
        yield (chat := self.ask("chat, turn 3", [*before.history, user(200)]))
        yield self.ask("answer regenerated", chat.request["messages"])
        yield (chat := self.ask("last message edited", [*before.history, user(40)]))
        # The cache of a new mesh has 2,048 tokens, so this makes it grow.
        yield self.ask("long text pasted", [*chat.history, user(2500)])
        yield (chat := self.ask("replaced by a short one", [*chat.history, user(40)]))

        system = say("system", self.text(1500))
        yield (first := self.ask("long system prompt", [system, user(600)]))
        yield self.ask("unrelated question", [user(400)])
        yield self.ask("same system prompt, new chat", [system, user(40)])
        yield self.ask("its first chat goes on", [*first.history, user(40)])

        document = self.text(4000)
        yield (long := self.ask("prompt of several windows", [say("user", document + self.text(300))]))
        yield self.ask("its end changed", [say("user", document + self.text(40))])
        yield self.ask("old chat regenerated", chat.request["messages"])
        yield self.ask("short new chat", [user(40)])

        messages = [user(4300)]
        self.cancel(messages, long.seconds / 2)
        yield self.ask("cancelled, sent again", messages)

        messages = [say("system", self.text(300)), user(60)]
        yield self.ask("tool call", messages, tools=TOOLS, logit_bias={"0": 15})
        messages = [*messages, say("assistant", "") | {"tool_calls": [CALL]}, say("tool", self.text(100)) | {"tool_call_id": CALL["id"]}]
        yield (result := self.ask("tool result", messages, tools=TOOLS))
        yield self.ask("turn after the tool", [*result.history, user(40)], tools=TOOLS)


def prompt_tokens(url: str, oracle: str, request: Json) -> list[int]:
    """The prompt as the server at `url` writes it. Some servers show the first special token, and some leave it to the tokenizer."""
    text = post(url, "/apply-template", request)["prompt"]
    tokens: list[int] = post(oracle, "/tokenize", {"content": text, "add_special": True})["tokens"]
    return tokens[1:] if tokens[0] == tokens[1] else tokens


def letters(positions: list[Json]) -> list[Json]:
    """Without the tokens that `tiny` makes certain, which say nothing about the context."""
    return [position for position in positions if len(position["token"]) == 1][:COMPARED]


def difference(step: Step, tokens: list[int], oracle: str) -> float | None:
    fresh = post(oracle, "/completion",
                 {"prompt": tokens, "cache_prompt": False, "temperature": 0, "n_predict": COMPARED + 4, "n_probs": 30})
    found: list[float] = []
    positions = (step.response["choices"][0].get("logprobs") or {}).get("content") or []
    for ours, theirs in zip(letters(positions), letters(fresh["completion_probabilities"]), strict=False):
        right = {entry["token"]: entry["logprob"] for entry in theirs["top_logprobs"]}
        found += [abs(entry["logprob"] - right.get(entry["token"], min(right.values()))) for entry in ours["top_logprobs"]]
        if ours["token"] != theirs["token"]:
            break  # from here on the two continue different texts
    return round(max(found), 3) if found else None
