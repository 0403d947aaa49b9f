// The page of API keys at #keys, for the owner. A new key is shown once and kept nowhere.

import { attempt } from "../governance/act.js";
import { command, quote, typed } from "../governance/commands.js";
import { fill, keep } from "../governance/render.js";
import { failureLine, hint, section } from "../learning/parts.js";
import { confirmed } from "../owner/confirm.js";
import { openHint } from "../owner/mark.js";
import { isOwner } from "../owner/session.js";
import { call, get, post } from "../page/client.js";
import { copyButton } from "../page/clipboard.js";
import { $, element, set } from "../page/dom.js";
import { whileShown } from "../page/pages.js";

const path = "/mesh/owner/keys", every = 5000;
const services = ["mesh-governance", "mesh-selfprompt"];   // they would make a revoked key again
const uses = {
  everywhere: "Every program needs a key.",
  network: "Programs on other devices need a key. Those on the mesh's computer need none.",
  nowhere: "This mesh serves only its own computer, and does not check keys yet.",
};
const name = element("input", { maxLength: 64, required: true, autocomplete: "off", spellcheck: false, placeholder: "laptop" });
const role = element("select", {}, new Option("user: asks", "user"), new Option("admin: also changes models", "admin"));
const made = element("div", { id: "new-key" }), list = element("ul", { id: "key-list", className: "entries" });
const use = element("div"), status = hint(), revokeFailure = failureLine();
let begun = 0;

export function startKeys() {
  const button = element("button", { className: "primary", textContent: "Create key" }), failure = failureLine();
  const onsubmit = event => {
    event.preventDefault();
    attempt(button, failure, create, look);
  };
  const form = element("form", { id: "add-key", className: "row", onsubmit },
    element("label", {}, "Key name", name), element("label", {}, "Role", role), button);
  $("keys").append(element("h2", { className: "hidden", textContent: "Keys" }), openHint("create and revoke keys"),
    element("div", { className: "not-for-owner" }, section("key-commands", "API keys",
      element("p", {}, "From a terminal on the mesh's computer: ", typed(command("api-keys", "add", "NAME"))))),
    element("div", { className: "part only-owner" },
      section("add-key", "Create a key", form, failure, made), section("keys", "All keys", use, revokeFailure, list, status)));
  $("keys-title").tabIndex = -1;
  addEventListener("hashchange", hide);
  const lookAgain = whileShown("keys", look);
  document.addEventListener("owner", () => isOwner() ? lookAgain() : hide());
}

const hide = () => made.replaceChildren();

async function look() {
  if (!isOwner()) return every;
  const mine = ++begun;
  try {
    const { data, required, file } = await get(path);
    if (mine !== begun) return every;
    fill(use, [required, file], () => [hint(uses[required]), ...required !== "nowhere" ? [] : [
      hint("To let other devices in with a key, start it with ", typed(command("serve", "--host", "0.0.0.0"))),
      hint("To require keys here too, set ", typed(`Mesh__ApiKeysFile=${quote(file)}`))]]);
    keep(list, data, key => key.name, () => element("li"), (row, key) => fill(row, key, () => partsOf(key)), $("keys-title"));
    set(status, data.length > 0 ? "" : "No keys yet.");
  } catch (error) {
    set(status, error.message);
  }
  return every;
}

function partsOf({ name, role, revoked }) {
  const isService = services.includes(name);
  const button = element("button", { type: "button", className: "small", textContent: "Revoke", ariaLabel: `Revoke the key ${name}` });
  button.onclick = () => attempt(button, revokeFailure, () => revoke(name), look);
  const facts = [role, revoked && "revoked by a vote", isService && "used by the mesh itself"].filter(Boolean).join(" · ");
  return [element("div", {}, element("strong", { textContent: name }), hint(facts)), !isService && button];
}

async function create() {
  const answer = await (await post(path, { name: name.value.trim(), role: role.value })).json();
  $("add-key").reset();
  const copy = copyButton("Copy the key", () => answer.key);
  made.dataset.name = answer.name;
  made.replaceChildren(element("h4", { textContent: `Key for ${answer.name}` }), hint("Copy it now. It is shown only once."),
    element("p", { className: "command" }, element("code", { textContent: answer.key }), copy));
  copy.focus();
  return `Created the key ${answer.name}.`;
}

async function revoke(name) {
  const warning = "It stops working at once. A new key of the same name does not get its memories.";
  if (!await confirmed(`Revoke the key ${name}?`, warning, "Revoke")) return "";
  await call(`${path}?${new URLSearchParams({ name })}`, { method: "DELETE" });
  if (made.dataset.name === name) hide();
  return `Revoked the key ${name}.`;
}
