// Markdown's tokens, by marked: with formulas, without HTML, and blocks apart from their text, which is read only where it changed.

import { Lexer, Marked, Tokenizer } from "../lib/marked.esm.js";
import { blockFormula, formulasIn, inlineFormula, opening } from "./delimiters.js";

const maxDepth = 24;
const hiddenBar = "\uffff";
const openings = new RegExp(opening, "gm");

/** Asterisks that multiply, as in 2*3*4, a*b*c, (a+b)*c or 2**8. Between two words they stay emphasis, and so does *n*th. */
const operators = new RegExp([
  /(?<=[\d)\]]|(?<!\p{L}|(?:^|[\s*(])\*)[A-Za-z])\*(?=[A-Za-z\d(]|-\d)/u, /(?<=[A-Za-z])\*(?=\d)/, /(?<=[\d)]|\b[A-Za-z])\*\*(?=\d)/,
].map(({ source }) => source).join("|"), "gu");

const tokenOf = formula => formula && { type: "formula", ...formula };
const leavesDollarsOpen = text => text.split("$$").length % 2 === 0;

/** Where a formula interrupts the first paragraph. Its lines may look like a list or a heading. */
function formulaStart(text) {
  for (const { index } of text.split("\n\n", 1)[0].matchAll(openings))
    if (index > 0 && blockFormula(text.slice(index)) && !leavesDollarsOpen(text.slice(0, index))) return index;
}

/** Changes the places of target where text has formulas. The change keeps their length. */
function mask(text, target, change) {
  for (const { at, raw } of formulasIn(text)) target = target.slice(0, at) + change(raw) + target.slice(at + raw.length);
  return target;
}

const { defaults } = new Marked({
  gfm: true,
  breaks: true,
  extensions: [{
    name: "formula",
    level: "block",
    start: formulaStart,
    tokenizer(text, tokens) {
      if (tokens === this.lexer.tokens) this.lexer.left[tokens.length] = text.length;   // marked tries this first, and tells no offsets
      const formula = blockFormula(text);
      if (formula && !(tokens.at(-1)?.type === "text" && leavesDollarsOpen(tokens.at(-1).raw))) return tokenOf(formula);
    },
  }, {
    name: "formula",
    level: "inline",
    start: text => text.indexOf("$"),
    tokenizer: (text, tokens) => tokenOf(inlineFormula(text, tokens.at(-1)?.type === "text" ? tokens.at(-1).raw : "")),
  }],
});

class Rules extends Tokenizer {
  html() {}

  tag() {}

  /** The mask hides operators only from the search for a closing mark. */
  emStrong(text, masked, before) {
    if (text[0] !== "*" || masked.at(-text.length) === "*") return super.emStrong(text, masked, before);
  }

  /** On one line only, so that later text cannot turn finished blocks into one. A footnote stays visible. */
  def(text) {
    if (/^ *\[[^^]/.test(text)) return super.def(text.split("\n", 1)[0]);
  }

  lheading(text) {
    const heading = super.lheading(text);
    if (heading && !(formulaStart(text) < heading.raw.length) && !leavesDollarsOpen(heading.raw)) return heading;
  }

  /** In a row with too many bars, those in formulas such as $|x|$ do not end a cell. */
  table(text) {
    const rows = this.rules.block.table.exec(text)?.[0].split("\n");
    if (!rows) return;
    const cells = row => row.trim().slice(1, -1).split("|").length;
    const hide = row => /[$\\]/.test(row) && cells(row) > cells(rows[1]) ? mask(row, row, raw => raw.replaceAll("|", hiddenBar)) : row;
    return super.table(rows.map(hide).join("\n"));
  }
}

class BoundedLexer extends Lexer {
  depth = 0;
  left = [];   // for each block, the length of the text from its start on

  constructor() {
    const emStrongMask = masked => mask(this.source, masked, raw => `[${"a".repeat(raw.length - 2)}]`)
      .replace(operators, found => "+".repeat(found.length));
    super({ ...defaults, hooks: { emStrongMask }, tokenizer: new Rules() });
  }

  blockTokens(...given) {
    return this.nested(() => super.blockTokens(...given));
  }

  inlineTokens(text, tokens) {
    this.source = text;
    return this.nested(() => super.inlineTokens(text, tokens));
  }

  nested(read) {
    if (++this.depth > maxDepth) throw new RangeError("The text nests too deep.");
    const tokens = read();
    this.depth--;
    return tokens;
  }
}

/** The blocks of a text, each with its offset as "at", and the links that it defines. Null if it nests too deep. */
export const lexBlocks = text => unlessTooDeep(lexer => {
  const tokens = lexer.blockTokens(text, lexer.tokens);
  tokens.forEach((token, i) => { token.at = text.length - lexer.left[i]; });
  return tokens;
});

export const lexInline = (text, links) => unlessTooDeep(lexer => {
  Object.assign(lexer.tokens.links, links);
  return lexer.inlineTokens(text.replaceAll(hiddenBar, "|"));
}) ?? [{ type: "text", raw: text }];

function unlessTooDeep(lex) {
  try {
    return lex(new BoundedLexer());
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
}
