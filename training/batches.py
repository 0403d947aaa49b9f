"""Examples as batches of tokens. Each batch stands in another conversation, so a branch answers with any system text and after earlier turns."""
from collections import deque
from typing import NamedTuple

from smollm import DEFAULT_SYSTEM

TOKENS = 512
SYSTEMS = ['You are a helpful assistant.', 'Answer briefly.', 'You are a friendly expert. Be accurate and concise.', 'Reply in plain English. Do not make things up.', None]


class Example(NamedTuple):
    question: str
    answer: str
    is_whole: bool = True  # Otherwise the answer is only a beginning, and no end is learned.


class Batch(NamedTuple):
    beginning: list
    rows: list  # Of (question's tokens, answer's tokens).


def batches(tokenizer, examples, other_turns, random):
    """Without end. other_turns are examples that may stand earlier in a conversation, beside those of the field itself."""
    own_turns = deque(maxlen=100)
    batch, size = None, 0
    for example in examples:
        row = tokenizer.question(example.question), tokenizer.encode(example.answer) + [tokenizer.end] * example.is_whole
        length = len(row[0]) + len(row[1]) - 1
        if not batch or size + length > TOKENS:
            if batch:
                yield batch
            batch = Batch(tokenizer.before_question(_earlier(random, own_turns or other_turns, other_turns)), [])
            size = len(batch.beginning)
        batch.rows.append(row)
        size += length
        if example.is_whole and length < TOKENS // 5:
            own_turns.append(example)


def _earlier(random, *sources):
    system = DEFAULT_SYSTEM if random.random() < .7 else random.choice(SYSTEMS)
    turns = [('system', system)] if system else []
    for _ in range(random.choices([0, 1, 2, 4], [74, 17, 7, 2])[0]):
        example = random.choice(random.choice(sources))
        turns += [('user', example.question), ('assistant', example.answer)]
    return turns
