// The page at #keys: the API keys for the owner, and usage for everyone. A new key is shown once and kept nowhere.

import { attempt } from "../governance/act.js";
import { command, quote, typed } from "../governance/commands.js";
import { fill, keep } from "../governance/render.js";
import { failureLine, hint, section } from "../learning/parts.js";
import { confirmed } from "../owner/confirm.js";
import { openHint } from "../owner/mark.js";
import { isOwner } from "../owner/session.js";
import { call, get, post } from "../page/client.js";
import { copyButton } from "../page/clipboard.js";
import { $, element, isComposing, set } from "../page/dom.js";
import { whileShown } from "../page/pages.js";
import { limitFields, limitLines } from "./limits.js";
import { tokensToday, usageSection } from "./usage.js";
import { askUsers, userChooser, usersSection } from "./users.js";

const path = "/mesh/owner/keys", every = 5000;
const services = ["mesh-governance", "mesh-selfprompt"];   // they would make a revoked key again
const uses = {
  everywhere: "Every program needs a key.",
  network: "Programs on other devices need a key. On the mesh's computer, your account needs none, and other accounts are guests.",
  nowhere: "This mesh serves only its own computer. Your account needs no key there, and other accounts without one are guests.",
};
const name = element("input", { maxLength: 64, required: true, autocomplete: "off", spellcheck: false, placeholder: "laptop" });
const role = element("select", {}, new Option("user: asks", "user"), new Option("admin: also changes models", "admin"));
const made = element("div", { id: "new-key" }), list = element("ul", { id: "key-list", className: "entries" });
const use = element("div"), status = hint(), revokeFailure = failureLine();
const limits = limitFields(), person = userChooser("a new user");
let begun = 0, keys = [];

export function startKeys() {
  const button = element("button", { className: "primary", textContent: "Create key" }), failure = failureLine();
  const onsubmit = event => {
    event.preventDefault();
    attempt(button, failure, create, lookAtAll);
  };
  const form = element("form", { className: "key-form", onsubmit },
    element("div", { id: "add-key", className: "row" }, element("label", {}, "Key name", name), element("label", {}, "Role", role)),
    element("label", {}, "Whose key", person),
    limits.node, failure, element("div", { className: "row" }, button));
  $("keys").append(element("h2", { className: "hidden", textContent: "Keys" }), openHint("create, limit and revoke keys"),
    element("div", { className: "not-for-owner" }, section("key-commands", "API keys",
      element("p", {}, "From a terminal on the mesh's computer: ", typed(command("api-keys", "add", "NAME"))))),
    element("div", { className: "part only-owner" },
      section("add-key", "Create a key", form, made), section("keys", "All keys", use, revokeFailure, list, status)),
    usersSection(), usageSection());
  $("keys-title").tabIndex = -1;
  addEventListener("hashchange", hide);
  document.addEventListener("experts", () => isOwner() && limits.list());
  const lookAgain = whileShown("keys", look);
  document.addEventListener("owner", () => isOwner() ? lookAgain() : hide());
}

const hide = () => made.replaceChildren();

const lookAtAll = () => Promise.all([look(), askUsers()]);

async function look() {
  if (!isOwner()) return every;
  const mine = ++begun;
  try {
    const [{ data, required, file }, today] = await Promise.all([get(path), tokensToday().catch(() => null)]);
    if (mine !== begun) return every;
    keys = data;
    fill(use, [required, file], () => [hint(uses[required]), ...required !== "nowhere" ? [] : [
      hint("To let other devices in with a key, start it with ", typed(command("serve", "--host", "0.0.0.0"))),
      hint("To require keys here too, set ", typed(`Mesh__ApiKeysFile=${quote(file)}`))]]);
    keep(list, data, key => key.name, rowOf, (row, key) => describe(row, key, today ? today.get(key.user) ?? 0 : undefined), $("keys-title"));
    set(status, data.length > 0 ? "" : "No keys yet.");
  } catch (error) {
    set(status, error.message);
  }
  return every;
}

/** Only its first child is drawn again, so new counts disturb no open form. */
function rowOf({ name }) {
  const small = (textContent, ariaLabel, onclick) => element("button", { type: "button", className: "small", textContent, ariaLabel, onclick });
  const edit = small("Limits", `Limits of the key ${name}`, () => toggle(edit.ariaExpanded !== "true"));
  const drop = small("Revoke", `Revoke the key ${name}`, () => attempt(drop, revokeFailure, () => revoke(name), lookAtAll));
  const renew = small("Replace", `Replace the key ${name}`, () => attempt(renew, revokeFailure, () => replace(name), look));
  const row = element("li", {}, element("div"), services.includes(name) ? null : element("div", { className: "row" }, edit, renew, drop));
  edit.ariaExpanded = "false";
  return row;

  function toggle(isOpen) {
    edit.ariaExpanded = String(isOpen);
    row.querySelector("form")?.remove();
    if (isOpen) row.append(limitsForm(keys.find(key => key.name === name), () => toggle(false)));
    (isOpen ? row.querySelector("input") : edit).focus();
  }
}

function describe(row, key, used) {
  const facts = [key.role === "invitation" ? "invitation: each person who opens its link gets a key" : key.role,
    key.revoked && "revoked by a vote", services.includes(key.name) && "used by the mesh itself"].filter(Boolean).join(" · ");
  fill(row.firstChild, [key, used], () => [element("strong", { textContent: key.name }), hint(facts), ...limitLines(key, used)]);
}

function limitsForm(key, close) {
  const fields = limitFields(key), failure = failureLine(), button = element("button", { className: "primary", textContent: "Save limits" });
  const onsubmit = event => {
    event.preventDefault();
    attempt(button, failure, save, () => {});
  };
  const onkeydown = event => { if (event.key === "Escape" && !isComposing(event)) close(); };
  return element("form", { className: "key-form", ariaLabel: `Limits of ${key.name}`, onsubmit, onkeydown }, fields.node, failure,
    element("div", { className: "row" }, button, element("button", { type: "button", textContent: "Cancel", onclick: close })));

  async function save() {
    await fields.send(body => call(`${path}/limits?${new URLSearchParams({ name: key.name })}`, { method: "PUT", body: JSON.stringify(body) }));
    await look();   // else the form could open again with the old limits
    close();
    return `Saved the limits of ${key.name}.`;
  }
}

async function create() {
  const fields = { name: name.value.trim(), role: role.value, user: person.value || undefined };
  const answer = await (await limits.send(body => post(path, { ...fields, ...body }))).json();
  name.form.reset();
  show(answer);
  return `Created the key ${answer.name}.`;
}

async function replace(name) {
  const warning = "The old secret stops working at once. The new one keeps the memories, chats and limits.";
  if (!await confirmed(`Replace the key ${name}?`, warning, "Replace")) return "";
  show(await (await post(`${path}/replace?${new URLSearchParams({ name })}`)).json());
  return `Replaced the key ${name}.`;
}

function show({ name, key, link, qr_code: src }) {
  const copy = copyButton("Copy the key", () => key), isLocal = ["127.0.0.1", "localhost", "[::1]"].includes(new URL(link).hostname);
  made.dataset.name = name;
  made.replaceChildren(element("h4", { textContent: `Key for ${name}` }), hint("Copy it now. It is shown only once."),
    element("p", { className: "command" }, element("code", { textContent: key }), copy),
    hint("Scan this code, or send the link, to sign a browser in."), element("img", { src, alt: "QR code of the sign-in link" }),
    element("p", { className: "command" }, element("samp", { textContent: link }), copyButton("Copy the link", () => link)),
    ...isLocal ? [hint("This address works only on this computer. For other devices, start the mesh with --host 0.0.0.0.")] : []);
  copy.focus();
}

async function revoke(name) {
  const warning = "It stops working at once. Its user's memories and chats stay, but a new key gets them only if you make it for that user.";
  if (!await confirmed(`Revoke the key ${name}?`, warning, "Revoke")) return "";
  await call(`${path}?${new URLSearchParams({ name })}`, { method: "DELETE" });
  if (made.dataset.name === name) hide();
  return `Revoked the key ${name}.`;
}
