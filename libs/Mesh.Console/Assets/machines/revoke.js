// Puts a machine out, or withdraws its invitations: a question with a reason first.

import { attempt } from "../governance/act.js";
import { revocationText } from "../governance/acts.js";
import { send } from "../governance/api.js";
import { command, typed } from "../governance/commands.js";
import { defaultReason } from "../governance/owner.js";
import { fill } from "../governance/render.js";
import { has, member, signed, state } from "../governance/state.js";
import { isOwner } from "../owner/session.js";
import { $, element } from "../page/dom.js";

let look = async () => {};

/** `lookAgain` shows at once who is left. */
export const startRevoke = lookAgain => { look = lookAgain; };

export const askToRevoke = machine => ask(machine, {
  verb: "Revoke", title: `Revoke ${machine}?`, done: `${machine} was revoked.`,
  effects: [
    "Its experts stop answering immediately, and its earlier invitations end. It must pair again to come back.",
    "It finds its memories again only if it keeps its data folder, and does not run “mesh leave”."],
});

/** The ledger has one act for both, which ends all that a name has. */
export const askToWithdraw = machine => ask(machine, {
  verb: "Withdraw", title: `Withdraw the invitation of ${machine}?`, done: `The invitation of ${machine} was withdrawn.`,
  effects: ["All tokens for this name stop working. If a machine has just joined with one, it is revoked. You can invite it again."],
});

function ask(machine, { verb, title, effects, done }) {
  const reason = element("textarea", { rows: 2, maxLength: 2000, required: !isOwner(), placeholder: isOwner() ? "Optional" : "" });
  const instead = element("p", { className: "instead" });
  const failure = element("p", { className: "bad", role: "alert" });
  const now = element("button", { className: "danger", textContent: verb });
  const form = element("form", { method: "dialog" },
    element("h2", { id: "revoke-title", textContent: title }),
    ...effects.map(textContent => element("p", { textContent })),
    element("label", {}, "Reason, for the ledger ", reason), instead, failure,
    element("div", { className: "row" }, element("button", { type: "button", textContent: "Cancel", onclick: () => dialog.close() }), now));
  const dialog = element("dialog", { className: "danger", "aria-labelledby": "revoke-title" }, form);
  const draw = () => {
    const isAllowed = has("admin", "oncall");
    const typedReason = reason.value.trim() || "...";
    now.hidden = !isAllowed;
    fill(instead, [isAllowed, Boolean(member()), typedReason], () => isAllowed ? [] : [
      member() ? "This requires the admin or oncall role. From a terminal: " : "This browser has no enrolled key. From a terminal: ",
      typed(command("revoke", machine, "--reason", typedReason))]);
  };
  form.addEventListener("input", draw);
  form.addEventListener("submit", event => {
    event.preventDefault();
    if (!now.hidden) attempt(now, failure, () => revoke(machine, reason.value.trim() || defaultReason, dialog, done), look);
  });
  document.addEventListener("governance", draw);
  dialog.addEventListener("close", () => {
    document.removeEventListener("governance", draw);
    dialog.remove();
  });
  draw();
  document.body.append(dialog);
  dialog.showModal();
}

async function revoke(machine, reason, dialog, done) {
  await send("/governance/machines/revocations", await signed(revocationText(state.configuration.mesh, member().name, machine, reason)));
  dialog.close();
  $("machines-title").focus();   // its row is about to go, and the button with it
  return done;
}
