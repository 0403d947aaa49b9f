// The form of a proposal: an operation, what it would change, and only then the signature.

import { isOwner } from "../owner/session.js";
import { $, announce, element, set } from "../page/dom.js";
import { get } from "../page/client.js";
import { attempt } from "./act.js";
import { proposalText } from "./acts.js";
import { send } from "./api.js";
import { canonical } from "./canonical.js";
import { command, typed } from "./commands.js";
import { forms } from "./forms.js";
import { apply } from "./owner.js";
import { showPlan } from "./plan.js";
import { otherPools, poolInWords } from "./pools.js";
import { fill } from "./render.js";
import { track } from "./sent.js";
import { member, signed, state } from "./state.js";

let checked = null;   // the operation whose dry run is shown

export function startPropose() {
  $("kind").replaceChildren(...Object.entries(forms).map(([kind, form]) =>
    element("option", { textContent: form.label, value: kind, hidden: Boolean(form.isOffered) })));
  $("kind").addEventListener("input", showFields);
  $("propose").addEventListener("input", event => { if (event.target.closest("#kind, #fields")) forgetPlan(); });
  $("fields").addEventListener("input", offerLoss);
  $("propose").addEventListener("submit", event => { event.preventDefault(); (event.submitter === $("sign-proposal") ? submit : check)(); });
  document.addEventListener("governance", () => {
    showPools();
    const isMember = member() !== null;
    $("sign-proposal").hidden = !isMember;
    $("sign-proposal").disabled = !checked && !isOwner();
    set($("sign-proposal"), isOwner() ? "Apply" : "Sign and propose");
    set($("propose-title"), isOwner() ? "Make a change" : "Propose");
    Object.assign($("propose-reason"), { required: !isOwner(), placeholder: isOwner() ? "Optional" : "" });
    fill($("propose-instead"), isMember, () => isMember ? [] : ["To propose from a terminal: ", typed(command("propose", "--help"))]);
  });
  const unfold = element("button", { id: "unfold-propose", type: "button", className: "only-owner" }, "Choose a change…");
  unfold.addEventListener("click", () => {
    unfold.hidden = true;
    $("kind").focus();
  });
  $("propose").before(unfold);
  showFields();
  offerExperts();
}

/** Comes here from another page with the form filled in. With a reason, the dry run is made too, and only the signature is missing. */
export function offer(kind, values, reason) {
  $("unfold-propose").hidden = true;
  $("kind").value = kind;
  showFields();
  for (const [name, value] of Object.entries(values)) $("fields").querySelector(`[name="${name}"]`).value = value;
  if (reason) {
    $("propose-reason").value = reason;
    check();
  }
  addEventListener("hashchange", () => $("propose-reason").focus(), { once: true });   // it is hidden until then
  location.hash = "governance";
}

function showFields() {
  forgetPlan();
  $("fields").replaceChildren(...forms[$("kind").value].fields.map(field => element("label", { title: field.help ?? "" }, field.label, input(field))));
  showPools();
  $("propose-loss").checked = false;
  offerLoss();
}

/** Phase 0 protects, so it waits for no checks. */
const isChecked = () => Boolean(forms[$("kind").value].isChecked) && operation().phase !== 0;

const acceptsLoss = () => isChecked() && $("propose-loss").checked;

function offerLoss() {
  $("propose-loss").closest("label").hidden = !isChecked();
}

/** Pools come and go while the form is open. A mesh of one family has nothing to choose. */
function showPools() {
  const known = $("fields").querySelector("[name=pool]");
  if (!forms[$("kind").value].hasPool || (!known && otherPools().length === 0)) return;
  const select = known ?? element("select", { name: "pool" }, new Option("default", ""));
  const listed = [...select.options].map(option => option.value);
  select.append(...otherPools().filter(({ family }) => !listed.includes(family)).map(({ family }) => new Option(poolInWords(family), family)));
  if (!known) $("fields").append(element("label", {}, "Pool", select));
}

function input({ id, options, number, list, type = "text", required = false, maxLength, placeholder = "" }) {
  if (options) return element("select", { name: id, required }, ...[...(required ? [] : [new Option("unchanged", "")]), ...options.map(option => new Option(option))]);
  if (number) return element("input", { name: id, type: "number", required, placeholder: required ? "" : "unchanged",
    ...Object.fromEntries(Object.entries(number).map(([key, value]) => [key, String(value)])) });
  if (type === "lines") return element("textarea", { name: id, rows: 2, required, maxLength });
  const text = element("input", { name: id, type, required, ...(maxLength && { maxLength }), placeholder });
  if (list) text.setAttribute("list", list);
  return text;
}

async function offerExperts() {
  const { experts } = await get("/mesh/experts?limit=200&replicas=4").catch(() => ({ experts: [] }));
  $("known-experts").replaceChildren(...experts.map(({ id }) => new Option(id, id)));
}

function operation() {
  const values = [...$("fields").querySelectorAll("[name]")].filter(field => field.value.trim() !== "").map(field => [field.name, field.type === "number" ? Number(field.value) : field.value.trim()]);
  const { pool, ...rest } = Object.fromEntries(values);
  return { ...forms[$("kind").value].make(rest), ...(pool && { pool }) };
}

function forgetPlan() {
  checked = null;
  $("sign-proposal").disabled = !isOwner();
  $("propose-failure").textContent = "";
  fill($("plan"), null, () => []);
}

async function check() {
  const asked = operation();
  const plan = await showPlan($("plan"), asked, "Dry run of the proposal", true);
  if (canonical(operation()) !== canonical(asked)) return forgetPlan();
  checked = plan.failure || plan.refused ? null : asked;
  $("sign-proposal").disabled = !checked && !isOwner();
  announce(checked ? "The dry run is shown. It can be signed now." : "The dry run failed.");
}

export async function submitProposal(asked, reason, isLossAccepted = false) {
  const text = proposalText(state.status.mesh, member().name, asked, reason, Number($("propose-hours").value), isLossAccepted);
  const { hash } = await send("/governance/proposals", await signed(text));
  track(hash);
  return `Proposed${hash ? ` as ${hash.slice(0, 12)}` : ""}.`;
}

const submit = () => attempt($("sign-proposal"), $("propose-failure"), async () => {
  const outcome = await (isOwner() ? apply : submitProposal)(checked ?? operation(), $("propose-reason").value, acceptsLoss());
  $("propose").reset();
  showFields();
  $("propose-reason").focus();
  return outcome;
});
