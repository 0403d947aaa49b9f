"""Writes the data of Nfc.cs: python3 nfc.py > nfc.txt"""
import sys
import textwrap
import unicodedata

entries = []
for code in range(sys.maxunicode + 1):
    letter = chr(code)
    if combining := unicodedata.combining(letter):
        entries.append(f'{code:X}:{combining:X}')
    if (parts := unicodedata.decomposition(letter)) and not parts.startswith('<') and not 0xAC00 <= code <= 0xD7A3:
        sign = '=' if unicodedata.is_normalized('NFC', letter) else '>'
        entries.append(f'{code:X}{sign}' + '+'.join(part.lstrip('0') for part in parts.split()))
print(f'# Written by nfc.py from the Unicode Character Database {unicodedata.unidata_version}. Copyright Unicode, Inc., https://www.unicode.org/license.txt')
print('# In hex. A:N is the combining class of A. A=B+C: A decomposes, and is composed again. A>B or A>B+C: A only decomposes.')
print(textwrap.fill(' '.join(entries), 170))
