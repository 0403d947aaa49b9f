// Makes elements match an outline, and touches only what differs. No text passes through HTML. An outline is an array of:
//   "text"                                     text from the answer
//   { markup }                                 text from the answer that is not shown
//   { source, key, make }                      one node that stands for source; it is made again when key changes
//   { tag, attributes, key, look, children }   an element; children(box) returns its outline, unless key and look are as before

import { withCitations } from "./citations.js";

const maxRestyledPerFrame = 250;

/** An element on the page, and what it was drawn from. */
export class Box {
  drawn = [];
  attributes = {};

  constructor(node, parent) {
    this.node = node;
    this.parent = parent;
  }

  /** Has its children asked for again once the work has ended. */
  redrawAfter(work) {
    this.parent.redrawAfter(work.then(() => { this.isStale = true; }));
  }
}

/**
 * New text is always drawn. Old text that only gets other colours or token spans may have to wait: then box.isStale is true.
 * @param frame { cursor, mark, version, addresses, citable, made }; what another version drew is drawn again, and made counts the new nodes
 */
export function patch(box, outline, frame) {
  let count = 0;
  const place = made => {
    const old = box.drawn[count];
    if (!old) box.node.append(made.node); else if (old !== made) old.node.replaceWith(made.node);
    if (old !== made) frame.made++;
    box.drawn[count++] = made;
  };
  for (const wanted of frame?.citable.length > 0 ? withCitations(outline, box, frame.citable) : outline) {
    if (typeof wanted === "string") for (const part of frame.cursor.split(wanted)) place(text(box.drawn[count], part, frame));
    else if (wanted.tag) place(element(box.drawn[count], wanted, box, frame));
    else if (wanted.make) place(whole(box.drawn[count], wanted, frame));
    else frame.cursor.pass(wanted.markup);
  }
  for (const extra of box.drawn.splice(count)) extra.node.remove();
  box.isStale = box.drawn.some(child => child.isStale);
}

const hasPiece = (old, piece, { version }) => old?.piece === piece && (piece < 0 || old.version === version);

function text(old, { piece, text }, frame) {
  if (!hasPiece(old, piece, frame) || old.text === undefined || !text.startsWith(old.text))
    return { node: piece < 0 ? new Text(text) : frame.mark(piece, text), piece, text, version: frame.version };
  if (text !== old.text) (piece < 0 ? old.node : old.node.firstChild).appendData(text.slice(old.text.length));   // a selection stays
  old.text = text;
  return old;
}

function whole(old, { source, key, make }, frame) {
  frame.cursor.pass(source);
  const piece = source ? frame.cursor.piece : -1;
  if (hasPiece(old, piece, frame) && old.key === key) return old;
  const node = piece < 0 ? make() : frame.mark(piece, "");
  if (piece >= 0) node.append(make());
  frame.made += node.querySelectorAll?.("*").length ?? 0;
  return { node, piece, key, version: frame.version };
}

const isSame = (a, b) => a === b || (URL.canParse(a) && URL.canParse(b) && new URL(a).href === new URL(b).href);

function element(old, { tag, attributes = {}, key, look, children }, parent, frame) {
  const { cursor, version, addresses } = frame;
  if (attributes.href && addresses && !addresses.some(address => isSame(address, attributes.href))) attributes = {};
  const box = old?.tag === tag && old.attributes.class === attributes.class ? old : new Box(document.createElement(tag), parent);
  for (const name in { ...box.attributes, ...attributes }) {
    if (attributes[name] === undefined) box.node.removeAttribute(name);
    else if (attributes[name] !== box.attributes[name]) box.node.setAttribute(name, attributes[name]);
  }
  box.attributes = attributes;
  if (key !== undefined && box.key === key) {
    box.isStale ||= box.version !== version || box.look !== look || box.from !== cursor.at || box.next !== cursor.written[box.to];
    if (!box.isStale || frame.made > maxRestyledPerFrame) {
      cursor.at = box.to;
      return box;
    }
  }
  Object.assign(box, { tag, key, look, version, from: cursor.at });
  patch(box, children?.(box) ?? [], frame);
  box.to = cursor.at;
  box.next = cursor.written[box.to];   // code shows its last line break before a token has written it
  return box;
}
