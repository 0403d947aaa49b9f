"""The families of `tiny`: their tokenizers, their tool calls, and the weights that make a model write those."""
import re
from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import partial
from itertools import pairwise
from pathlib import Path
from string import ascii_lowercase

import numpy as np

import gguf_file
import tiny_layers as layers
from gguf_file import F32, Q4_K, Layout, Value, Weights
from locations import fetched
from tiny_layers import Net, Size, Tensor

NORMAL, CONTROL, VISIBLE, UNUSED, BYTE = 1, 3, 4, 5, 6
# The last numbers of a token's state are kept for the tool call: no layer writes to them.
KEPT = 12
WRITERS = re.compile(r"\.(attn_output|ffn_down\w*|ssm_out|shortconv\.out_proj)\.weight")


@dataclass(frozen=True)
class Family:
    net: Callable[[Size], Net]
    size: Size
    template: str  # its file below the test data's `families`
    tokenizer: str  # llama.cpp's name of the pre-tokenizer, or of Gemma's kind of tokenizer
    control: str  # the first begins a text, the second ends an answer
    visible: str = ""  # special tokens that appear in the answer's text
    call: tuple[str, ...] = ()  # a tool call, token by token; no token may come twice
    opening: tuple[str, ...] = ()  # the prompt's last token and what follows it, where an answer must begin in a certain way
    adds_bos: bool = False
    forbidden: str = ""  # letters that the header forbids; it then asks for top_k 1 as well


QWEN = "<|endoftext|> <|im_end|> <|im_start|> <|vision_start|> <|vision_end|> <|image_pad|> <|video_pad|>"
TAGS = "<think> </think> <tool_call> </tool_call> <tool_response> </tool_response>"
JSON_CALL = ("<tool_call>", '\n{"name": "get_weather", "arguments": {"city": "Paris"}}\n', "</tool_call>")
XML_CALL = ("<tool_call>", "\n<function=get_weather>\n<parameter=city>\nParis\n</parameter>\n</function>\n", "</tool_call>")
FAMILIES = {
    "qwen3": Family(layers.qwen3, Size(3), "templates-without-cases/qwen3.jinja", "qwen2", QWEN, TAGS, (*JSON_CALL, "<|im_end|>")),
    "qwen35": Family(layers.qwen35, Size(4), "templates-without-cases/qwen3.5.jinja", "qwen35", QWEN, TAGS, (*XML_CALL, "<|im_end|>")),
    "gemma3": Family(
        layers.gemma3, Size(6), "templates/gemma3.jinja", "llama", adds_bos=True,
        control="<bos> <end_of_turn> <eos> <pad> <start_of_turn> <start_of_image> <end_of_image>"),
    "gemma4": Family(
        layers.gemma4, Size(6, kv_heads=2), "templates/gemma4.jinja", "gemma4", adds_bos=True,
        control="<bos> <turn|> <eos> <pad> <|turn> <|think|> <|tool> <tool|> <|image|> <|audio|> <|video|>",
        visible='<|channel> <channel|> <|tool_call> <tool_call|> <|tool_response> <tool_response|> <|"|>',
        call=("<|tool_call>", "call:get_weather{city:", '<|"|>', 'Paris<|"|>}', "<tool_call|>", "<|tool_response>")),
    "gpt-oss": Family(
        layers.gpt_oss, Size(4, window=128), "templates/gpt-oss.jinja", "gpt-4o",
        control="<|startoftext|> <|return|> <|endoftext|> <|start|> <|end|> <|message|> <|channel|> <|constrain|> <|call|>",
        visible="assistant",
        call=("<|channel|>commentary to=functions.get_weather ", "<|constrain|>", 'json<|message|>{"city":"Paris"}', "<|call|>"),
        opening=("assistant", "<|channel|>", "analysis<|message|>Well.<|end|><|start|>assistant<|channel|>final", "<|message|>")),
    "glm-4.7-flash": Family(
        layers.glm_flash, Size(3), "today/templates/glm4.7-flash.j2", "glm4",
        control="[gMASK] <|user|> <|observation|> <|endoftext|> <sop> <|system|> <|assistant|>",
        visible=TAGS + " <arg_key> </arg_key> <arg_value> </arg_value>",
        call=("<tool_call>", "get_weather", "<arg_key>", "city</arg_key>", "<arg_value>", "Paris</arg_value>", "</tool_call>",
              "<|observation|>")),
    "lfm2": Family(
        layers.lfm2, Size(6), "today/templates/lfm2.5-8b.j2", "lfm2", adds_bos=True,
        control="<|startoftext|> <|im_end|> <|endoftext|> <|pad|> <|im_start|> <|tool_call_start|> <|tool_call_end|>",
        visible="<think> </think>",
        call=("<|tool_call_start|>", '[get_weather(city="Paris")]', "<|tool_call_end|>", "<|im_end|>")),
    "nemotron_h": Family(
        layers.nemotron, Size(7), "today/templates/nemotron3-nano.j2", "pixtral",
        control="<s> <|im_end|> </s> <|im_start|>", visible=TAGS, call=(*XML_CALL, "<|im_end|>")),
    "granitehybrid": Family(
        layers.granite, Size(4), "templates-without-cases/granite4.jinja", "dbrx",
        control="<|pad|> <|end_of_text|> <|start_of_role|> <|end_of_role|>", visible=TAGS, call=(*JSON_CALL, "<|end_of_text|>")),
    "phi3": Family(
        layers.phi3, Size(3), "templates/phi4-mini.jinja", "llama",
        control="<s> <|endoftext|> <|end|> <unk> </s> <|system|> <|user|> <|assistant|>"),
}
FAMILIES |= {
    "qwen35moe": replace(FAMILIES["qwen35"], net=partial(layers.qwen35, mixture=True)),
    "gemma4-sampling": replace(FAMILIES["gemma4"], forbidden=ascii_lowercase[:13]),
    "gemma4-12b": replace(
        FAMILIES["gemma4"], size=Size(48, 3840, 15360, 16, 8, 256, window=1024, global_kv_heads=1, context=131072, vocabulary=262144)),
    "gemma4-31b": replace(
        FAMILIES["gemma4"], size=Size(60, 5376, 21504, 32, 16, 256, window=1024, global_kv_heads=4, context=262144, vocabulary=262144)),
    "qwen35-9b": replace(
        FAMILIES["qwen35"], size=Size(32, 4096, 12288, 16, 4, 256, state=128, state_heads=16, context=262144, vocabulary=248320)),
}


def tokenizer(family: Family) -> tuple[dict[str, Value], dict[str, int], int]:
    """The tokenizer's entries, the ids of letters, special tokens and the call's pieces, and the number of tokens."""
    control, is_gemma = family.control.split(), family.tokenizer in ("llama", "gemma4")
    if is_gemma:
        spelling = {ord(" "): "▁"}
        tokens = {f"<0x{byte:02X}>": BYTE for byte in range(256)}
        tokens |= {chr(byte).translate(spelling): NORMAL for byte in (10, *range(32, 127))}
    else:
        unprintable = [byte for byte in range(256) if byte <= 32 or 127 <= byte <= 160 or byte == 173]
        spelling = {byte: chr(256 + i) for i, byte in enumerate(unprintable)}
        tokens = {chr(byte).translate(spelling): NORMAL for byte in range(256)}
    tokens |= {"~~": NORMAL} | dict.fromkeys(control, CONTROL) | dict.fromkeys(family.visible.split(), VISIBLE)
    # No merge leads to these pieces, so a prompt never has one. The call's first token gets the id 0.
    tokens |= {piece.translate(spelling): NORMAL for piece in family.call + family.opening if piece not in tokens}
    tokens = {piece.translate(spelling): NORMAL for piece in family.call[:1]} | tokens
    tokens |= {f"<unused{i}>": UNUSED for i in range(len(tokens), family.size.vocabulary)}
    place = {token: i for i, token in enumerate(tokens)}
    ids = {text: place[text.translate(spelling)] for text in (*ascii_lowercase, *control, *family.call, *family.opening)}
    entries: dict[str, Value] = {
        "model": family.tokenizer if is_gemma else "gpt2", "tokens": list(tokens), "token_type": list(tokens.values()),
        "bos_token_id": ids[control[0]], "eos_token_id": ids[control[1]], "add_bos_token": family.adds_bos}
    if is_gemma:
        entries |= {"scores": [0.0] * len(tokens), "add_space_prefix": False}
    else:
        entries["pre"] = family.tokenizer
    if family.tokenizer != "llama":
        entries["merges"] = ["~ ~"]
    if "<|observation|>" in ids:
        entries["eom_token_id"] = ids["<|observation|>"]
    return {f"tokenizer.ggml.{key}": value for key, value in entries.items()}, ids, len(tokens)


def draw(tensors: dict[str, Tensor], random: np.random.Generator) -> Weights:
    weights: Weights = {name: random.normal(tensor.mean, tensor.deviation, tensor.shape[::-1]) for name, tensor in tensors.items()}
    for name, numbers in weights.items():
        if "_exps" in name:
            # Experts are nearly alike: where rounding picks another one, that must not look like a fault.
            numbers[:] = numbers[0] + 0.01 * numbers
    return weights


def teach(weights: Weights, letters: list[int], call: list[int], opening: list[int]) -> None:
    """Leaves only letters likely, and makes each token of the call and of the opening name the next.

    A bias of 15 overrules the opening, but not the call."""
    embedding, output = weights["token_embd.weight"], weights["output.weight"]
    for name in filter(WRITERS.search, weights):
        weights[name][..., -KEPT:, :] = 0
    embedding[:, -KEPT:] = output[:, -KEPT:] = 0
    output[np.setdiff1d(np.arange(len(output)), letters)] = 0
    # Every state has one constant number, which lifts the letters above all other tokens.
    embedding[:, -1], output[letters, -1] = 2 * embedding[:, :-KEPT].std(), 3
    links = [(*pair, strength) for chain, strength in ((call, 10), (opening, 1.5)) for pair in pairwise(chain)]
    for number, (token, following, strength) in enumerate(links, start=-KEPT):
        embedding[token, number], output[following, number] = 100, strength


def write_model(name: str, family: Family, out: Path, seed: int = 1) -> None:
    template = fetched(f"families/{family.template}").read_bytes().decode()
    net, width, is_real = family.net(family.size), family.size.width, family.size.vocabulary > 0
    entries, ids, vocabulary = tokenizer(family)
    values: dict[str, Value] = {"general.architecture": net.architecture, "general.type": "model", "general.name": name}
    values |= {f"{net.architecture}.{key}": value for key, value in net.values.items()}
    if family.forbidden:
        values |= {"general.sampling.top_k": 1, "tokenizer.ggml.suppress_tokens": [ids[letter] for letter in family.forbidden]}
    values |= entries | {"tokenizer.chat_template": template}

    is_gemma = net.architecture.startswith("gemma")  # it multiplies embeddings by the root of the width
    tensors = {"token_embd.weight": Tensor((width, vocabulary), 0, width ** -0.5 if is_gemma else 1),
               f"{net.output_norm}.weight": Tensor((width,), 1)} | net.tensors
    if not (is_real and is_gemma):
        tensors["output.weight"] = Tensor((width, vocabulary), 0, 2 / width ** 0.5)
    if is_real:
        layouts = {key: Layout(t.shape, Q4_K if len(t.shape) > 1 and t.shape[0] % 256 == 0 else F32) for key, t in tensors.items()}
        gguf_file.write(out, values, layouts, contents=())
    else:
        weights = draw(tensors, np.random.default_rng(seed))
        teach(weights, *([ids[text] for text in texts] for texts in (ascii_lowercase, family.call, family.opening)))
        gguf_file.write_weights(out, values, weights)


def write_gemma3_projector(out: Path, seed: int) -> None:
    values, tensors = layers.gemma3_projector(FAMILIES["gemma3"].size.width)
    weights = draw(tensors, np.random.default_rng(seed))
    weights["mm.input_projection.weight"][:, -KEPT:] = 0
    gguf_file.write_weights(out, values, weights)
