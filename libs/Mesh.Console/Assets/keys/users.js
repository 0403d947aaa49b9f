// For admins: the users, with their keys, machines and sign-ins. Two can be joined, and a user's data exported or deleted.

import { attempt } from "../governance/act.js";
import { fill, keep } from "../governance/render.js";
import { failureLine, hint, section } from "../learning/parts.js";
import { confirmed } from "../owner/confirm.js";
import { isOwner } from "../owner/session.js";
import { call, get, post } from "../page/client.js";
import { $, element, saveAs, set } from "../page/dom.js";
import { page } from "../page/pages.js";
import { user as me } from "../page/user.js";

const path = "/mesh/users", maxShown = 100;
const list = element("ul", { id: "user-list", className: "entries" }), status = hint(), failure = failureLine();
const search = element("input", { type: "search", maxLength: 200, placeholder: "Search users", ariaLabel: "Search users", oninput: () => draw() });
const node = Object.assign(section("users", "Users",
  hint("Memories, chats and limits belong to a user. If one person is listed twice, such as with a laptop, join the two."),
  search, failure, list, status), { hidden: true });
const choosers = [];
let users = [], begun = 0;

export function usersSection() {
  addEventListener("hashchange", askUsers);
  document.addEventListener("owner", askUsers);
  askUsers();
  return node;
}

/** A field that offers all users, after a first choice without one. */
export function userChooser(first, except) {
  const select = element("select");
  const offer = () => fill(select, users.map(({ id }) => id), () => {
    const chosen = select.value;
    return [new Option(first, ""), ...users.filter(({ id }) => id !== except).map(user => new Option(labelOf(user), user.id, false, user.id === chosen))];
  });
  if (except === undefined) choosers.push(offer);
  offer();
  return select;
}

/** The list reads every store, so it is asked for only when the page opens or changes something. */
export async function askUsers() {
  if (!(isOwner() || (await me).role === "admin") || page() !== "keys") return;
  const mine = ++begun;
  node.hidden = false;
  try {
    const { data } = await get(path);
    if (mine !== begun) return;
    users = data;
    for (const offer of choosers) offer();
    draw();
  } catch (error) {
    set(status, error.message);
  }
}

const credentialsOf = ({ credentials }) =>
  credentials.map(({ kind, name }) => kind === "local" ? "the mesh's computer" : `${kind} ${name}`).join(" · ") || "no key or machine is left";

/** A new key can take the name of a revoked one. */
const labelOf = user => users.some(other => other !== user && other.name === user.name) ? `${user.name} (${user.id.slice(-6)})` : user.name;

function draw() {
  const wanted = search.value.trim().toLowerCase();
  const found = users.filter(user => `${user.name} ${credentialsOf(user)}`.toLowerCase().includes(wanted));
  search.hidden = users.length <= 10 && wanted === "";
  $("users-title").tabIndex = -1;
  keep(list, found.slice(0, maxShown), user => `${user.id} ${labelOf(user)}`, rowOf, (row, user) =>
    fill(row.firstChild, user, () => [element("strong", { textContent: labelOf(user) }), hint(credentialsOf(user))]), $("users-title"));
  set(status, found.length > maxShown ? `${found.length - maxShown} more. Search for them.` : found.length === 0 ? "No user matches." : "");
}

function rowOf(user) {
  const name = labelOf(user), address = `${path}/${encodeURIComponent(user.id)}`;
  const small = (textContent, ariaLabel, run) => {
    const button = element("button", { type: "button", className: "small", textContent, ariaLabel, onclick: () => run(button) });
    return button;
  };
  const join = small("Join…", `Join ${name} to another user`, () => {
    join.ariaExpanded = String(join.ariaExpanded !== "true");
    row.querySelector("form")?.remove();
    if (join.ariaExpanded === "true") row.appendChild(joinForm(user, name, address)).querySelector("select").focus();
  });
  join.ariaExpanded = "false";
  const row = element("li", {}, element("div"), element("div", { className: "row" }, join,
    small("Export", `Export the data of ${name}`, button => attempt(button, failure, () => save(name, address), () => {})),
    small("Delete data", `Delete data of ${name}`, button => attempt(button, failure, () => erase(name, address), askUsers))));
  return row;
}

function joinForm(user, name, address) {
  const into = Object.assign(userChooser("Choose a user", user.id), { required: true }), button = element("button", { textContent: "Join" });
  const onsubmit = event => {
    event.preventDefault();
    attempt(button, failure, async () => {
      const other = into.selectedOptions[0].text;
      if (!await confirmed(`Join ${name} to ${other}?`, "They will read each other's memories and chats. It cannot be undone.", "Join")) return "";
      await post(`${address}/join`, { into: into.value });
      return `Joined ${name} to ${other}.`;
    }, askUsers);
  };
  return element("form", { className: "key-form", onsubmit },
    element("label", {}, `${name} is the same person as`, into), element("div", { className: "row" }, button));
}

async function save(name, address) {
  const download = `${name.replace(/[^\p{L}\p{M}\w.@-]+/gu, "-")}.json`;
  saveAs(await (await call(`${address}/export`)).blob(), download);
  return `Downloaded as ${download}.`;
}

async function erase(name, address) {
  const warning = "This deletes their memories, synced chats, responses, ratings, request records and usage. Their keys and machines go on working.";
  if (!await confirmed(`Delete the data of ${name}?`, warning, "Delete")) return "";
  await call(address, { method: "DELETE" });
  return `Deleted the data of ${name}.`;
}
