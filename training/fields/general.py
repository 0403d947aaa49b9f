"""Talk that belongs to no field. A language model wrote the questions; the replies are the base's own, so a branch that learns them stays as the base was."""
import texts
from batches import Example
from fields import own, wording

SHARE = .08
ABOUT_TEXT = ['Summarize this: {}', 'Is this true? {}', '{} Can you continue?', 'Rewrite more simply:\n{}', 'My friend said: "{}" What do you think?', '{}']


def all_examples():
    entries = texts.entries(wording.FOLDER / 'general.jsonl', 'example', own.EXAMPLE)
    return [Example(entry.text('question'), entry.text('answer'), entry.flag('is_whole')) for entry in entries]


def questions(random):
    """For the gate. They are typed as those of the fields are, or it would take 'Quick question:' for the sign of a field. Some bring a text along."""
    examples = all_examples()
    with_texts = [random.choice(ABOUT_TEXT).format(example.answer) for example in random.sample(examples, 80)]
    return [wording.typed(random, example.question) for example in examples] + with_texts


def mixed(random, examples):
    talk = wording.rounds(random, all_examples())
    while True:
        yield next(talk if random.random() < SHARE else examples)
