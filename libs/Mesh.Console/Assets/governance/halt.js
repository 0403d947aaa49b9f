// The red button: it asks twice, then stops everything.

import { isOwner } from "../owner/session.js";
import { address } from "../page/address.js";
import { $, announce, element } from "../page/dom.js";
import { haltText } from "./acts.js";
import { send, words } from "./api.js";
import { command, typed } from "./commands.js";
import { defaultReason } from "./owner.js";
import { fill } from "./render.js";
import { has, member, refresh, signed, state } from "./state.js";

export function startHalt() {
  const dialog = $("halt-dialog");
  $("halt-word").closest("label").classList.add("not-for-owner");
  $("halt").addEventListener("click", () => {
    $("halt-form").reset();
    $("halt-failure").textContent = "";
    draw();
    dialog.showModal();
    refresh();
  });
  $("halt-not").addEventListener("click", () => dialog.close());
  $("halt-form").addEventListener("input", draw);
  $("halt-form").addEventListener("submit", event => {
    event.preventDefault();
    halt(dialog);
  });
  document.addEventListener("governance", draw);
}

const isMeant = () => ["halt", state.status?.mesh].includes($("halt-word").value.trim());
const isAllowed = () => has("oncall", "admin");

function draw() {
  // After halts by two of the three development members, nobody could resume.
  const isDone = isOwner() && state.status?.halts?.length > 0;
  $("halt").hidden = isDone;
  const effect = state.failure ? ["Governance cannot say which changes a halt undoes."] : state.status?.halt_effect ?? [];
  for (const id of ["halt-plan", "halt-effect"]) fill($(id), effect, () => effect.map(textContent => element("li", { textContent })));
  $("halt-reason").placeholder = isOwner() ? "Optional" : "";
  $("halt-now").disabled = isDone || !isAllowed() || !(isOwner() || isMeant() && $("halt-reason").value.trim());
  $("halt-now").hidden = !isAllowed();
  const reason = $("halt-reason").value.trim() || "...";
  fill($("halt-instead"), [isAllowed(), Boolean(member()), reason], () => isAllowed() ? [] : [
    member() ? "Halting requires the oncall or admin role. From a terminal: " : "This browser has no enrolled key. From a terminal: ", typed(command("halt", "--reason", reason)),
    ", or directly to this router, without governance: ", typed(command("halt", "--direct", address, "--reason", reason)),
  ]);
}

async function halt(dialog) {
  $("halt-now").disabled = true;
  try {
    // Its name is in the configuration that this page saw last, so governance may be down; the router answers in its place then.
    const text = haltText(state.configuration.mesh, member().name, $("halt-reason").value.trim() || defaultReason);
    const { reached = [], unreached = [], committed } = await send("/governance/halt", await signed(text));
    dialog.close();
    announce(["Halted.", reached.length && `Reached: ${reached.join(", ")}.`, unreached.length && `Not reached: ${unreached.join(", ")}.`,
      committed === false && "The ledger will record it later."].filter(Boolean).join(" "));
    $("halt-told").textContent = $("announce").textContent;
  } catch (error) {
    $("halt-failure").textContent = words(error);
    draw();
  }
  await refresh();
}
