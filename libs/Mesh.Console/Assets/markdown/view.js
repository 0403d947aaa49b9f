// An answer's text on the page. While it grows only what changed is drawn, so it stays quick, and a selection stays.

import { $ } from "../page/dom.js";
import { Cursor } from "./align.js";
import * as markdown from "./blocks.js";
import { Box, patch } from "./patch.js";
import * as plain from "./plain.js";

const views = new WeakMap();   // container -> its view

/**
 * Shows a text at once. Colours of code, formulas, and other token spans for a long text follow in later frames.
 * Until then the container has the attribute data-pending.
 * @param pieces the ranges { from, to } of the text that get a span each, in order; keep the objects, since new ones redraw all
 * @param mark makes the span of a piece, from its number and a text
 * @param addresses if given, the only ones that become links
 * @param citable the numbers whose citations, such as [1], become buttons
 */
export function show(container, text, pieces, mark, addresses, citable = []) {
  if (!views.has(container)) views.set(container, new View(container));
  views.get(container).show(text, pieces, mark, addresses, citable);
}

class View extends Box {
  text = "";
  pieces = [];
  version = 0;
  waiting = 0;

  show(text, pieces, mark, addresses, citable) {
    const format = $("markdown").checked ? markdown : plain;
    const hasSameSources = String(addresses) === String(this.addresses) && String(citable) === String(this.citable);
    const hasGrown = format === this.format && text.startsWith(this.text) && hasSameSources;
    if (!hasGrown) this.read = format.reader();
    const { blocks, links } = this.read(text);
    if (!hasGrown) patch(this, []);

    const known = this.pieces.length;
    const hasOtherPieces = pieces[known - 1] !== this.pieces.at(-1) || pieces[known]?.from < this.text.length;
    if (hasOtherPieces || links !== this.links) this.version++;   // a definition changes the links before it
    Object.assign(this, { format, text, pieces: [...pieces], mark, blocks, links, addresses, citable });
    this.draw();
  }

  draw() {
    cancelAnimationFrame(this.nextFrame);
    this.nextFrame = 0;
    const focused = this.node.contains(document.activeElement) ? document.activeElement : null;
    const { mark, version, addresses, citable } = this;
    patch(this, this.blocks, { cursor: new Cursor(this.text, this.pieces), mark, version, addresses, citable, made: 0 });
    if (focused && !focused.isConnected) this.node.querySelector(`[data-token="${focused.dataset.token}"]`)?.focus({ preventScroll: true });
    this.node.toggleAttribute("data-pending", this.isStale || this.waiting > 0);
    if (this.isStale) this.drawSoon();
  }

  async redrawAfter(work) {
    this.waiting++;
    await work;
    this.waiting--;
    this.drawSoon();
  }

  drawSoon() {
    this.nextFrame ||= requestAnimationFrame(() => this.draw());
  }
}
