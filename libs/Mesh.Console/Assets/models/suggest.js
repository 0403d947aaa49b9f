// Current models that fit, without those that the mesh has.

import { keep } from "../governance/render.js";
import { get } from "../page/client.js";
import { $ } from "../page/dom.js";
import { bytes } from "../page/format.js";
import { offerOf } from "./add.js";
import { reveal } from "./list.js";

let fitting = [];

/** Whether a name means the file, or its whole repository. */
const isOf = (file, name) => `${file}/`.toLowerCase().startsWith(`${name}/`.toLowerCase());

/** One that is added leaves this list, so the page goes to its row. */
export async function suggest({ experts, total, complete }, find) {
  // The list is empty until a worker has reported its memory.
  if (complete && fitting.length === 0) fitting = (await get("/mesh/suggestions")).models;
  const offered = fitting.filter(({ source }) => !experts.some(expert => isOf(source, expert.source ?? "")));
  const section = $("suggested"), hadFocus = section.contains(document.activeElement);
  section.hidden = offered.length === 0;
  $("only-toys").hidden = total > experts.length || !experts.every(({ bundled }) => bundled);
  keep($("suggested-models"), offered, ({ name }) => name, ({ name, bytes: size, processor, about }) =>
    offerOf(name, [`${bytes(size)}, on the ${processor}. ${about}.`], "Download", name, id => { find(id); reveal(id); }), () => {});
  if (hadFocus && !section.contains(document.activeElement)) $("models-title").focus();
}
