// The form that invites a machine, and the token that comes of it: made here, shown once, kept nowhere.

import { askExperts, modelOf } from "../experts/experts.js";
import { attempt } from "../governance/act.js";
import { idOf, invitationText } from "../governance/acts.js";
import { send, words } from "../governance/api.js";
import { command, typed } from "../governance/commands.js";
import { createSeed } from "../governance/keys.js";
import { fill } from "../governance/render.js";
import { has, member, signed, state } from "../governance/state.js";
import { copyButton } from "../page/clipboard.js";
import { $, element } from "../page/dom.js";
import { tokenOf } from "./token.js";

/** As `mesh invite --expires` takes them: in words, and in seconds. */
const lengths = {
  "15m": ["15 minutes", 900], "1h": ["1 hour", 3600], "12h": ["12 hours", 43_200],
  "1d": ["1 day", 86_400], "7d": ["7 days", 604_800], "30d": ["30 days", 2_592_000],
};
const usual = "1h";   // as `mesh invite` has it
let known = null;
let invited = {};   // whose token is shown, and whether governance has listed its invitation yet

export function startInvite(look) {
  $("invite-expires").replaceChildren(...Object.entries(lengths).map(([length, [label]]) => new Option(label, length, length === usual, length === usual)));
  $("invite").addEventListener("input", draw);
  $("invite").addEventListener("input", () => $("invite-failure").replaceChildren());
  $("invite").addEventListener("submit", event => {
    event.preventDefault();
    if (has("admin")) attempt($("invite-now"), $("invite-failure"), invite, look);
  });
}

/** What governance says of machines, or null before it said anything. */
export function showGateways(machines) {
  known = machines;
  // A token that was used or withdrawn, or has expired, lets nobody in.
  if (known?.invitations.some(({ machine, used }) => machine === invited.machine && !used)) invited.isListed = true;
  else if (invited.isListed) $("invited").replaceChildren();
  const gateways = known?.gateways.map(({ address }) => address);
  fill($("gateways"), gateways, () => !gateways ? []
    : gateways.length === 0 ? ["This mesh does not accept other machines. Open it to this network above, or start it with ", setting("=ADDRESS"), "."]
    : [`Machines connect to ${gateways.join(" or ")}.`, ...(gateways.every(isHere) ? [" Only this machine can reach that address. ", setting(""), " changes it."] : [])]);
  draw();
}

const setting = value => element("code", { textContent: `Mesh__Gateway__Address${value}` });

const isHere = address => /^(localhost|127\.[\d.]+|\[::1\]):\d+$/.test(address);

const asked = () => ({
  machine: $("invite-name").value.trim(), length: $("invite-expires").value, own: $("invite-whose").value === "own", mayAsk: $("invite-whose").value === "may-ask",
});

function draw() {
  const { machine, length, own, mayAsk } = asked();
  const isAllowed = has("admin");
  $("invite-now").hidden = !isAllowed;
  $("invite-now").disabled = !known?.gateways.length;
  const line = command("invite", "--name", machine || "...", ...(length === usual ? [] : ["--expires", length]), ...(own ? ["--own"] : mayAsk ? ["--may-ask"] : []));
  fill($("invite-instead"), [isAllowed, Boolean(member()), line], () => isAllowed ? [] : [
    ...(member() ? ["Inviting requires the admin role."] : ["This browser has no enrolled key: see ", element("a", { href: "#governance", textContent: "Governance" }), "."]),
    " From a terminal: ", typed(line)]);
}

/** A machine's model is called as the machine is, so it would share its name with an expert or an ensemble. */
export async function checkName(machine, advice) {
  const [same] = (await askExperts({ only: machine })).experts;
  if (same ? same.machine !== machine : modelOf(machine))
    throw new Error(`The mesh already has ${same ? "an expert" : "a model"} named '${machine}'. ${advice}`);
}

async function invite() {
  const { machine, length, own, mayAsk } = asked();
  await checkName(machine, "Choose another name.");
  const { mesh } = state.configuration;
  const { key, seed } = await createSeed(machine);
  const text = invitationText(mesh, member().name, machine, key.text, lengths[length][1], own, mayAsk);
  let late = "";
  try {
    await send("/governance/machines/invitations", await signed(text));
  } catch (error) {
    if (error.code !== "quorum_unavailable") throw error;
    late = words(error);   // it is in the ledger, so its token will work
  }
  const gateways = known.gateways.map(({ address }) => address);
  showToken(machine, await tokenOf({ mesh, machine, authority: known.authority, invitation: await idOf(text), seed, gateways }), late);
  $("invite").reset();
  draw();
  return `${machine} is invited. Its token is shown.`;
}

const copied = (textContent, label, text) => element("p", { className: "command" }, element("code", { textContent }), copyButton(label, () => text));

function showToken(machine, token, late) {
  invited = { machine, isListed: false };
  const hide = () => {
    $("invited").replaceChildren();
    $("invite-name").focus();
  };
  $("invited").replaceChildren(
    element("h4", { textContent: `Token for ${machine}` }),
    element("p",
      { className: "hint", textContent: "The token is shown only once and works only once. Anyone who has it can join, and read the prompts that their machine answers." }),
    element("p", { className: "bad", textContent: late }),
    copied(token, "Copy the token", token),
    element("p", { textContent: "On the other machine, with its models:" }),
    copied("mesh join TOKEN --models model.gguf", "Copy the command with the token", command("join", token, "--models", "model.gguf")),
    element("div", {}, element("button", { type: "button", className: "small", textContent: "Hide the token", onclick: hide })));
  $("invited").scrollIntoView({ block: "nearest" });
}
