"""Elements, from the Blue Obelisk Data Repository. The formulas of compounds are model-labelled."""
from xml.etree import ElementTree

import debian
from fields import facts, wording
from fields.facts import Fact

SPELLINGS = {'aluminium': ['aluminum'], 'caesium': ['cesium'], 'sulfur': ['sulphur']}
# The package is older than these names.
NAMED_SINCE = {113: ('Nh', 'nihonium'), 115: ('Mc', 'moscovium'), 117: ('Ts', 'tennessine'), 118: ('Og', 'oganesson')}


def examples(random):
    return facts.examples(random, 'chemistry.txt', [*_elements(), *_compounds()])


def _elements():
    for atom in ElementTree.parse(debian.unpacked('bodr') / 'usr/share/bodr/elements.xml').iterfind('{*}atom'):
        values = {entry.get('dictRef'): entry.get('value') or entry.text for entry in atom}
        number, symbol, name = int(values['bo:atomicNumber']), values['bo:symbol'], values['bo:name'].lower()
        if number == 0:
            continue
        symbol, name = NAMED_SINCE.get(number, (symbol, name))
        yield Fact('element-of-symbol', {'symbol': symbol}, f'{symbol} stands for {name}.')
        yield Fact('element-of-number', {'number': number}, f'Element {number} is {name}.')
        for element in [name, *SPELLINGS.get(name, [])]:
            yield Fact('symbol', {'element': element}, f'The symbol of {element} is {symbol}.')
            yield Fact('number', {'element': element}, f'The atomic number of {element} is {number}.')
            # Elements after uranium have no standard weight.
            if number <= 92:
                yield Fact('mass', {'element': element}, f"The atomic mass of {element} is {float(values['bo:mass']):.4g}.")


def _compounds():
    named = set()
    for compound, formula in wording.table('compounds.tsv'):
        yield Fact('formula', {'compound': compound}, f'The formula of {compound} is {formula}.')
        if formula not in named:
            named.add(formula)
            yield Fact('compound-of-formula', {'formula': formula}, f'{formula} is {compound}.')
