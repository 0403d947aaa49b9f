// The machines that joined, a row each, and the invitations that still let one in.

import { fill, keep } from "../governance/render.js";
import { countdown } from "../governance/time.js";
import { audited, expertOf, isAvailable } from "../experts/experts.js";
import { $, element } from "../page/dom.js";
import { askToRevoke } from "./revoke.js";

const whose = own => own ? "trusted" : "untrusted";

export function showMachines(machines) {
  keep($("joined-machines"), machines, ({ name }) => name, rowOf, update);
  $("joined").hidden = machines.length === 0;
  $("no-machines").hidden = machines.length > 0;
}

const rowOf = ({ name }) => element("tr", {},
  element("th", { scope: "row", textContent: name }), ...["whose", "hosts", "gateways"].map(className => element("td", { className })),
  element("td", {}, element("button", { type: "button", className: "small", textContent: "Revoke", ariaLabel: `Revoke ${name}`, onclick: () => askToRevoke(name) })));

function update(row, { own, experts, gateways }) {
  const known = experts.map(id => ({ id, ...seen(expertOf(id)) }));
  fill(row.querySelector(".whose"), own, () => [whose(own)]);
  fill(row.querySelector(".hosts"), known, () => known.map(({ id, state, told }) => element("div", {},
    id, " ", element("span", { className: `state ${state}`, textContent: state }), told && element("span", { className: "hint", textContent: ` ${told}` }))));
  fill(row.querySelector(".gateways"), gateways, () => [gateways.length > 0 ? gateways.join(", ") : element("span",
    { className: "state unreachable", textContent: "disconnected" })]);
}

/** A machine's experts are in the ledger before the router has heard of them. */
function seen(expert) {
  if (!expert) return { state: "unknown", told: "" };
  return { state: expert.state, told: [!isAvailable(expert) && expert.reason, audited(expert)].filter(Boolean).join(" · ") };
}

export function showInvitations(invitations) {
  const valid = invitations.filter(({ used }) => !used);
  fill($("invitations"), valid, () => valid.length === 0 ? [] : [
    element("h4", { textContent: "Invited" }),
    element("ul", {}, ...valid.map(({ machine, member, expires, own }) =>
      element("li", {}, element("strong", { textContent: machine }), ` by ${member}, ${whose(own)} · `, countdown(expires)))),
  ]);
}
