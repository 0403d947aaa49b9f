// The switch for the local network, and the machines that knock. One click signs the invitation for a knock's key.

import { attempt } from "../governance/act.js";
import { invitationText, lanText, refusalText, revocationText } from "../governance/acts.js";
import { send } from "../governance/api.js";
import { command, typed } from "../governance/commands.js";
import { fill, keep } from "../governance/render.js";
import { has, member, signed, state } from "../governance/state.js";
import { $, element, set } from "../page/dom.js";
import { checkName } from "./invite.js";

const invitationSeconds = 3600;
let shown = null, look = null, owner = null;

export function startPairing(lookAgain) {
  look = lookAgain;
  addEventListener("hashchange", () => set($("pairing-told"), ""));
  $("lan").addEventListener("click", () => attempt($("lan"), $("pairing-failure"), toggle, look));
}

/** `pairing` is the answer of /governance/pairing. `ownerName` is the admin as whom the router signs for this browser, or null. */
export function showPairing(pairing, hasGateway, ownerName) {
  // What was said is about the knocks that were there.
  const isNew = pairing.lan !== shown?.lan || pairing.knocks.some(({ id }) => !shown.knocks.some(knock => knock.id === id));
  if (isNew || pairing.knocks.length < shown.knocks.length) set($("pairing-failure"), "");
  if (isNew) set($("pairing-told"), "");
  shown = pairing;
  owner = has("admin") ? null : ownerName;
  const isAllowed = has("admin") || Boolean(owner);
  $("pairing").hidden = false;
  $("lan").hidden = !isAllowed;
  set($("lan"), pairing.lan ? "Close to this network" : "Open to this network");
  set($("lan-state"), !pairing.lan ? "The mesh is not announced on this network, and no machine can ask to join."
    : !hasGateway ? "No gateway is open yet. If this lasts, see the mesh's terminal: its port may be taken."
    : pairing.knocks.length > 0 ? "Confirm a machine only if it shows the same digits. Its owner can read the prompts that it answers."
    : "Run “mesh join” on the other machine. It then appears here. Closing also disconnects the machines that came in this way.");
  fill($("lan-instead"), [isAllowed, pairing.lan], () => isAllowed || pairing.lan ? []
    : ["Opening it here requires an admin's key in this browser. From a terminal: ", typed(command("serve", "--lan"))]);
  keep($("knocks"), pairing.knocks, ({ id }) => id, () => element("li"), (row, knock) => fill(row, [isAllowed, knock], () => partsOf(knock, isAllowed)), $("pairing-title"));
}

const partsOf = (knock, isAllowed) => [
  element("strong", { className: "digits", textContent: knock.digits }),
  element("span", { className: "who", textContent: `${knock.machine} at ${knock.from}` }),
  ...(isAllowed ? [
    button(knock, "My own machine", () => confirm(knock, true, false)),
    button(knock, "Untrusted", () => confirm(knock, false, false)),
    button(knock, "Untrusted, may ask", () => confirm(knock, false, true)),
    button(knock, "Refuse", () => refuse(knock)),
  ] : [
    element("span", { className: "instead" }, "If it is yours, run on the mesh's computer: ", typed(command("pair", knock.digits, "--own"))),
    element("span", { className: "instead" }, "If it is someone else's: ", typed(command("pair", knock.digits))),
  ]),
];

function button(knock, textContent, run) {
  const told = async () => $("pairing-told").textContent = await run();
  // The second click of a double click may land on the next knock, which has moved up.
  const onclick = event => event.detail > 1 || attempt(made, $("pairing-failure"), told, look);
  const made = element("button", { type: "button", className: "small", textContent, ariaLabel: `${textContent}: ${knock.machine}, ${knock.digits}`, onclick });
  return made;
}

const admin = () => owner ?? member()?.name;

const submit = async (path, text) =>
  owner ? send(`/governance/owner/${path}`, text) : send(`/governance/${path}`, await signed(text));

async function toggle() {
  const on = !shown.lan;
  await submit("pairing/lan", lanText(state.configuration.mesh, admin(), on, shown.revision));
  return `The mesh is ${on ? "open" : "closed"} to this network.`;
}

async function confirm({ id, machine, key, digits, replaces }, own, mayAsk) {
  if (shown.knocks.some(other => other.id !== id && other.digits === digits)) throw new Error("Several machines have these digits. Run “mesh join” again on yours.");
  await checkName(machine, "On that machine, run “mesh join --name NAME” with another name.");
  if (replaces)
    await submit("machines/revocations", revocationText(state.configuration.mesh, admin(), machine, "The machine has left the mesh."));
  await submit("machines/invitations", invitationText(state.configuration.mesh, admin(), machine, key, invitationSeconds, own, mayAsk));
  return `${machine} is confirmed.`;
}

async function refuse({ id, machine }) {
  await submit("pairing/refusals", refusalText(state.configuration.mesh, admin(), id));
  return `${machine} is refused.`;
}
