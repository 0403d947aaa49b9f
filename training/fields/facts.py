"""Fields that are tables: each fact is asked in many wordings and answered in one."""
from typing import NamedTuple

from batches import Example
from fields import wording


class Fact(NamedTuple):
    kind: str  # A section of the field's file of wordings.
    subject: dict  # What fills the wording's gap.
    answer: str


def examples(random, wordings, facts):
    """The answer repeats the subject. So the fact is recalled after the same words, however it was asked."""
    templates = wording.sections(wordings)
    for kind, subject, answer in wording.rounds(random, facts):
        yield Example(wording.typed(random, random.choice(templates[kind]).format(**subject)), answer[0].upper() + answer[1:])
