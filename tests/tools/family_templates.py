"""For `derive`: chat templates that are not published as files of their own, but as strings in other people's source files."""
import ast
import hashlib
import re
import sys
from collections.abc import Iterator

from locations import fetched

# The start of each template's SHA-256. The sources do not name most of their strings, so this picks one.
DIGESTS = {
    "deepseek-r1-distill": "b6835114b730", "deepseek-v3.1": "45690185067e", "gpt-oss": "cf69ff19b5e6", "granite3.3": "8a58e18acd9c",
    "hermes3": "9ff2eb30a1d3", "kimi-k2-thinking": "3b0ed4adbd8b", "lfm2.5": "309e586e2eda", "llama2": "e8d5b5a546d3",
    "llama4": "01a91bfb2e84", "mistral-7b": "7e995b379ec0", "mistral-nemo-first": "7a29791b46bd", "mixtral": "796853172235",
    "olmo2": "fe689ffbd6a4", "phi4": "a41fb8727c4f", "phi4-mini": "febf589225c9", "qwen2.5": "d5495a1e5db0",
    "qwen3-coder": "672e747c77e9", "qwen3.5": "e170ef631e66", "qwq": "16488ad69d85", "smollm2": "872be49dbb63",
    "smollm3": "3e0e275a527f", "tinyllama": "66291cf0045c", "yi": "91aa728ae59c", "nemotron-nano2": "cd7b87b0243a",
}
JAVASCRIPT_STRING = re.compile(r"""(?:chat_template|gguf"?):\s*(["'`])((?:\\.|[^\\])*?)\1""", re.DOTALL)


def unescape(escape: re.Match[str]) -> str:
    code = escape[1]
    return chr(int(code[1:], 16)) if len(code) > 1 else {"n": "\n", "r": "\r", "t": "\t"}.get(code, code)


def source(name: str) -> str:
    return fetched(f"sources/{name}").read_bytes().decode()


def nemotron_nano2() -> str:
    """The tests were written for a version with more line breaks than llama.cpp's has."""
    lines = source("nemotron-nano2.jinja").split("\n")
    for number in (54, 86, 103, 114, 127, 134, 139):
        lines[number - 1] += "\n"
    return "\n".join(lines).replace("]</TOOL_RESPONSE>'", "]</TOOL_RESPONSE>\n\n'").replace("'<SPECIAL_12>", "'\n<SPECIAL_12>")


def candidates(name: str) -> Iterator[str]:
    if name == "nemotron-nano2":
        yield nemotron_nano2()
    elif name == "gpt-oss":
        nodes = ast.walk(ast.parse(source("unsloth-chat-templates.txt")))
        yield from (node.value for node in nodes if isinstance(node, ast.Constant) and isinstance(node.value, str))
    else:
        for file in ("chat-template-automap.ts", "jinja-e2e.test.js"):
            yield from (re.sub(r"\\(u....|.)", unescape, string[2]) for string in JAVASCRIPT_STRING.finditer(source(file)))


def find(name: str) -> bytes:
    for text in candidates(name):
        if hashlib.sha256(data := text.encode(errors="replace")).hexdigest().startswith(DIGESTS[name]):
            return data
    sys.exit(f"The template {name} is not in its source. Has a pin in tests/data.txt changed?")
