// What an operation would change, as governance's dry run says.

import { element } from "../page/dom.js";
import { post, words } from "./api.js";
import { canonical } from "./canonical.js";
import { affects, showChanges } from "./changes.js";
import { fill } from "./render.js";
import { ledgerMark, state } from "./state.js";

const known = new Map();   // operation and the ledger's state -> promise of its dry run

/** Asked for once per state of the ledger, unless `isFresh`: models and keys come and go without an entry. */
export function dryRun(operation, isFresh = false) {
  const key = `${ledgerMark(state.status)} ${canonical(operation)}`;
  if (isFresh || !known.has(key)) {
    const asked = post("/governance/dry-run?machines=false", { operation });
    known.set(key, asked);
    asked.catch(() => known.delete(key));
  }
  return known.get(key);
}

export async function showPlan(node, operation, caption, isFresh) {
  const plan = await dryRun(operation, isFresh).catch(error => ({ failure: words(error) }));
  fill(node, plan, () => describe(plan, caption));
  return plan;
}

/** What a proposal that has ended changed. One that never took effect has no difference of its own, so a dry run stands in. */
export async function showEnded(node, { status, operation, diff = [], blast_radius: blast }, caption) {
  const isUnmade = diff.length === 0 && !["promoted", "approved"].includes(status);
  const changes = isUnmade ? (await dryRun(operation).catch(() => ({}))).diff ?? [] : diff;
  fill(node, [isUnmade, changes], () => changes.length === 0 ? [] : [
    isUnmade && element("p", { className: "hint", textContent: "It would change this in today's configuration:" }),
    showChanges(changes, caption), affects(blast?.text)]);
}

function describe({ failure, refused, warning, diff = [], blast_radius: blast }, caption) {
  if (failure) return [element("p", { className: "hint", textContent: `No dry run: ${failure}` })];
  return [
    refused && element("p", { className: "bad", textContent: refused }),
    diff.length > 0 && showChanges(diff, caption),
    diff.length === 0 && !refused && element("p", { className: "hint", textContent: "It does not change the running configuration." }),
    affects(blast?.text),
    warning && element("p", { className: "bad", textContent: warning }),
  ];
}
