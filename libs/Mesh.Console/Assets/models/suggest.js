// Current models that fit, without those that the mesh has.

import { fill } from "../governance/render.js";
import { get } from "../page/client.js";
import { $, element } from "../page/dom.js";
import { bytes } from "../page/format.js";

let fitting = [];

/** `add` gets the button that was pressed and the short name. */
export async function suggest({ experts, total, complete }, add) {
  // The list is empty until a worker has reported its memory.
  if (complete && fitting.length === 0) fitting = (await get("/mesh/suggestions")).models;
  const offered = fitting.filter(({ source }) => !experts.some(expert => expert.source?.toLowerCase() === source.toLowerCase()));
  const section = $("suggested"), hadFocus = section.contains(document.activeElement);
  section.hidden = offered.length === 0;
  $("only-toys").hidden = total > experts.length || !experts.every(({ bundled }) => bundled);
  fill($("suggested-models"), offered, () => offered.map(({ name, bytes: size, processor, about }) => {
    const button = element("button", { type: "button", className: "small", textContent: "Download", ariaLabel: `Download ${name}`, onclick: () => add(button, name) });
    return element("li", {},
      element("div", {}, element("strong", { textContent: name }), element("div", { className: "hint", textContent: `${bytes(size)}, on the ${processor}. ${about}.` })), button);
  }));
  if (hadFocus && !section.contains(document.activeElement)) $("models-title").focus();
}
