// A change to the models: made at once where the mesh allows that, else handed to governance as a proposal.

import { meshStatus, refresh } from "../experts/experts.js";
import { words } from "../governance/api.js";
import { typed } from "../governance/commands.js";
import { offer } from "../governance/propose.js";
import { has, loadSigner, member, refresh as askGovernance } from "../governance/state.js";
import { $, element } from "../page/dom.js";

const follows = new Map();   // for each element that shows a message: what says it anew, or null

/** An error may be about any of these, so it ends when one changes. */
const standing = () => `${meshStatus()?.governance?.halted} ${meshStatus()?.governance?.lease} ${$("read-only").textContent}`;

export function startChanges() {
  document.addEventListener("experts", () => follows.forEach((follow, told) => follow && tell(told, follow)));
  addEventListener("hashchange", () => follows.forEach((_, told) => endMessage(told)));
}

export function endMessage(told) {
  follows.delete(told);
  told.replaceChildren();
}

/**
 * `run` returns what it did, in words; or a function that says so anew at each refresh, until it says nothing; or the vote that it takes:
 * `text`, the `kind`, `values` and `reason` of the form, and the `command`. `told` shows the outcome, and stands beside the button.
 */
export async function change(button, told, run) {
  if (button.ariaDisabled === "true") return;
  button.ariaDisabled = "true";   // a disabled button would lose the focus
  endMessage(told);
  const done = await run().catch(error => error);
  await refresh();
  const then = standing(), isPassing = done.message === "The router cannot be reached.";
  const ended = async () => isPassing || standing() !== then ? "That was not done. Try again now." : done;
  if (typeof done === "function") await tell(told, done);
  else await tell(told, async () => done, done instanceof Error ? ended : null);
  if (told.textContent) told.scrollIntoView({ block: "nearest" });
  button.ariaDisabled = null;
}

async function tell(told, say, follow = say) {
  follows.set(told, null);   // no second look begins before this one has ended
  const said = await say().catch(error => error), isBad = said instanceof Error;
  const parts = said.kind ? await voteOf(said)
    : [element("p", { className: isBad ? "bad" : "hint", textContent: isBad ? plain(said) : said })];
  if (!follows.has(told)) return;   // the message has ended meanwhile
  if (told.textContent !== parts[0].textContent) told.replaceChildren(...parts);
  if (said !== "" && !said.isFinal && told.isConnected) follows.set(told, follow);
}

/** The router's sentences name fields and routes, for programs. */
const plain = error => words(error).replace(/^Invalid '\w+': (.)/, (_, first) => first.toUpperCase())
  .replace(/^'examples'/, "The list").replace(/ (See )?GET \/\S+( lists them\.)?/, "");

async function voteOf({ text, kind, values, reason, command }) {
  await Promise.all([loadSigner(), askGovernance()]);
  const propose = element("button", { type: "button", className: "primary", textContent: "Review the proposal", onclick: () => offer(kind, values, reason) });
  const obstacle = member() ? "Proposing it requires the deployer role." : "This browser has no enrolled key.";
  return [element("p", { textContent: text }), has("deployer") ? propose : element("p", { className: "instead" }, `${obstacle} From a terminal: `, typed(command))];
}
