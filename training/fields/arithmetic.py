"""Whole numbers, worked out digit by digit as on paper. Each step is small enough for a small model to be sure of it. A program makes all answers."""
from itertools import zip_longest

from batches import Example
from fields import wording

THINGS = 'apples books coins stamps marbles pencils cards tickets eggs chairs cookies photos bottles shirts plants bricks'.split()
NAMES = 'Anna Ben Chen Dara Eli Fatima Gus Hana Ivan Jo Kofi Lena Maria Noah Priya Sam Tom'.split()
BARE = {'add': '+', 'subtract': '-', 'multiply': '**x×', 'divide': '/÷'}
FRAMES = ['What is {}?', '{}', '{} =', '{}?', "what's {}", 'Calculate {}.', 'Compute {}', 'How much is {}?']


def examples(random):
    templates = wording.sections('arithmetic.txt')
    while True:
        kind = random.choices(list(BARE), [22, 29, 42, 7])[0]
        a, b = _numbers(random, kind)
        is_bare = random.random() < .2 or (kind == 'subtract' and a < b)
        space = random.choice(['', ' ', ' '])
        template = random.choice(FRAMES).format(space.join(['{a}', random.choice(BARE[kind]), '{b}'])) if is_bare else random.choice(templates[kind])
        written = '{:,}' if random.random() < .25 else '{}'
        question = template.format(a=written.format(a), b=written.format(b), things=random.choice(THINGS), name=random.choice(NAMES))
        yield Example(wording.typed(random, question), answer(kind, a, b))


def answer(kind, a, b):
    """'859 + 98: 9+8=17, 5+9+1=15, 8+0+1=9. Answer: 957'"""
    work, result = {'add': _sum, 'subtract': _difference, 'multiply': _product, 'divide': _quotient}[kind](a, b)
    return f'{work}. Answer: {result}'


def _numbers(random, kind):
    def number(*weights):
        digits = random.choices(range(1, len(weights) + 1), weights)[0]
        value = random.randrange(10 ** (digits - 1), 10 ** digits)
        # People ask about round numbers far more often than chance gives them.
        return value - value % 10 ** random.randrange(1, digits) if digits > 1 and random.random() < .1 else value

    if kind == 'multiply':
        a, b = number(4, 42, 50, 4), max(2, number(42, 58))
        return (b, a) if random.random() < .25 else (a, b)
    if kind == 'divide':
        b = random.randint(2, 12)
        return number(25, 55, 20) * b + (random.randrange(b) if random.random() < .15 else 0), b
    a, b = number(5, 28, 47, 20), number(7, 33, 46, 14)
    return (max(a, b), min(a, b)) if kind == 'subtract' and random.random() < .92 else (a, b)


def _digits(number):
    return [int(digit) for digit in reversed(str(number))]


def _sum(a, b):
    steps, carry = [], 0
    for x, y in zip_longest(_digits(a), _digits(b), fillvalue=0):
        steps.append(f"{x}+{y}{'+1' * carry}={x + y + carry}")
        carry = (x + y + carry) // 10
    return f"{a} + {b}: {', '.join(steps)}", a + b


def _difference(a, b):
    if a < b:
        return f'{a} - {b} is below zero. {_difference(b, a)[0]}', a - b
    steps, borrowed = [], 0
    for x, y in zip_longest(_digits(a), _digits(b), fillvalue=0):
        value = x - y - borrowed
        steps.append(f"{x}-{y}{'-1' * borrowed}{'+10' * (value < 0)}={value % 10}")
        borrowed = int(value < 0)
    return f"{a} - {b}: {', '.join(steps)}", a - b


def _product(a, b):
    if len(str(a)) < len(str(b)):
        return f'{a} × {b} = {_product(b, a)[0]}', a * b
    if b > 10 and b % 10:
        (ones, low), (tens, high) = _product(a, b % 10), _product(a, b - b % 10)
        return f'{a} × {b} in parts. {ones}, so {low}. {tens}, so {high}. {_sum(low, high)[0]}', a * b
    factor, steps, carry = int(str(b)[0]), [], 0
    for x in _digits(a):
        steps.append(f'{x}×{factor}+{carry}={x * factor}+{carry}={x * factor + carry}' if carry else f'{x}×{factor}={x * factor}')
        carry = (x * factor + carry) // 10
    return f"{a} × {b}: {', '.join(steps)}", a * b


def _quotient(a, b):
    steps, rest = [], 0
    for x in reversed(_digits(a)):
        part = rest * 10 + x
        rest = part % b
        steps.append(f'{part}/{b}={part // b} r{rest}')
    return f"{a} / {b}: {', '.join(steps)}", f'{a // b} remainder {rest}' if rest else a // b
