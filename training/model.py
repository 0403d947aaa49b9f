"""A frozen model of the Llama architecture with a LoRA adapter that is trained. native/ computes; this file loads and saves."""
import ctypes
import os
import shlex
import tempfile
from pathlib import Path

import numpy as np

import debian
import gguf
from problem import Problem
from smollm import Tokenizer

RANK = BLOCK = 32
# Matrices that read the same input are stacked, and share their A.
STACKS = [['attn_q', 'attn_k', 'attn_v'], ['attn_output'], ['ffn_gate', 'ffn_up'], ['ffn_down']]
SIZES = {'LAYERS': 'block_count', 'WIDTH': 'embedding_length', 'FEED_FORWARD': 'feed_forward_length', 'HEADS': 'attention.head_count',
         'KV_HEADS': 'attention.head_count_kv', 'ROPE_BASE': 'rope.freq_base', 'EPSILON': 'attention.layer_norm_rms_epsilon'}


class Model:
    """One in a process."""

    def __init__(self, path, trained_layers, seed):
        """The adapter changes the last `trained_layers` layers. Its B begins as zero, so at first it changes nothing."""
        metadata, tensors = gguf.read(path)
        if 'token_embd.weight' not in tensors or not all(f'llama.{key}' in metadata for key in SIZES.values()):
            raise Problem(f"'{path}' is not a Llama-architecture model.")
        self.tokenizer = Tokenizer(metadata)
        sizes = {name: float(metadata[f'llama.{key}']) for name, key in SIZES.items()}
        self._embeddings = tensors['token_embd.weight']
        if sizes['WIDTH'] / sizes['HEADS'] % BLOCK or sizes['FEED_FORWARD'] % BLOCK or len(self._embeddings) % BLOCK:
            raise Problem(f"The sizes of '{path}' are not multiples of {BLOCK}.")
        self._head = tensors.get('output.weight', self._embeddings)
        self._native = _compiled(sizes)
        if not self._native.load_head(_at(tensors['output_norm.weight']), _at(self._head), len(self._head)):
            raise Problem('The system does not let programs use AMX. Set CXXFLAGS=-mno-amx-bf16.')
        self._pairs, noise = [], np.random.default_rng(seed)
        for layer in range(int(sizes['LAYERS'])):
            self._native.load_norms(layer, _at(tensors[f'blk.{layer}.attn_norm.weight']), _at(tensors[f'blk.{layer}.ffn_norm.weight']))
            for number, kinds in enumerate(STACKS):
                parts = {f'blk.{layer}.{kind}.weight': tensors[f'blk.{layer}.{kind}.weight'] for kind in kinds}
                self._load(layer, number, parts, noise if layer >= sizes['LAYERS'] - trained_layers else None)

    def step(self, batch, rate):
        """The loss before the step, in nats a token. Only the answers count: a branch need not foresee questions."""
        tokens, starts, places, targets = list(batch.beginning), [0] * len(batch.beginning), [], []
        for question, answer in batch.rows:
            row = question + answer[:-1]
            places += range(len(tokens) + len(question) - 1, len(tokens) + len(row))
            starts += [len(tokens)] * len(row)
            tokens += row
            targets += answer
        spare = -len(tokens) % BLOCK
        states = self._embeddings.take(tokens + [0] * spare, 0, _zeros(len(tokens) + spare, self._embeddings.shape[1]))
        numbers = [np.array(values, np.int32) for values in (starts + [len(tokens)] * spare, places, targets)]
        return self._native.step(_at(states), len(states), len(batch.beginning), *map(_at, numbers), len(targets), ctypes.c_float(rate))

    def adapter(self, name):
        """As the GGUF file that llama.cpp loads. It scales by alpha / rank, which is 1 here."""
        tensors = {}
        for owners, names, a, b in self._pairs:
            for number, part in enumerate(names):
                tensors[f'{part}.lora_a'], tensors[f'{part}.lora_b'] = a, b.T[owners == number]
        metadata = {'general.architecture': 'llama', 'general.type': 'adapter', 'general.name': name, 'adapter.type': 'lora', 'adapter.lora.alpha': float(RANK)}
        return gguf.pack(metadata, tensors)

    def _load(self, layer, number, parts, noise):
        owners = np.repeat(range(len(parts)), [len(part) for part in parts.values()])
        if STACKS[number][0] == 'ffn_gate':
            owners = np.arange(len(owners)) // (BLOCK // 2) % 2  # See Layer.up in native/layer.h.
        weights = np.empty((len(owners), next(iter(parts.values())).shape[1]), np.float32)
        for owner, part in enumerate(parts.values()):
            weights[owners == owner] = part
        pair = [None, None]
        if noise:
            a, b = _zeros(RANK, weights.shape[1]), _zeros(RANK, len(weights))
            a += noise.standard_normal(a.shape) / a.shape[1] ** .5
            self._pairs.append((owners, list(parts), a, b))
            pair = [_at(a), _at(b)]
        self._native.load_stack(layer, number, _at(weights), *weights.shape, *pair)


def _at(array):
    return array.ctypes.data_as(ctypes.c_void_p)


def _zeros(rows, columns):
    """It begins at a cache line, as Buffer of native/matrix.h does."""
    memory = np.zeros(rows * columns + 16, np.float32)
    return memory[-memory.ctypes.data % 64 // 4:][:rows * columns].reshape(rows, columns)


def _compiled(sizes):
    """For this processor and these sizes, so that the compiler unrolls the inner loops."""
    options = ['-std=c++17', '-Ofast', '-march=native', '-fopenmp-simd', '-Wno-psabi', '-shared', '-fPIC', *shlex.split(os.environ.get('CXXFLAGS', ''))]
    if os.uname().machine == 'x86_64':
        options.append('-mprefer-vector-width=512')
    with tempfile.TemporaryDirectory() as folder:
        debian.run(['g++', *options, *(f'-D{name}={value:.9g}' for name, value in sizes.items()), Path(__file__).parent / 'native/model.cpp', '-o', 'model.so'], folder)
        native = ctypes.CDLL(f'{folder}/model.so')
    native.step.restype, native.load_head.restype = ctypes.c_float, ctypes.c_bool
    return native
