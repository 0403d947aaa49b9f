"""The wordings in ../wordings, which a language model wrote, and the small ways in which people's typing differs."""
from pathlib import Path

import texts

FOLDER = Path(__file__).resolve().parent.parent / 'wordings'
OPENINGS = ['Quick question: ', 'Hi! ', 'Hey, ', 'Please help: ', 'One more thing. ', 'OK, and ', 'I forgot. ', 'Just curious: ', 'Thanks. ', 'Sorry to ask, but ', 'Q: ']
CLOSINGS = [' Thanks!', ' Answer briefly.', ' Any idea?', ' Please.', ' I need it today.', " I can't remember.", ' Just the answer.']


def sections(name):
    """A file of '# NAME' lines, each followed by its lines."""
    found = {}
    for line in texts.read(FOLDER / name).splitlines():
        if line.startswith('# '):
            lines = found.setdefault(line[2:].strip(), [])
        elif line.strip():
            lines.append(line)
    return found


def table(name):
    return [line.split('\t') for line in texts.read(FOLDER / name).splitlines() if line.strip()]


def typed(random, question):
    if random.random() < .12:
        question = question[0].lower() + question[1:]
    elif random.random() < .8:
        question = question[0].upper() + question[1:]
    chance = random.random()
    if chance < .12:
        question = question.rstrip('?.') or question
    elif chance < .18 and question[-1] in '?.':
        question += random.choice(CLOSINGS)
    return random.choice(OPENINGS) + question if random.random() < .08 else question


def rounds(random, items):
    """Every item once, then again in another order, without end: no fact is seen less often by bad luck."""
    while True:
        yield from random.sample(items, len(items))
