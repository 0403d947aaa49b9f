"""A person's own questions and answers."""
import texts
from batches import Example
from fields import wording
from problem import Problem

MOST_LETTERS = 4000
EXAMPLE = '{"question": "When do you open?", "answer": "At nine."}'


def read(path):
    found = [_example(entry) for entry in texts.entries(path, 'example', EXAMPLE)]
    if not found:
        raise Problem(f"'{path}' has no examples.")
    return found


def examples(random, found):
    return (Example(wording.typed(random, question), answer) for question, answer, _ in wording.rounds(random, found))


def _example(entry):
    example = Example(entry.text('question').strip(), entry.text('answer', may_be_number=True).strip())
    if (letters := len(example.question) + len(example.answer)) > MOST_LETTERS:
        raise entry.refusal(f'it has {letters} characters, and {MOST_LETTERS} is the limit. Split it.')
    return example
