// The passages that an answer was given: listed below it, and shown at a click on one of them or on its citation.

import { showText } from "../chat/documents.js";
import { element } from "../page/dom.js";
import { passagesOf } from "../tools/rounds.js";

export const placeOf = ({ page, heading }) => [page && `page ${page}`, heading].filter(Boolean).join(" · ");

export function openCitations(turn, message) {
  turn.addEventListener("click", ({ target }) => {
    const number = Number(target.closest(".citation")?.value);
    const passage = passagesOf(message).findLast(one => one.number === number);
    if (passage) show(passage);
  });
}

/** Small models often cite nothing, so all are listed. @param turn has the answer's text, with its citations */
export function passageList(message, turn) {
  const cited = new Set([...turn.querySelectorAll(".citation")].map(({ value }) => Number(value)));
  const items = [...new Map(passagesOf(message).map(passage => [passage.number, passage])).values()].map(passage =>
    element("li", {}, element("button", { type: "button", ariaHasPopup: "dialog", onclick: () => show(passage) },
      element("span", {}, `[${passage.number}]`), " ",
      element("span", {}, element("bdi", { className: "file" }, passage.filename), " ", element("bdi", {}, placeOf(passage))), " ",
      cited.has(passage.number) ? element("b", {}, "cited") : null)));
  return items.length > 0 ? [element("ul", { className: "passages", ariaLabel: "Sources in documents" }, ...items)] : [];
}

const show = passage => showText(`[${passage.number}] ${passage.filename}`, passage.text, placeOf(passage), "passage");
