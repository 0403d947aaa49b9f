"""SmolLM's tokenizer: GPT-2's byte-level BPE, with every digit a token of its own. And ChatML, as SmolLM2's template writes it."""
import functools

import regex

from problem import Problem

DEFAULT_SYSTEM = 'You are a helpful AI assistant named SmolLM, trained by Hugging Face'
DIGIT = regex.compile(r'(\p{N})')
WORD = regex.compile(r"'s|'t|'re|'ve|'m|'ll|'d| ?\p{L}+| ?\p{N}+| ?[^\s\p{L}\p{N}]+|\s+(?!\S)|\s+")


def _letters():
    """The vocabulary spells each byte as a visible letter: itself, or one from U+0100 on."""
    spare = iter(range(256, 512))
    return [chr(byte if 33 <= byte <= 126 or (byte >= 161 and byte != 173) else next(spare)) for byte in range(256)]


class Tokenizer:
    def __init__(self, metadata):
        if metadata.get('tokenizer.ggml.pre') != 'smollm':
            raise Problem("The base must have SmolLM's tokenizer.")
        self._tokens = metadata['tokenizer.ggml.tokens']
        self._ids = {token: number for number, token in enumerate(self._tokens)}
        self._ranks = {tuple(merge.split(' ')): rank for rank, merge in enumerate(metadata['tokenizer.ggml.merges'])}
        self._letters = _letters()
        self._word = functools.lru_cache(1 << 16)(self._merge)
        self._start, self.end = self._ids['<|im_start|>'], self._ids['<|im_end|>']

    def encode(self, text):
        """Text stays text: it never gives a special token."""
        return [token for piece in DIGIT.split(text) for word in WORD.findall(piece) for token in self._word(word)]

    def before_question(self, turns):
        """Earlier turns as (role, text), and the opening of the user's turn."""
        earlier = [token for role, text in turns for token in [self._start, *self.encode(f'{role}\n{text}'), self.end, *self.encode('\n')]]
        return [*earlier, self._start, *self.encode('user\n')]

    def question(self, text):
        """The rest of the user's turn, and the opening of the assistant's."""
        return [*self.encode(text), self.end, *self.encode('\n'), self._start, *self.encode('assistant\n')]

    def _merge(self, word):
        parts = [self._letters[byte] for byte in word.encode()]
        while pairs := [(self._ranks[pair], place) for place, pair in enumerate(zip(parts, parts[1:])) if pair in self._ranks]:
            place = min(pairs)[1]
            parts[place:place + 2] = [parts[place] + parts[place + 1]]
        # The vocabulary lacks a few control characters.
        return [self._ids[part] for part in parts if part in self._ids]
