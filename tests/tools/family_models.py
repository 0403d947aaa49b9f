"""For `derive`: models with a real vocabulary, flags and chat template, and two layers of random weights. They answer with nonsense."""
import math
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

import numpy as np

import family_vocabularies as vocabularies
from family_vocabularies import Values
from gguf_file import F32, Layout, Shape, decode, encode, write
from locations import fetched

Q4_0 = 2
SEED = 1
# A shape, and the mean and the deviation of the weights.
Tensors = dict[str, tuple[Shape, float, float]]


class Q4Layout(Layout):
    @property
    def size(self) -> int:
        return math.prod(self.shape) // 32 * 18


@dataclass(frozen=True)
class Model:
    architecture: str
    name: str
    licence: str
    values: Values  # without the architecture's prefix
    tensors: Tensors  # without the tokens' embedding
    tokenizer: Values
    template: str = ""
    size_label: str = "tiny"


def fixed(mean: float, width: int, *names: str) -> Tensors:
    return dict.fromkeys(names, ((width,), mean, 0.0))


def noise(deviation: float, **shapes: Shape) -> Tensors:
    return {f"{name}.weight": (shape, 0.0, deviation) for name, shape in shapes.items()}


def biases(deviation: float, **widths: int) -> Tensors:
    return {f"{name}.bias": ((width,), 0.0, deviation) for name, width in widths.items()}


def layers(layer: Tensors) -> Tensors:
    return {f"blk.{i}.{name}": tensor for i in range(2) for name, tensor in layer.items()}


def ids(**tokens: int) -> Values:
    return {f"{name}_token_id": token for name, token in tokens.items()}


def decoder(context: int, epsilon: float, rope: float) -> Values:
    return {"block_count": 2, "context_length": context, "embedding_length": 32, "attention.head_count": 2, "attention.head_count_kv": 1,
            "attention.key_length": 32, "attention.value_length": 32, "attention.layer_norm_rms_epsilon": epsilon, "rope.freq_base": rope}


OUTPUT = fixed(1, 32, "output_norm.weight")
ATTENTION = fixed(1, 32, "attn_norm.weight", "ffn_norm.weight") | noise(
    0.6, attn_q=(32, 64), attn_k=(32, 32), attn_v=(32, 32), attn_output=(64, 32))
HEAD_NORMS = fixed(1, 32, "attn_q_norm.weight", "attn_k_norm.weight")
DENSE = noise(0.6, ffn_gate=(32, 64), ffn_up=(32, 64), ffn_down=(64, 32))


def qwen_tokenizer() -> Values:
    return {"model": "gpt2", "pre": "qwen2", **vocabularies.qwen3(), **ids(bos=151643, eos=151645, padding=151643), "add_bos_token": False}


def qwen3() -> Model:
    return Model("qwen3", "Tiny Qwen3", "apache-2.0", decoder(40960, 1e-6, 1e6) | {"feed_forward_length": 64},
                 OUTPUT | layers(ATTENTION | HEAD_NORMS | DENSE), qwen_tokenizer(), "templates-without-cases/qwen3.jinja")


def qwen3moe() -> Model:
    values = decoder(262144, 1e-6, 1e7) | {"expert_count": 8, "expert_used_count": 2, "expert_feed_forward_length": 32}
    experts = noise(0.6, ffn_gate_inp=(32, 8), ffn_gate_exps=(32, 32, 8), ffn_up_exps=(32, 32, 8), ffn_down_exps=(32, 32, 8))
    return Model("qwen3moe", "Tiny Qwen3 Coder", "apache-2.0", values, OUTPUT | layers(ATTENTION | HEAD_NORMS | experts),
                 qwen_tokenizer(), "templates/qwen3-coder.jinja", "8x tiny")


def llama() -> Model:
    values = decoder(131072, 1e-5, 5e5) | {"feed_forward_length": 64, "rope.dimension_count": 32, "vocab_size": 128256}
    vocabulary = vocabularies.copied("sources/ggml-vocab-llama-bpe.gguf", "tokens", "token_type", "merges")
    tokenizer: Values = {"model": "gpt2", "pre": "llama-bpe", **vocabulary, **ids(bos=128000, eos=128009), "add_bos_token": True}
    return Model("llama", "Tiny Llama 3.1", "llama3.1", values, OUTPUT | fixed(1, 16, "rope_freqs.weight") | layers(ATTENTION | DENSE),
                 tokenizer, "templates-without-cases/llama3.1.jinja")


def mistral() -> Model:
    values = decoder(32768, 1e-5, 1e4) | {"feed_forward_length": 64, "rope.dimension_count": 32, "vocab_size": 32000}
    tokenizer: Values = {"model": "llama", "pre": "default", **vocabularies.mistral(), **ids(unknown=0, bos=1, eos=2),
                         "add_bos_token": True, "add_eos_token": False, "add_space_prefix": True}
    return Model("llama", "Tiny Mistral", "apache-2.0", values, OUTPUT | layers(ATTENTION | DENSE), tokenizer, "templates/mistral-7b.jinja")


def gemma3() -> Model:
    values = decoder(32768, 1e-6, 1e6) | {"feed_forward_length": 64, "attention.sliding_window": 512}
    layer = ATTENTION | HEAD_NORMS | DENSE | fixed(6, 32, "post_attention_norm.weight", "post_ffw_norm.weight")
    tokenizer: Values = {"model": "llama", "pre": "default", **vocabularies.gemma3(), **ids(unknown=3, bos=2, eos=106, padding=0),
                         "add_bos_token": True, "add_eos_token": False, "add_space_prefix": False}
    return Model("gemma3", "Tiny Gemma 3", "gemma", values, OUTPUT | layers(layer), tokenizer, "templates/gemma3.jinja")


def mamba() -> Model:
    values: Values = {"context_length": 1048576, "embedding_length": 32, "feed_forward_length": 0, "attention.head_count": 0,
                      "block_count": 2, "ssm.conv_kernel": 4, "ssm.inner_size": 64, "ssm.state_size": 16, "ssm.time_step_rank": 4,
                      "attention.layer_norm_rms_epsilon": 1e-5}
    layer = fixed(1, 32, "attn_norm.weight") | noise(0.5, ssm_in=(32, 128), ssm_conv1d=(4, 64), ssm_out=(64, 32))
    layer |= noise(0.3, ssm_x=(64, 36), ssm_dt=(4, 64)) | biases(0.1, ssm_conv1d=64, ssm_dt=64)
    layer |= {"ssm_a": ((16, 64), -1, 0)} | fixed(1, 64, "ssm_d")
    vocabulary = vocabularies.copied("models/smollm2-135m-instruct.Q4_1.gguf", "tokens", "token_type", "merges")
    tokenizer: Values = {"model": "gpt2", "pre": "smollm", **vocabulary, **ids(bos=1, eos=2, unknown=0, padding=2),
                         "add_bos_token": False, "add_space_prefix": False}
    return Model("mamba", "Tiny Mamba", "apache-2.0", values, OUTPUT | layers(layer), tokenizer, "templates/smollm2.jinja")


def bert() -> Model:
    values: Values = {"block_count": 2, "context_length": 512, "embedding_length": 64, "feed_forward_length": 128, "attention.head_count": 2,
                      "attention.layer_norm_epsilon": 1e-12, "attention.causal": False, "pooling_type": 2}
    start = noise(0.1, position_embd=(64, 512), token_types=(64, 2))
    start |= fixed(1, 64, "token_embd_norm.weight") | fixed(0, 64, "token_embd_norm.bias")
    layer = noise(0.2, attn_q=(64, 64), attn_k=(64, 64), attn_v=(64, 64), attn_output=(64, 64), ffn_up=(64, 128), ffn_down=(128, 64))
    layer |= biases(0.02, attn_q=64, attn_k=64, attn_v=64, attn_output=64, ffn_up=128, ffn_down=64)
    layer |= fixed(1, 64, "attn_output_norm.weight", "layer_output_norm.weight")
    layer |= fixed(0, 64, "attn_output_norm.bias", "layer_output_norm.bias")
    vocabulary = vocabularies.copied("sources/ggml-vocab-bert-bge.gguf", "tokens", "token_type")
    tokenizer: Values = {"token_type_count": 2, "model": "bert", "pre": "default", **vocabulary,
                         **ids(bos=101, eos=102, unknown=100, seperator=102, padding=0, cls=101, mask=103)}  # llama.cpp's spelling
    return Model("bert", "Tiny BERT", "apache-2.0", values, start | layers(layer), tokenizer)


MODELS: dict[str, Callable[[], Model]] = {
    "qwen3": qwen3, "qwen3moe": qwen3moe, "llama3.1": llama, "mistral": mistral, "gemma3": gemma3, "mamba": mamba, "bert": bert}


def write_model(name: str, out: Path) -> None:
    model = MODELS[name]()
    values: Values = {"general.architecture": model.architecture, "general.type": "model", "general.name": model.name,
                      "general.size_label": model.size_label, "general.license": model.licence}
    values |= {f"{model.architecture}.{key}": value for key, value in model.values.items()}
    values |= {"general.file_type": 2, "general.quantization_version": 2}
    values |= {f"tokenizer.ggml.{key}": encode(value) for key, value in model.tokenizer.items()}
    if model.template:
        values["tokenizer.chat_template"] = fetched(f"families/{model.template}").read_bytes().decode()
    width, tokens = decode(encode(model.values["embedding_length"])), len(decode(encode(values["tokenizer.ggml.tokens"])))
    # The legacy generator's numbers are the same in every version of NumPy.
    random = np.random.RandomState([SEED, *name.encode()])
    # Q4_0 keeps a large vocabulary small. A block is a scale and 32 numbers of four bits, whose deviation is 4.6.
    blocks = random.randint(0, 256, (width * tokens // 32, 18), np.uint8)
    blocks[:, :2] = np.array([0.5 / 4.6], "<f2").view(np.uint8)
    layouts: dict[str, Layout] = {"token_embd.weight": Q4Layout((width, tokens), Q4_0)}
    contents = {"token_embd.weight": blocks.tobytes()}
    for key, (shape, mean, deviation) in model.tensors.items():
        layouts[key], contents[key] = Layout(shape, F32), random.normal(mean, deviation, shape).astype("<f4").tobytes()
    write(out, values, layouts, contents.items())
