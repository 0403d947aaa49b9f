// What went wrong, above the question box, where it is always in view.

import { $, element, iconButton } from "../page/dom.js";
import { on, trouble } from "./session.js";

let waiting = null;   // the line that says why the answer in view stands still

export function startFailure() {
  for (const event of ["trouble", "opened"]) on(event, () => {
    if (waiting?.isConnected) clear();
    if (!trouble()) return;
    fail(`${trouble()} The page keeps trying.`);
    waiting = $("failure").firstChild;
  });
}

/** @param again starts over @param goOn continues the text so far @param pick opens the tools, and the message stays */
export function fail(text, again, goOn, pick) {
  const button = (textContent, act) => act ? [element("button", { type: "button", textContent, onclick: () => { clear(); act(); } })] : [];
  $("failure").replaceChildren(
    element("p", { textContent: text }), ...pick ? [element("button", { type: "button", textContent: "Pick tools", onclick: pick })] : [],
    ...button("Continue", goOn), ...button("Try again", again),
    iconButton("close", "Close the message", () => { clear(); $("question").focus(); }));
}

export const clear = () => $("failure").replaceChildren();
