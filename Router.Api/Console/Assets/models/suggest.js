// Current models that fit, offered while the mesh has none but the bundled ones.

import { fill } from "../governance/render.js";
import { get } from "../page/client.js";
import { $, element } from "../page/dom.js";
import { bytes } from "../page/format.js";

let fitting = [];

/** `add` gets the button that was pressed and the short name. */
export async function suggest({ experts, total, complete }, add) {
  const isWanted = complete && total <= experts.length && experts.every(({ bundled }) => bundled);
  // The list is empty until a worker has reported its memory.
  if (isWanted && fitting.length === 0) fitting = (await get("/mesh/suggestions")).models;
  const section = $("suggested"), isHidden = !isWanted || fitting.length === 0;
  if (isHidden && section.contains(document.activeElement)) $("models-title").focus();
  section.hidden = isHidden;
  fill($("suggested-models"), fitting, () => fitting.map(({ name, bytes: size, processor, about }) => {
    const button = element("button", { type: "button", className: "small", textContent: "Download", ariaLabel: `Download ${name}`, onclick: () => add(button, name) });
    return element("li", {},
      element("div", {}, element("strong", { textContent: name }), element("div", { className: "hint", textContent: `${bytes(size)}, on the ${processor}. ${about}.` })), button);
  }));
}
