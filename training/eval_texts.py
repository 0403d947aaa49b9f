"""Writes models/eval, the default texts of `mesh eval`, from Debian 12 packages: python3 -B training/eval_texts.py"""
import ast
import gzip
import json
import re
import textwrap
from pathlib import Path
from random import Random

from debian import run, unpacked

FOLDER = Path(__file__).resolve().parent.parent / 'models' / 'eval'
# A multiple of five, so that every fold has as many texts of each domain.
TEXTS = 30
TEXT_LENGTH = 800


def chat(question, answer):
    return f'<|im_start|>user\n{question}<|im_end|>\n<|im_start|>assistant\n{answer}<|im_end|>\n'


def texts(pieces, random, length=TEXT_LENGTH):
    """Each piece is (plain, chat) and is used once. Plain texts and chats alternate."""
    random.shuffle(pieces)
    for number in range(TEXTS):
        text = ''
        while len(text) < length - 100:
            text += pieces.pop()[number % 2]
        yield text


def arithmetic(random):
    sums = [(f'{a} + {b}', a + b) for a in range(100) for b in range(100)]
    differences = [(f'{a} - {b}', a - b) for a in range(100) for b in range(a + 1)]
    products = [(f'{a} * {b}', a * b) for a in range(13) for b in range(13)]
    return [(f'{task} = {result}\n', chat(random.choice(['What is {}?', 'Compute {}.']).format(task), f'{task} = {result}'))
            for task, result in random.sample(sums, 800) + random.sample(differences, 800) + products]


def scripture():
    output = run([unpacked('bible-kjv') / 'usr/bin/bible', '-p', unpacked('bible-kjv-text') / 'usr/lib', '-l9999', '-f', 'Gen1:1-Rev22:21'])
    verses = [line.split()[1:] for line in output.splitlines()]
    return [(' '.join(words) + '\n', chat('Continue the verse: ' + ' '.join(words[:len(words) // 2]), ' '.join(words[len(words) // 2:]))) for words in verses if len(words) > 5]


def lexicon():
    for suffix, kind in [('noun', 'noun'), ('verb', 'verb'), ('adj', 'adjective')]:
        for line in (unpacked('wordnet-base') / f'usr/share/wordnet/data.{suffix}').read_text().splitlines():
            if not line.startswith(' '):
                word = re.sub(r'\(.*', '', line.split()[4]).replace('_', ' ')
                entry = f'{word} ({kind}): ' + line.split('| ', 1)[1].split('; "')[0].strip()
                yield entry + '\n', chat(f'Define {word}.', entry + '.')


def code():
    """Modules that name no other copyright holder than the Python Software Foundation."""
    for path in sorted((unpacked('libpython3.11-stdlib') / 'usr/lib/python3.11').glob('[a-z]*.py')):
        source = path.read_text()
        if re.search('copyright|licen[cs]e', source, re.IGNORECASE):
            continue
        lines = source.splitlines(keepends=True)
        for node in ast.walk(ast.parse(source)):
            if isinstance(node, ast.FunctionDef) and (summary := ast.get_docstring(node)):
                body = textwrap.dedent(''.join(lines[node.lineno - 1:node.end_lineno])).rstrip()
                if len(body) < 500:
                    yield body + '\n\n', chat(f'Write a Python function {node.name} that does this: {summary.splitlines()[0]}', body)


def bsd_pages():
    """Most Linux manual pages are under a copyleft licence; these are not, and quote no GNU manual."""
    for path in sorted((unpacked('manpages-dev') / 'usr/share/man').glob('man[23]/*.gz')):
        if not path.is_symlink():
            source = gzip.decompress(path.read_bytes()).decode()
            if set(re.findall(r'SPDX-License-Identifier: *(\S+)|LICENSE_START|GNU C library doc', source)) in ({'BSD-3-Clause'}, {'BSD-4-Clause-UC'}):
                yield path, source


def unix(pages):
    for path, _ in pages:
        page = re.sub('[ \t]+', ' ', run(['env', 'LC_ALL=C', 'MANWIDTH=80', 'man', '--no-hyphenation', '--no-justification', '--local-file', path]))
        description = page.split('\nDESCRIPTION\n', 1)[1]
        title = ' '.join(page.split('\nNAME\n', 1)[1].split('\n\n')[0].split())
        answer = textwrap.shorten(description, TEXT_LENGTH - 100, placeholder='')
        yield page[:page.rindex('\n', 0, TEXT_LENGTH + 100) + 1], chat(f"What does {path.name.split('.')[0]} do?", f'{title}\n{answer}')


def notices(pages):
    wordnet = (unpacked('wordnet-base') / 'usr/share/wordnet/data.noun').read_text()
    python = (unpacked('libpython3.11-stdlib') / 'usr/lib/python3.11/LICENSE.txt').read_text()
    yield 'lexicon.jsonl: excerpts of WordNet 3.0, reformatted\n\n' + '\n'.join(line.strip() for line in re.findall(r'^  \d+ (.*)', wordnet, re.MULTILINE))
    yield 'code.jsonl: functions of the Python 3.11 standard library, dedented, some placed in a chat\n\n' + python[
        python.index('PYTHON SOFTWARE FOUNDATION LICENSE VERSION 2'):python.index('BEOPEN.COM LICENSE AGREEMENT')].strip()
    yield 'unix.jsonl: excerpts of these pages of the Linux man-pages project, reformatted\n'
    for path, source in pages:
        header = [line[3:].strip() for line in source[:source.index('\n.TH')].splitlines() if line.startswith('.\\"')]
        yield f'{path.stem}\n' + '\n'.join(f'  {line}' for line in header if re.search(r'copyright|\(c\)|rights reserved|Regents|SPDX', line, re.IGNORECASE))
    yield ('The University of California rescinded the advertising clause of BSD-4-Clause-UC in 1999. These terms apply to all pages above, each with its own holders:\n\n'
           + Path('/usr/share/common-licenses/BSD').read_text())


def main():
    random = Random(1)
    pages = random.sample(list(bsd_pages()), TEXTS)
    domains = {
        'arithmetic': texts(arithmetic(random), random, 500),
        'code': texts(list(code()), random),
        'lexicon': texts(list(lexicon()), random),
        'scripture': texts(scripture(), random),
        'unix': (forms[number % 2] for number, forms in enumerate(unix(pages))),
    }
    for domain, made in domains.items():
        (FOLDER / f'{domain}.jsonl').write_text(''.join(json.dumps({'domain': domain, 'text': text}) + '\n' for text in made))
    (FOLDER / 'NOTICE').write_text('\n\n'.join(notices(sorted(pages))))


if __name__ == '__main__':
    main()
