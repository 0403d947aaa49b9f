"""Trains LoRA adapters for SmolLM2. Without --texts it retrains the bundled ones. See docs/guides/adapters.md."""
import argparse
import functools
import itertools
import json
import multiprocessing
import os
import re
import signal
import sys
from pathlib import Path
from random import Random

import branch
from fields import general, own
from problem import Problem

GATE_QUESTIONS = 400
WRONG_INPUT, INTERRUPTED = 2, 130


def arguments():
    parser = argparse.ArgumentParser(prog='training/train', description=__doc__)
    parser.add_argument('names', nargs='*', metavar='NAME', help=f"some of {', '.join(branch.SHIPPED)}; with --texts, the name of your adapter")
    parser.add_argument('--base', type=Path, help="the base model's GGUF file, which 'mesh models pull preset:smollm2' prints")
    parser.add_argument('--texts', type=Path, help='your training examples, one per line: {"question": "...", "answer": "..."}')
    parser.add_argument('--steps', type=int, help='steps of about 500 tokens; default with --texts: about 20 epochs')
    parser.add_argument('--out', type=Path, default=Path(), help='folder for NAME.gguf; default: the current folder')
    parser.add_argument('--questions', type=Path, metavar='FILE', help="write questions of all fields and of your adapter for 'mesh train gate'; without --base nothing is trained")
    options = parser.parse_args()
    if not options.base and not options.questions:
        parser.error('--base is required.')
    if options.steps is not None and options.steps < 1:
        parser.error('--steps must be 1 or more.')
    if options.texts and (len(options.names) != 1 or not re.fullmatch('[a-z][a-z0-9-]{0,39}', options.names[0]) or options.names[0] in [*branch.SHIPPED, 'base', 'general']):
        parser.error('--texts needs one new name for the adapter, of lowercase letters, digits and hyphens: training/train shop --texts shop.jsonl --base FILE')
    if not options.texts and (unknown := [name for name in options.names if name not in branch.SHIPPED]):
        parser.error(f"Unknown field '{unknown[0]}'. Choose from {', '.join(branch.SHIPPED)}. Your own adapter needs --texts.")
    return options


def recipes(options):
    if not options.texts:
        return {name: recipe for name, recipe in branch.SHIPPED.items() if name in options.names or not options.names}
    found = own.read(options.texts)
    # A token has about four letters, and the chat's frame adds seven.
    tokens = sum(len(question + answer) / 4 + 7 for question, answer, _ in found)
    return {options.names[0]: branch.Recipe(functools.partial(own.examples, found=found), min(max(round(20 * tokens / 400), 100), 5000))}


def write_questions(path, fields):
    """With another seed than the branches: the gate need not see what they saw."""
    lines = [('general', question) for question in general.questions(Random(branch.SEED + 1))]
    for name, recipe in fields.items():
        lines += [(name, example.question) for example in itertools.islice(recipe.examples(Random(branch.SEED + 1)), GATE_QUESTIONS)]
    branch.replace(path, ''.join(json.dumps({'domain': name, 'question': question}, ensure_ascii=False) + '\n' for name, question in dict.fromkeys(lines)).encode())


def train(chosen, options):
    folder = options.out
    folder.mkdir(parents=True, exist_ok=True)
    if not os.access(folder, os.W_OK):
        raise Problem(f"No permission to write to '{folder}'.")
    jobs = [(name, recipe._replace(steps=options.steps or recipe.steps), options.base, folder / f'{name}.gguf') for name, recipe in chosen.items()]
    # A process for each branch and a core for each process. Ctrl+C is for this one, which ends the others.
    with multiprocessing.Pool(min(len(jobs), len(os.sched_getaffinity(0))), signal.signal, (signal.SIGINT, signal.SIG_IGN), maxtasksperchild=1) as pool:
        for _ in pool.imap_unordered(_train, jobs):
            pass


def _train(job):
    branch.train(*job)


def main():
    options = arguments()
    try:
        chosen = recipes(options)
        if options.questions:
            write_questions(options.questions, branch.SHIPPED | chosen)
        if options.base:
            train(chosen, options)
    except (Problem, OSError) as fault:
        print(fault, file=sys.stderr)
        return WRONG_INPUT
    except KeyboardInterrupt:
        return INTERRUPTED
    return 0


if __name__ == '__main__':
    sys.exit(main())
