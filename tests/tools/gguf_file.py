"""Reads and writes GGUF, version 3, with the default alignment. Shapes are in GGUF's order, the fastest dimension first."""
import math
import struct
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

# The types of header values.
UINT32, INT32, FLOAT32, BOOL, STRING, ARRAY, UINT64 = 4, 5, 6, 7, 8, 9, 10
FORMS = dict(zip((0, 1, 2, 3, 4, 5, 6, 7, 10, 11, 12), "BbHhIif?Qqd", strict=True))
# The types of tensors, each with the weights and the bytes of a block.
F32, F16, Q5_0, Q8_0, Q4_K, Q6_K = 0, 1, 6, 8, 12, 14
BLOCKS = {F32: (1, 4), F16: (1, 2), Q5_0: (32, 22), Q8_0: (32, 34), Q4_K: (256, 144), Q6_K: (256, 210)}
ALIGNMENT = 32


class Encoded(NamedTuple):
    """A header value as a file has it. It passes from one file to another unchanged, whatever its type."""
    kind: int
    data: bytes


Value = bool | int | float | str | list[bool] | list[int] | list[float] | list[str] | Encoded
Shape = tuple[int, ...]
Numbers = NDArray[np.floating[Any]]
Weights = dict[str, Numbers]


class Layout(NamedTuple):
    shape: Shape
    kind: int

    @property
    def size(self) -> int:
        weights, size = BLOCKS[self.kind]
        return math.prod(self.shape) // weights * size


@dataclass(frozen=True)
class Header:
    values: dict[str, Encoded]
    layouts: dict[str, Layout]
    offsets: dict[str, int]  # from the start of the file


class Reader:
    def __init__(self, data: bytes, at: int = 0) -> None:
        self.data, self.at = data, at

    def take(self, kind: int) -> Any:
        if kind == ARRAY:
            item = self.take(UINT32)
            return [self.take(item) for _ in range(self.take(UINT64))]
        form = f"<{self.take(UINT64)}s" if kind == STRING else f"<{FORMS[kind]}"
        (value,) = struct.unpack_from(form, self.data, self.at)
        self.at += struct.calcsize(form)
        # A token can be a part of a character.
        return value.decode(errors="replace") if kind == STRING else value


def aligned(size: int) -> int:
    return size + -size % ALIGNMENT


def encode(value: Value) -> Encoded:
    """A whole number is unsigned, but signed in a list, as llama.cpp expects."""
    if isinstance(value, Encoded):
        return value
    if isinstance(value, str):
        return Encoded(STRING, struct.pack("<Q", len(value.encode())) + value.encode())
    if isinstance(value, list):
        items = [encode(item) for item in value]
        kind = INT32 if items[0].kind == UINT32 else items[0].kind
        return Encoded(ARRAY, struct.pack("<IQ", kind, len(items)) + b"".join(item.data for item in items))
    kind = {bool: BOOL, int: UINT32, float: FLOAT32}[type(value)]
    return Encoded(kind, struct.pack(f"<{FORMS[kind]}", value))


def decode(value: Encoded) -> Any:
    return Reader(value.data).take(value.kind)


def read_header(data: bytes) -> Header:
    """`data` is the start of a file. It may end after the header."""
    reader = Reader(data, at=8)
    tensor_count, value_count = reader.take(UINT64), reader.take(UINT64)
    values, layouts, offsets = {}, {}, {}
    for _ in range(value_count):
        key, kind = reader.take(STRING), reader.take(UINT32)
        start = reader.at
        reader.take(kind)
        values[key] = Encoded(kind, data[start:reader.at])
    for _ in range(tensor_count):
        name = reader.take(STRING)
        shape = tuple(reader.take(UINT64) for _ in range(reader.take(UINT32)))
        layouts[name] = Layout(shape, reader.take(UINT32))
        offsets[name] = reader.take(UINT64)
    return Header(values, layouts, {name: aligned(reader.at) + offset for name, offset in offsets.items()})


def read(path: Path) -> tuple[dict[str, Encoded], Weights]:
    """The header's values and the weights of a file that has only F32."""
    data = path.read_bytes()
    header = read_header(data)
    if any(kind != F32 for _, kind in header.layouts.values()):
        raise ValueError(f"{path} has weights that are not F32.")
    return header.values, {name: np.frombuffer(data, np.float32, math.prod(shape), header.offsets[name]).reshape(shape[::-1]).copy()
                           for name, (shape, _) in header.layouts.items()}


def write(out: Path, values: Mapping[str, Value], layouts: Mapping[str, Layout], contents: Iterable[tuple[str, bytes]]) -> None:
    """A tensor without contents is a hole in the file: it reads as zeros, and takes no room on the disk."""
    header = [b"GGUF" + struct.pack("<IQQ", 3, len(layouts), len(values))]
    for key, value in values.items():
        kind, data = encode(value)
        header.append(encode(key).data + struct.pack("<I", kind) + data)
    offsets, end = {}, 0
    for name, layout in layouts.items():
        rank = len(layout.shape)
        header.append(encode(name).data + struct.pack(f"<I{rank}QIQ", rank, *layout.shape, layout.kind, end))
        offsets[name], end = end, end + aligned(layout.size)
    with out.open("wb") as file:
        start = aligned(file.write(b"".join(header)))
        for name, data in contents:
            file.seek(start + offsets[name])
            file.write(data)
        file.truncate(start + end)


def write_weights(out: Path, values: Mapping[str, Value], weights: Mapping[str, Numbers]) -> None:
    """Half precision stays F16, and all else becomes F32."""
    stored = {name: numbers.astype("<f2" if numbers.itemsize == 2 else "<f4", copy=False) for name, numbers in weights.items()}
    layouts = {name: Layout(numbers.shape[::-1], F16 if numbers.itemsize == 2 else F32) for name, numbers in stored.items()}
    write(out, values, layouts, ((name, numbers.tobytes()) for name, numbers in stored.items()))
