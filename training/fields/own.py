"""A person's own questions and answers."""
import codecs
import json
from pathlib import Path

from batches import Example
from fields import wording
from problem import Problem

MOST_BYTES = 64 << 20
MOST_LETTERS = 4000


def read(path):
    try:
        with Path(path).open('rb') as file:
            data = file.read(MOST_BYTES + 1)
    except OSError as fault:
        raise Problem(f"'{path}' cannot be read: {fault.strerror}.") from fault
    if len(data) > MOST_BYTES:
        raise Problem(f"'{path}' is larger than {MOST_BYTES >> 20} MiB.")
    try:
        text = data.decode('utf-16' if data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)) else 'utf-8-sig')
    except UnicodeError as fault:
        raise Problem(f"'{path}' is neither UTF-8 nor UTF-16. Save it as UTF-8.") from fault
    lines = text.replace('\r\n', '\n').replace('\r', '\n').split('\n')
    found = [_example(line, f"'{path}', line {number}") for number, line in enumerate(lines, 1) if line.strip()]
    if not found:
        raise Problem(f"'{path}' has no example.")
    return found


def examples(random, found):
    return (Example(wording.typed(random, question), answer) for question, answer, _ in wording.rounds(random, found))


def _example(line, place):
    try:
        value = json.loads(line)
        example = Example(value['question'].strip(), value['answer'].strip())
        (example.question + example.answer).encode()  # Half of a surrogate pair is valid JSON, but no text.
    except (ValueError, TypeError, KeyError, AttributeError, RecursionError):
        example = None
    if not example or not all(example):
        raise Problem(f'{place} is no example. Write {{"question": "When do you open?", "answer": "At nine."}}.')
    if len(example.question) + len(example.answer) > MOST_LETTERS:
        raise Problem(f'{place} has more than {MOST_LETTERS} characters. Split it.')
    return example
