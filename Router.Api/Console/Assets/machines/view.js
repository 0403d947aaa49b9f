// The page of machines at #machines: who joined with their experts, who may, and the acts that let them in and put them out.

import { get, words } from "../governance/api.js";
import { loadSigner, refresh } from "../governance/state.js";
import { tick } from "../governance/time.js";
import { $ } from "../page/dom.js";
import { page, whileShown } from "../page/pages.js";
import { showGateways, startInvite } from "./invite.js";
import { showInvitations, showMachines } from "./list.js";
import { startRevoke } from "./revoke.js";

const every = 3000;   // ms between two looks
let known = null;

export function startMachines() {
  const lookAgain = whileShown("machines", look, loadSigner);
  startInvite(lookAgain);
  startRevoke(lookAgain);
  document.addEventListener("experts", draw);
  setInterval(() => page() === "machines" && tick($("machines")), 1000);
}

async function look() {
  let failure = "";
  try {
    [known] = await Promise.all([get("/governance/machines"), refresh()]);   // the latter says who is at this browser
  } catch (error) {
    failure = `Governance is unavailable: ${words(error)}`;
  }
  $("machines-failure").textContent = failure;
  draw();
  return every;
}

function draw() {
  showGateways(known);
  if (!known) return;
  showMachines(known.machines);
  showInvitations(known.invitations);
}
