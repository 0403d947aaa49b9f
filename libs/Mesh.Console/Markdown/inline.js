// The outline (see patch.js) of the text in a paragraph, heading or cell.

import { decodeEntity } from "../page/trusted.js";
import { formula } from "./formula.js";
import { lexInline } from "./lexer.js";
import { endOfRun, runs } from "./runs.js";

const entities = /(&#?\w{1,32};)/g;
const maxKnownEnds = 500;
const knownEnds = new Map();

export const inline = (text, links) => runs(text.trimEnd(), run => lexInline(run, links).flatMap(outline), endOutsideMarkup);

function endOutsideMarkup(text) {
  if (!knownEnds.has(text)) {
    if (knownEnds.size >= maxKnownEnds) knownEnds.clear();
    const masked = lexInline(text).map(({ type, raw }) => type === "text" || type === "br" ? raw : "\0".repeat(raw.length));
    knownEnds.set(text, endOfRun(masked.join("")));
  }
  return knownEnds.get(text);
}

function outline(token) {
  const { type, raw } = token;
  switch (type) {
    case "strong": case "em": case "del": {
      const marks = { markup: raw.slice(0, (raw.length - token.text.length) / 2) };
      if (marks.markup === "~") return ["~", ...token.tokens.flatMap(outline), "~"];   // as in "1~2 or 3~4"
      return [marks, { tag: type, children: () => token.tokens.flatMap(outline) }, marks];
    }
    case "codespan": return [{ markup: "`" }, { tag: "code", children: () => [token.text] }, { markup: "`" }];
    case "br": return [{ markup: raw }, { tag: "br" }];
    case "escape": return raw === "\\(" || raw === "\\)" ? raw : [{ markup: "\\" }, token.text];   // half a formula shows its source
    case "formula": return formula(token);
    case "link": case "image": return link(token);   // nothing is fetched for an answer
    default: return raw.split(entities).map((part, i) => i % 2 ? entity(part) : part).filter(Boolean);
  }
}

const entity = source => ({ source, key: source, make: () => new Text(decodeEntity(source)) });

function link({ raw, href, text, tokens }) {
  const isBare = !/^!?\[/.test(raw);
  const attributes = /^(https?|mailto):/i.test(href)
    ? { href: isBare ? href : href.replace(entities, decodeEntity), target: "_blank", rel: "noopener noreferrer nofollow" }
    : {};
  if (isBare) return { tag: "a", attributes, children: () => [text] };
  if (!text) return { tag: "a", attributes, children: () => [{ source: raw, key: `link ${href}`, make: () => new Text(href) }] };
  const target = raw.slice(raw.startsWith(text, raw.indexOf("[") + 1) ? raw.indexOf("[") + 1 + text.length : raw.lastIndexOf("]"));
  return [{ tag: "a", attributes, children: () => tokens.flatMap(outline) }, { markup: target }];
}
