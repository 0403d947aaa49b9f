"""Talk that belongs to no field. A language model wrote the questions; the replies are the base's own, so a branch that learns them stays as the base was."""
import json

from batches import Example
from fields import wording

SHARE = .08


def all_examples():
    return [Example(**json.loads(line)) for line in (wording.FOLDER / 'general.jsonl').read_text('utf-8').splitlines()]


def mixed(random, examples):
    talk = wording.rounds(random, all_examples())
    while True:
        yield next(talk if random.random() < SHARE else examples)
