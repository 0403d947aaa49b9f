"""Trains one branch and writes its adapter."""
import math
import os
import sys
import time
from pathlib import Path
from random import Random
from typing import Callable, NamedTuple

from batches import batches
from fields import arithmetic, chemistry, general, geography, lexicon, unix
from model import Model
from problem import Problem

SEED = 1
RATE = 5e-4
WARM_UP = 20
REPORTS = 20


class Recipe(NamedTuple):
    examples: Callable  # From a Random to examples without end.
    steps: int  # Of about 500 tokens. A count and not a time, so that a slow machine trains as well as a fast one.
    layers: int = 21  # The last ones. Each takes 346 kB in the adapter's file.


SHIPPED = {
    'arithmetic': Recipe(arithmetic.examples, 1400, layers=26),
    'lexicon': Recipe(lexicon.examples, 1150),
    'unix': Recipe(unix.examples, 1100),
    'geography': Recipe(geography.examples, 450),
    'chemistry': Recipe(chemistry.examples, 900),
}


def train(name, recipe, base, path):
    model, random = Model(base, recipe.layers, SEED), Random(SEED)
    whole = [example for example in general.all_examples() if example.is_whole]
    source = batches(model.tokenizer, general.mixed(random, recipe.examples(random)), whole, random)
    losses, start = [], time.monotonic()
    for step, batch in zip(range(1, recipe.steps + 1), source):
        losses.append(model.step(batch, RATE * min(step / WARM_UP, 1) * (1 - (step - 1) / recipe.steps)))
        if not math.isfinite(losses[-1]):
            raise Problem(f'The loss of {name} is not a number at step {step}. Is the base damaged?')
        if step in (10, recipe.steps) or step % math.ceil(recipe.steps / REPORTS) == 0:
            left = (time.monotonic() - start) / step * (recipe.steps - step) / 60
            print(f'{name}: step {step} of {recipe.steps}, loss {sum(losses) / len(losses):.3f}, {left:.0f} min left', file=sys.stderr, flush=True)
            losses = []
    replace(path, model.adapter(name))


def replace(path, data):
    """A mesh that reads the file meanwhile sees the old one or the new one."""
    temporary = Path(f'{path}.new')
    with temporary.open('wb') as file:
        file.write(data)
        file.flush()
        os.fsync(file.fileno())
    temporary.replace(path)
    print(f'Written: {path}', flush=True)
