"""GGUF files, version 3: reads a model, writes an adapter. The layout is that of ggml's docs/gguf.md."""
import struct

import numpy as np

from problem import Problem

ALIGNMENT = 32
TEXT, ARRAY, FLOAT = 8, 9, 6
NUMBERS = {0: 'B', 1: 'b', 2: 'H', 3: 'h', 4: 'I', 5: 'i', 6: 'f', 7: '?', 10: 'Q', 11: 'q', 12: 'd'}
F32, F16, Q4_0, Q4_1, Q8_0 = 0, 1, 2, 3, 8

# A quantised block holds 32 weights.
BLOCKS = {
    Q4_0: np.dtype([('scale', '<f2'), ('nibbles', 'u1', 16)]),
    Q4_1: np.dtype([('scale', '<f2'), ('least', '<f2'), ('nibbles', 'u1', 16)]),
    Q8_0: np.dtype([('scale', '<f2'), ('values', 'i1', 32)]),
}


def read(path):
    """The metadata, and every tensor as float32 of shape (rows, columns)."""
    try:
        with open(path, 'rb') as file:
            if file.read(4) != b'GGUF':
                raise Problem(f"'{path}' is not a GGUF file.")
            _, tensors, entries = _take(file, 'IQQ')
            metadata = {_text(file): _value(file, *_take(file, 'I')) for _ in range(entries)}
            places = [(_text(file), _take(file, f"{_take(file, 'I')[0]}Q")[::-1], *_take(file, 'IQ')) for _ in range(tensors)]
            start = file.tell() + -file.tell() % metadata.get('general.alignment', ALIGNMENT)
        data = np.memmap(path, np.uint8, 'r', start)
        return metadata, {name: _weights(data[offset:], kind, int(np.prod(shape))).reshape(shape) for name, shape, kind, offset in places}
    except OSError as fault:
        raise Problem(f"'{path}' cannot be read: {fault.strerror}.") from fault
    except (struct.error, ValueError, KeyError, MemoryError, OverflowError) as fault:
        raise Problem(f"'{path}' is damaged or cut off.") from fault


def pack(metadata, tensors):
    """The bytes of a file. Values of the metadata are texts or floats; tensors are matrices and become Q8_0."""
    head = [b'GGUF', struct.pack('<IQQ', 3, len(tensors), len(metadata))]
    for key, value in metadata.items():
        head += [_packed(key), struct.pack('<I', TEXT) + _packed(value) if isinstance(value, str) else struct.pack('<If', FLOAT, value)]
    body = bytearray()
    for name, matrix in tensors.items():
        head += [_packed(name), struct.pack('<IQQIQ', 2, matrix.shape[1], matrix.shape[0], Q8_0, len(body))]
        body += _aligned(_quantised(matrix).tobytes())
    return _aligned(b''.join(head)) + body


def _quantised(matrix):
    values = matrix.reshape(-1, 32)
    blocks = np.zeros(len(values), BLOCKS[Q8_0])
    blocks['scale'] = np.maximum(np.abs(values).max(1) / 127, 1e-7)
    blocks['values'] = np.rint(values / blocks['scale'][:, None]).clip(-127, 127)
    return blocks


def _weights(data, kind, count):
    if kind in (F32, F16):
        return np.frombuffer(data, '<f4' if kind == F32 else '<f2', count).astype(np.float32)
    if kind not in BLOCKS:
        raise Problem('The base has a quantisation that cannot be trained on. Use F32, F16, Q8_0, Q4_0 or Q4_1.')
    blocks = np.frombuffer(data, BLOCKS[kind], count // 32)
    scale = blocks['scale'].astype(np.float32)[:, None]
    if kind == Q8_0:
        return scale * blocks['values']
    values = np.hstack([blocks['nibbles'] & 15, blocks['nibbles'] >> 4])
    return scale * values + (blocks['least'][:, None] if kind == Q4_1 else -8 * scale)


def _take(file, layout):
    return struct.unpack('<' + layout, file.read(struct.calcsize('<' + layout)))


def _text(file):
    return file.read(*_take(file, 'Q')).decode()


def _value(file, kind):
    if kind == ARRAY:
        kind, count = _take(file, 'IQ')
        return [_value(file, kind) for _ in range(count)]
    return _text(file) if kind == TEXT else _take(file, NUMBERS[kind])[0]


def _packed(text):
    return struct.pack('<Q', len(text.encode())) + text.encode()


def _aligned(data):
    return data + bytes(-len(data) % ALIGNMENT)
