// The Documents button below the question, and the dialog in which a chat's collections are picked.

import { conversation, on, startNew } from "../chat/session.js";
import { fill, keep } from "../governance/render.js";
import { $, element, set } from "../page/dom.js";
import { page } from "../page/pages.js";
import { choiceOf, choose, withCollections } from "../tools/choice.js";
import { drawPicks } from "../tools/picker.js";
import { allCollections, factsOf, nameOf, refreshCollections } from "./collections.js";

const maxPicked = 16;   // the router's DocumentQuery.MaxCollections
let hasFailed = false;

const pickedIn = chat => choiceOf(chat)?.collections ?? [];
const isIn = (collections, { id }) => collections.some(other => other.id === id);

export function startCollectionPicker() {
  $("pick-collections").addEventListener("click", () => {
    $("collection-picker").showModal();
    refresh();
  });
  for (const event of ["opened", "changed"]) on(event, draw);
  document.addEventListener("collections", draw);
  addEventListener("focus", refresh);   // the user may have added one in a terminal
  addEventListener("hashchange", () => page() === "chat" && refresh());
  document.addEventListener("experts", () => hasFailed && refresh());
  refresh();
}

export function startChatWith(collection) {
  startNew();
  pick(conversation(), [collection]);
  addEventListener("hashchange", () => $("question").focus(), { once: true });
  location.hash = "chat";
}

/** Takes the collections that are gone out of a chat, so that it can go on. Returns what to tell the user. */
export async function unpickLost(chat) {
  const found = await refreshCollections().catch(() => null), lost = pickedIn(chat).filter(one => found && !isIn(found, one));
  if (lost.length === 0) return "A collection of this chat cannot be found. Check its collections under Documents, below the question.";
  pick(chat, pickedIn(chat).filter(one => !isIn(lost, one)));
  return lost.map(({ name }) => `“${name}” was deleted or is no longer shared with you, so this chat no longer searches it.`).join(" ");
}

async function refresh() {
  const error = await refreshCollections().then(() => null, error => error);
  hasFailed = error && !(error.status < 500);
  set($("collection-picker-fault"), error?.message ?? "");
}

function pick(chat, collections) {
  choose(chat, withCollections(choiceOf(chat), collections.map(one => ({ id: one.id, name: nameOf(one) }))));
  draw();
}

/** What is picked stays in view when it is gone, so that it can be turned off. */
function draw() {
  const picked = pickedIn(conversation()), all = [...allCollections(), ...picked.filter(one => !isIn(allCollections(), one))];
  const button = $("pick-collections");
  button.hidden = all.length === 0;
  set(button, picked.length === 0 ? "Documents" : `Documents: ${picked.length > 1 ? picked.length : nameOf(all.find(one => isIn(picked, one)))}`);
  button.classList.toggle("picked", picked.length > 0);
  drawPicks();
  keep($("collection-choices"), all, ({ id }) => id, rowOf, (row, collection) => {
    const checked = isIn(picked, collection), facts = collection.mesh ? factsOf(collection) : "Deleted, or no longer shared with you.";
    Object.assign(row.querySelector("input"), { checked, disabled: !checked && picked.length >= maxPicked });
    fill(row.querySelector("span"), [collection.name, facts], () => [nameOf(collection), element("small", {}, facts)]);
  }, $("collection-picker").querySelector("form button"));
  set($("collection-limit"), picked.length >= maxPicked ? `A chat can search at most ${maxPicked} collections.` : "");
}

function rowOf(collection) {
  const others = () => pickedIn(conversation()).filter(({ id }) => id !== collection.id);
  const onchange = ({ target }) => pick(conversation(), [...others(), ...target.checked ? [collection] : []]);
  return element("li", {}, element("label", {}, element("input", { type: "checkbox", onchange }), element("span")));
}
