// Which token wrote which character. The shown text is the written one less its markup, so a cursor walks along both.

const isSpace = character => character <= " ";

export class Cursor {
  at = 0;

  constructor(written, pieces) {
    this.written = written;
    this.pieces = pieces;
  }

  /** Moves past a text. White space counts only where it comes next, since parsers add and drop some. */
  pass(text) {
    for (let i = 0; i < text.length; i++) {
      if (!isSpace(text[i])) this.at = this.written.indexOf(text[i], this.at) + 1 || this.at;
      else if (isSpace(this.written[this.at])) this.at++;
    }
  }

  /** The number of the piece that wrote the last character, or -1. */
  get piece() {
    let low = 0;
    for (let high = this.pieces.length; low < high;) {
      const middle = low + high >> 1;
      if (this.pieces[middle].to < this.at) low = middle + 1; else high = middle;
    }
    return this.pieces[low]?.from < this.at ? low : -1;
  }

  /** Moves past a text, and returns it as a { piece, text } for each piece that wrote some of it. */
  split(text) {
    const found = [];
    for (const part of this.pieces.length > 0 ? text : [text]) {
      this.pass(part);
      const { piece } = this;
      if (found.at(-1)?.piece === piece) found.at(-1).text += part; else found.push({ piece, text: part });
    }
    return found;
  }
}
