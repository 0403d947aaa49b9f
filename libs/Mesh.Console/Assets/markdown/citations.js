// Citations such as [1] or [1, 2] in an outline (see patch.js). Each number of a source becomes a button.

import { element } from "../page/dom.js";

const citations = /(\[\d{1,4}(?:, ?\d{1,4}){0,50}\])/, numbers = /(\[?\d+\]?)/;

/** In code, [1] is an index. */
const isProse = box => !box || (!["code", "pre", "a"].includes(box.tag) && isProse(box.parent));

export function withCitations(outline, box, citable) {
  if (!isProse(box)) return outline;
  const split = text => text.split(citations).flatMap((part, i) => i % 2 ? part.split(numbers).map(cite) : part).filter(Boolean);
  return outline.flatMap(part => typeof part === "string" ? split(part) : part);

  function cite(source) {
    const number = Number(/\d+/.exec(source)?.[0]);
    const make = () => element("button", { type: "button", className: "citation", value: number, ariaLabel: `Source ${number}` }, source);
    return citable.includes(number) ? { source, key: `citation ${source}`, make } : source;
  }
}
