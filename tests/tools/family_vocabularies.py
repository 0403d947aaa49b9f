"""For `derive`: real vocabularies as GGUF's values, with keys that lack their prefix `tokenizer.ggml.`."""
import json
import re
import struct
from collections.abc import Iterator

from gguf_file import Value, read_header
from locations import fetched

NORMAL, UNKNOWN, CONTROL, VISIBLE, UNUSED, BYTE = range(1, 7)
Values = dict[str, Value]


def copied(name: str, *keys: str) -> Values:
    values = read_header(fetched(name).read_bytes()).values
    return {key: values[f"tokenizer.ggml.{key}"] for key in keys}


def read_json(name: str) -> tuple[list[str], dict[str, int], list[list[str]]]:
    """The tokens of a tokenizer.json, the types of the added ones, and the merges."""
    data = json.loads(fetched(name).read_bytes())
    ids = data["model"]["vocab"] | {token["content"]: token["id"] for token in data["added_tokens"]}
    added = {token["content"]: CONTROL if token["special"] else VISIBLE for token in data["added_tokens"]}
    return sorted(ids, key=ids.__getitem__), added, data["model"]["merges"]


def qwen3() -> Values:
    tokens, added, merges = read_json("sources/qwen3-tokenizer.json")
    padding = [f"[PAD{i}]" for i in range(len(tokens), 151936)]
    return {"tokens": tokens + padding, "token_type": [added.get(token, NORMAL) for token in tokens] + [UNUSED] * len(padding),
            "merges": [" ".join(pair) for pair in merges]}


def sentence_pieces(tokens: list[str], added: dict[str, int], merged: list[str]) -> Values:
    """`merged` has the results of all merges, the first merge first. A token's score is minus its rank there."""
    ranks = {token: rank for rank, token in enumerate(dict.fromkeys(merged))}
    kinds = added | {token: BYTE for token in tokens if re.fullmatch("<0x..>", token)} | {"<unk>": UNKNOWN}
    fixed = {CONTROL: -1000.0, VISIBLE: -1000.0, UNKNOWN: 0.0, BYTE: 0.0}
    # llama.cpp looks for an added token in the raw text, which has spaces.
    return {"tokens": [token.replace("▁", " ") if token in added else token for token in tokens],
            "scores": [fixed[kinds[token]] if token in kinds else -float(ranks.get(token, len(ranks))) for token in tokens],
            "token_type": [kinds.get(token, NORMAL) for token in tokens]}


def gemma3() -> Values:
    tokens, added, merges = read_json("sources/gemma3-tokenizer.json")
    return sentence_pieces(tokens, added, ["".join(pair) for pair in merges])


def scored_pieces(model: bytes) -> Iterator[tuple[str, float]]:
    """SentencePiece's file is a protobuf message that begins with the pieces. Each of Mistral's has less than 128 bytes."""
    at = 0
    while model[at] == 0x0A:
        end = at + 4 + model[at + 3]
        yield model[at + 4:end].decode(), struct.unpack_from("<f", model, end + 1)[0]
        at += 2 + model[at + 1]


def mistral() -> Values:
    scores = dict(scored_pieces(fetched("sources/mistral-tokenizer.model").read_bytes()))
    merged = [token for token in list(scores)[259:] if len(token) > 1]  # after three special tokens and the bytes
    return sentence_pieces(list(scores), {"<s>": CONTROL, "</s>": CONTROL}, sorted(merged, key=lambda token: -scores[token]))
