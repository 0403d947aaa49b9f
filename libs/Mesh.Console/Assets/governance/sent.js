// Under the form: how the proposal that was sent last goes. An approval is not yet a change, because checks and a canary may stop it.

import { $, element, set } from "../page/dom.js";
import { inWords } from "./operations.js";
import { fill } from "./render.js";
import { find } from "./state.js";

let sent = null;

export const track = hash => { sent = hash; };

export function startSent() {
  document.addEventListener("governance", () => {
    const proposal = find(sent);
    $("sent").hidden = !proposal;
    if (!proposal) return;
    const { hash, status, checks, operation } = proposal;
    set($("sent-state"), `${inWords(operation)}: ${stateOf(proposal)}`);
    $("sent-state").className = ["failed", "undone"].includes(status) ? "bad" : "";
    // Apart from the state, so that a screen reader does not tell every step.
    set($("sent-progress"), checks?.status === "running" ? checks.summary : "");
    fill($("sent-link"), hash, () => [element("a", { href: `#governance/${hash}`, textContent: "Show the proposal" })]);
  });
}

function stateOf({ status, checks, outcome = "" }) {
  if (status === "open") return "it is open.";
  if (status === "approved") return checks ? "it is approved, and waits for its checks." : "it is approved.";
  if (status === "deploying") return "a canary is trying it.";
  return `${status === "promoted" ? "it has taken effect" : status === "failed" ? "it did not take effect" : `it was ${status}`}. ${outcome ?? ""}`.trim();
}
