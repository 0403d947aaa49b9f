"""WordNet 3.0 (Princeton University), from Debian's packages. The files' layout is in wndb(5) and senseidx(5)."""
import functools
from typing import NamedTuple

import debian

KINDS = {'1': ('noun', 'noun'), '2': ('verb', 'verb'), '3': ('adjective', 'adj'), '5': ('adjective', 'adj')}


class Sense(NamedTuple):
    word: str
    kind: str
    definition: str


@functools.cache
def verbs():
    return {line.split(' ')[0] for line in _lines('wordnet-base', 'index.verb')}


def first_senses():
    """The main sense of each noun, verb and adjective, the most frequent first."""
    definitions = {(file, line[:8]): line.split(' | ', 1)[1].split(';')[0].strip() for file in ('noun', 'verb', 'adj') for line in _lines('wordnet-base', f'data.{file}')}
    counted = []
    for key, offset, number, count in map(str.split, _lines('wordnet-sense-index', 'index.sense')):
        word, kind = key.split('%')
        if number == '1' and kind[0] in KINDS:
            kind, file = KINDS[kind[0]]
            counted.append((-int(count), Sense(word, kind, definitions[file, offset])))
    return [sense for _, sense in sorted(counted)]


def _lines(package, name):
    """Without the licence, whose lines begin with a space."""
    return [line for line in (debian.unpacked(package) / 'usr/share/wordnet' / name).read_text('latin-1').splitlines() if line[0] != ' ']
