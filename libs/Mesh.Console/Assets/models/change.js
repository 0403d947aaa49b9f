// A change to the models: made at once where the mesh allows that, else handed to governance as a proposal.

import { refresh } from "../experts/experts.js";
import { words } from "../governance/api.js";
import { typed } from "../governance/commands.js";
import { offer } from "../governance/propose.js";
import { has, loadSigner, member, refresh as askGovernance } from "../governance/state.js";
import { element } from "../page/dom.js";

/** `run` returns what it did, in words; or the vote that it takes: `text`, the `kind`, `values` and `reason` of the form, and the `command`. `told` shows the outcome. */
export async function change(button, told, run) {
  if (button.ariaDisabled === "true") return;
  button.ariaDisabled = "true";   // a disabled button would lose the focus
  told.replaceChildren();
  try {
    const done = await run();
    told.replaceChildren(...typeof done === "string" ? [element("p", { className: "hint", textContent: done })] : await voteOf(done));
  } catch (error) {
    told.replaceChildren(element("p", { className: "bad", textContent: words(error) }));
  }
  await refresh();
  button.ariaDisabled = null;
}

async function voteOf({ text, kind, values, reason, command }) {
  await Promise.all([loadSigner(), askGovernance()]);
  const propose = element("button", { type: "button", className: "primary", textContent: "Review the proposal", onclick: () => offer(kind, values, reason) });
  const obstacle = member() ? "Proposing it requires the deployer role." : "This browser has no enrolled key.";
  return [element("p", { textContent: text }), has("deployer") ? propose : element("p", { className: "instead" }, `${obstacle} From a terminal: `, typed(command))];
}
