// The switch for thinking. It shows the model's own default until the user sets it, and keeps that choice for each model.

import { modelOf } from "../experts/experts.js";
import { $ } from "../page/dom.js";
import { readOwn, watchOwn, writeOwn } from "../page/spaces.js";

const chosen = new Map();   // by model; also where storage is turned off

/** Undefined leaves it to the model. */
export function thinkingOf(name) {
  const choice = chosen.get(name) ?? readOwn(`think.${name}`);
  return typeof choice === "boolean" && (!modelOf(name) || modelOf(name).thinks_by_default !== undefined) ? choice : undefined;
}

export function startThinking() {
  $("think").addEventListener("input", () => {
    chosen.set($("model").value, $("think").checked);
    writeOwn(`think.${$("model").value}`, $("think").checked);
  });
  watchOwn("think.", () => { chosen.clear(); show(); });
  for (const event of ["experts", "settings"]) document.addEventListener(event, show);
}

function show() {
  const usual = modelOf($("model").value)?.thinks_by_default;
  $("think").parentElement.hidden = usual === undefined;
  $("think").checked = thinkingOf($("model").value) ?? usual;
}
