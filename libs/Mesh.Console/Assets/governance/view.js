// The page of governance at #governance, beside the chat; asked for anew while it is looked at.

import { $, element } from "../page/dom.js";
import { grant, isAdmin, page, wanted, whileShown } from "../page/pages.js";
import { user } from "../page/user.js";
import { startAudits } from "./audits.js";
import { startChecks } from "./checks.js";
import { startHalt } from "./halt.js";
import { startHistory } from "./history.js";
import { startIdentity } from "./identity.js";
import { startLabels } from "./labels.js";
import { reveal, startProposals } from "./proposals.js";
import { startPropose } from "./propose.js";
import { startResume } from "./resume.js";
import { startSent } from "./sent.js";
import { startSituation } from "./situation.js";
import { changed, enrolled, has, loadSigner, refresh, state } from "./state.js";
import { tick } from "./time.js";

const every = 3000;   // ms between two looks

export function startGovernance() {
  for (const start of [
    startIdentity, startProposals, startPropose, startSent, startChecks, startLabels, startAudits, startHistory, startSituation, startHalt, startResume,
  ]) start();
  document.addEventListener("governance", () => {
    $("governance-failure").textContent = state.failure && `Governance is unavailable: ${state.failure}`;
  });
  setInterval(() => page() === "governance" && tick($("governance")), 1000);
  const details = element("button", { id: "governance-details", type: "button", className: "small only-owner" }, "Show details");
  details.onclick = () => { details.textContent = $("governance").classList.toggle("detailed") ? "Hide details" : "Show details"; };
  $("governance").append(details);
  document.addEventListener("owner", changed);
  whileShown("governance", look, loadSigner);
  document.addEventListener("governance", showRights);
  user.then(findMember);
}

/** A member's rights come from their signing key, whatever role their API key has. */
async function findMember() {
  if (isAdmin()) return;
  await loadSigner();
  showRights();
  if (state.signer) await refresh();
}

function showRights() {
  document.body.toggleAttribute("data-member", enrolled() !== null);
  document.body.toggleAttribute("data-may-halt", has("oncall", "admin"));
  grant([state.signer && "governance", has("admin") && "machines"].filter(Boolean));
}

async function look() {
  await refresh();
  reveal(wanted());
  return every;
}
