// In a row of History: what undoing that change would do, and only then the signature.

import { isOwner } from "../owner/session.js";
import { element } from "../page/dom.js";
import { act } from "./act.js";
import { get } from "./api.js";
import { command } from "./commands.js";
import { apply } from "./owner.js";
import { showPlan } from "./plan.js";
import { submitProposal } from "./propose.js";
import { fill } from "./render.js";
import { find, member } from "./state.js";

export function showRollback(row, hash, { status, outcome } = find(hash) ?? {}) {
  const node = row.querySelector(".rollback") ?? row.appendChild(element("div", { className: "rollback" }));
  fill(node, [member(), status], () => status === "undone" ? [element("p", { className: "hint", textContent: outcome })] : controls(hash));
}

function controls(hash) {
  const [plan, step, failure] = [element("div"), element("div", { role: "status" }), element("p", { className: "bad", role: "alert" })];
  const button = (text, kind, run) => act(text, kind, command("propose", "rollback", hash.slice(0, 8), "--reason", "..."), failure, run);
  const reason = element("input", { maxLength: 2000, placeholder: isOwner() ? "Optional" : "Required" });
  return [button("Roll back…", "small", async () => {
    const operation = await get(`/governance/proposals/${hash}/rollback`);
    if (operation.kind !== "rollback" || operation.proposal !== hash) throw new Error("Governance returned another change.");
    const { failure: fault, refused } = await showPlan(plan, operation, "What the rollback changes", true);
    const sign = button(isOwner() ? "Roll back now" : "Sign and propose", "primary",
      async () => step.textContent = await (isOwner() ? apply : submitProposal)(operation, reason.value));
    step.replaceChildren(...fault || refused ? [] : [element("label", {}, "Reason ", reason), element("p", {}, sign)]);
    return fault ?? refused ?? "What the rollback changes is shown.";
  }), plan, step, failure];
}
