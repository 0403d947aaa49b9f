"""The word for a meaning. Definitions are WordNet's; two everyday clues for each word are model-labelled."""
import re

from batches import Example
from fields import wording, wordnet

WORDS = 1600
FRAMES = [
    'What is the word for {0}?', 'Which word means "{0}"?', 'word for {0}', 'What word means {0}?', 'One word for: {0}', "What's a {1} meaning {0}?", 'Definition: {0}. Word?',
    'What do you call it: {0}?', 'I need a {1} for "{0}".', 'Crossword: {0}', 'Is there a word for {0}?', 'Which term is defined as {0}?', 'Name the {1}: {0}',
    "It means {0}. What's the word?", 'Tip of my tongue: {0}', 'Give me a single word that means {0}.', '"{0}" describes which {1}?', 'Looking for a word: {0}',
    'The dictionary says "{0}". Which word is that?', "What's another way to say {0}, in one word?",
]
NOUN_FRAMES = ['What do you call {0}?', 'What is {0} called?', "What's the name for {0}?", "What's the term for {0}?"]


def examples(random):
    senses = _senses()
    clues = [(word, senses[word].kind if word in senses else 'word', clue) for word, *texts in wording.table('lexicon.tsv') for clue in texts]
    for word, kind, meaning in wording.rounds(random, [*senses.values(), *senses.values(), *clues]):
        is_noun = meaning.startswith(('a ', 'an ', 'the ', 'someone ', 'something '))
        frame = random.choice(NOUN_FRAMES if is_noun and random.random() < .35 else FRAMES)
        yield Example(wording.typed(random, frame.format(meaning, kind).replace(' a adj', ' an adj')), f'Word: {word}')


def _senses():
    """Frequent words with a short definition that does not give the word away, and that no other word has."""
    senses, definitions = {}, set()
    for sense in wordnet.first_senses():
        word, _, definition = sense
        is_fit = re.fullmatch('[a-z]{3,}', word) and 15 < len(definition) < 80 and '(' not in definition and not re.search(rf'\b{word[:5]}', definition)
        if is_fit and word not in senses and definition not in definitions:
            senses[word] = sense
            definitions.add(definition)
            if len(senses) == WORDS:
                break
    return senses
