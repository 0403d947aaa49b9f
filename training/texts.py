"""Reads the files that people write, as the mesh's TextFile and JsonLines do."""
import codecs
import json
import re
from pathlib import Path

from problem import Problem

MAX_BYTES = 64 << 20
MARKS = [(codecs.BOM_UTF32_LE, 'utf-32'), (codecs.BOM_UTF32_BE, 'utf-32'), (codecs.BOM_UTF16_LE, 'utf-16'), (codecs.BOM_UTF16_BE, 'utf-16')]
# What may stand between entries. Files that were joined have a byte-order mark there.
GAP = re.compile(r'(?:[\s,\ufeff]+|(?:#|//).*)*')
TEXT_OR_LAST_COMMA = re.compile(r'("[^"\\\n]*(?:\\.[^"\\\n]*)*"?)|,(?=\s*[]}])')


def read(path):
    """UTF-8, or what its byte-order mark names. Lines end with a newline alone."""
    try:
        with Path(path).open('rb') as file:
            data = file.read(MAX_BYTES + 1)
    except OSError as fault:
        raise Problem(f"'{path}' cannot be read: {fault.strerror}.") from fault
    if len(data) > MAX_BYTES:
        raise Problem(f"'{path}' is larger than {MAX_BYTES >> 20} MiB.")
    encoding = next((named for mark, named in MARKS if data.startswith(mark)), 'utf-8')
    if encoding == 'utf-8' and 0 in data:
        raise Problem(f"'{path}' is not in UTF-8: it has zero bytes. Save it as UTF-8.")
    try:
        return data.decode(encoding).removeprefix('\ufeff').replace('\r\n', '\n').replace('\r', '\n')
    except UnicodeDecodeError as fault:
        if encoding != 'utf-8':
            raise Problem(f"'{path}' is damaged: it begins as {encoding[:6].upper()} but is not valid.") from fault
        line = 1 + data.count(b'\n', 0, fault.start)
        raise Problem(f"'{path}' is not in UTF-8: line {line} has the byte {data[fault.start]:02X}. Save it as UTF-8.") from fault


def entries(path, kind, example):
    """Those of a .jsonl file. It may have blank lines, comment lines, trailing commas and objects over several lines, or be one JSON array."""
    text = TEXT_OR_LAST_COMMA.sub(lambda found: found[1] or ' ', read(path))
    decoder = json.JSONDecoder(object_pairs_hook=_Object, parse_int=_Number, parse_float=_Number)
    at = GAP.match(text).end()
    is_in_array = text.startswith('[', at)
    at, line, counted = at + is_in_array, 1, 0
    while (at := GAP.match(text, at).end()) < len(text):
        if is_in_array and text[at] == ']':
            is_in_array, at = False, at + 1
            continue
        line, counted = line + text.count('\n', counted, at), at
        place = f"'{path}', line {line} is not a valid {kind}"
        try:
            value, at = decoder.raw_decode(text, at)
        except json.JSONDecodeError as fault:
            raise Problem(f'{place}: {_break(text, line, fault)}') from fault
        except RecursionError as fault:
            raise Problem(f'{place}: it is nested too deeply.') from fault
        yield Entry(value, place, example)
    if is_in_array:
        raise Problem(f"'{path}' begins with [ and has no closing ]. Is it cut off?")


class Entry:
    """Keys may be in any case."""

    def __init__(self, value, place, example):
        self._fields, self._place, self._example = value, place, example
        if not isinstance(value, _Object):
            raise self.refusal(f'it is {_shown(value)}; it must be an object. Write {example}.')

    def text(self, key, may_be_number=False):
        """As it is written."""
        found = self._find(key)
        if not found:
            keys = ', '.join(json.dumps(name[:40]) for name, _ in self._fields[:8])
            raise self.refusal(f'"{key}" is missing{keys and "; it has " + keys}. Write {self._example}.')
        value = found[0]
        if not isinstance(value, str) or (isinstance(value, _Number) and not may_be_number):
            raise self.refusal(f'"{key}" is {_shown(value)}; it must be a string in double quotes.')
        if re.search('[\ud800-\udfff]', value):
            raise self.refusal(f'"{key}" has half of a surrogate pair (\\ud800 to \\udfff).')
        if not value.strip():
            raise self.refusal(f'"{key}" is empty.')
        return str(value)

    def flag(self, key):
        """True unless it says false."""
        return self._find(key)[:1] != [False]

    def refusal(self, cause):
        return Problem(f'{self._place}: {cause}')

    def _find(self, key):
        found = [value for name, value in self._fields if name == key] or [value for name, value in self._fields if name.strip().lower() == key]
        if any(value != found[0] for value in found[1:]):
            raise self.refusal(f'"{key}" appears twice, with different values.')
        return found


class _Object(tuple):
    """Its pairs of key and value, so that a key that appears twice shows."""


class _Number(str):
    """As it is written."""


def _shown(value):
    return {list: 'a list', _Object: 'an object', str: 'a string'}.get(type(value)) or (f'the number {value[:40]}' if isinstance(value, _Number) else json.dumps(value))


def _break(text, line, fault):
    """Where the JSON of an entry breaks, and why."""
    before, after = text[fault.pos - fault.colno + 1:fault.pos], text[fault.pos:]
    later = f' in line {fault.lineno}' if fault.lineno > line else ''
    if fault.msg.startswith('Unterminated') or (after.startswith('\n') and 'control' in fault.msg):
        return f'a string{later} has no closing quote. Write a line break in a string as \\n.'
    if not after.strip(' \t\n,') or (later and not before.strip() and after[0] == '{'):
        return 'it ends before its closing brace.'
    if 'escape' in fault.msg:
        after, cause = after.removeprefix('\\') or after, 'write a backslash as \\\\.'
    elif after[0] in '\'“”„‘’':
        cause = 'keys and strings need straight double quotes.'
    elif after[0] == '\t':
        cause = 'write a tab in a string as \\t.'
    elif "','" in fault.msg:
        cause = 'a comma or a closing bracket is missing, or a quote in a string is not written as \\".'
    else:
        cause = fault.msg.lower().removesuffix(' at') + '.'
    return f'invalid JSON{later} at `{after[:20].splitlines()[0]}`: {cause}'
