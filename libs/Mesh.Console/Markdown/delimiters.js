// Where a formula begins and ends. Dollar signs also stand in prices and shell commands, and brackets may just be escaped.

const forms = [
  { pattern: /^\\\(((?:\\[^(]|[^\\`]){1,3000}?)\\\)/, isDisplay: false, accepts: () => true },
  { pattern: /^\\\[((?:\\[^[]|[^\\`]){1,3000}?)\\\]/, isDisplay: true, accepts: tex => /^\s|[\\^_=+<>]/.test(tex) },
  { pattern: /^\$\$((?:\\[^]|[^\\$`]){1,3000})\$\$(?!\$)/, isDisplay: true, accepts: (tex, before) => before.at(-1) !== "$" && isTex(tex) },
  { pattern: /^\$((?:\\.|[^\\$`\n]){1,1000})\$(?=th\b|[^\w{$]|$)/, isDisplay: false, accepts: isBetweenDollars },
];

/** It has the signs of a formula, or at least no word. */
const isTex = tex => /[\\^_=]/.test(tex) || /\w/.test(tex) && !/[a-z]{3}(?![a-z]*\()|^\W*\p{L}{2,}\s\W*$/u.test(tex);

function isBetweenDollars(tex, before, after) {
  if (/^\s\d/.test(tex) && /^ \d/.test(after)) return false;   // $ 5 or $ 6
  if (/[A-Za-z\d$]$/.test(before)) return false;   // US$ 5, 5$
  if (/^\d[^\\^_=+<>]*$/.test(tex) && /[\s(]\p{L}{2}/u.test(tex)) return false;   // $5 (in US$)
  if (/^[,;:)\]"'/?]|(?<![\\^_]|\\right)[/:;=(["–-]$/.test(tex.trim()) && tex.length > 1) return false;   // $(pwd)/$(date), "$a" "$@"
  if (/^\s/.test(tex) !== /\s$/.test(tex)) return false;   // $5 and $ 10
  if (/^\s/.test(tex)) return !/\d\s$/.test(before) && !/[+,]\s+$/.test(tex) && isTex(tex);   // 5 $ or 6 $
  return !/\s/.test(tex) || isTex(tex) || /\w [+<>-] \w/.test(tex);
}

/** The formula with which a text begins, as { raw, tex, isDisplay }. */
export function inlineFormula(text, before) {
  if (text[0] !== "$" && text[0] !== "\\") return;
  for (const { pattern, isDisplay, accepts } of forms) {
    const [raw, tex] = pattern.exec(text) ?? [];
    if (tex?.trim() && accepts(tex, before.slice(-2), text.slice(raw.length))) return { raw, tex, isDisplay };
  }
}

/** Every formula outside of code, as { at, raw }. */
export function* formulasIn(text) {
  const starts = /(`+)[^`]+\1|\\.|\$/g;
  for (let match; match = starts.exec(text);) {
    const formula = inlineFormula(text.slice(match.index), text.slice(0, match.index));
    if (!formula) continue;
    yield { at: match.index, raw: formula.raw };
    starts.lastIndex = match.index + formula.raw.length;
  }
}

export const opening = /^ {0,3}(\$\$|\\\[|\\begin\{(?:equation|align|alignat|gather)\*?\})/;

/** The formula that has a text's first lines to itself. One that is still being written has no tex. */
export function blockFormula(text) {
  const [head, open] = opening.exec(text) ?? [];
  if (!head) return;
  const close = open.replace("[", "]").replace("begin", "end");
  const end = text.indexOf(close, head.length);
  const raw = end < 0 ? text : text.slice(0, end + close.length);
  // It has no code, and an empty line only next to a delimiter.
  if (/`|\S[ \t]*\n[ \t]*\n\s*\S/.test(raw.slice(head.length, end < 0 ? undefined : end))) return;
  if (end < 0) return /^ *\n/.test(text.slice(head.length)) ? { raw, isDisplay: true } : undefined;
  if (/^[ \t]*(\n|$)/.test(text.slice(raw.length)) && /[^\s$]/.test(raw))
    return { raw, tex: open.length > 2 ? raw : text.slice(head.length, end), isDisplay: true };
}
