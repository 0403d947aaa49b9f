// The list of conversations: search, open, rename, export, import and delete.

import { onNotice } from "../conversations/changes.js";
import { maxTitle } from "../conversations/conversation.js";
import { search } from "../conversations/search.js";
import { headOf, list, listUnsaved, loadLocal, migrate, onChange, rename } from "../conversations/store.js";
import { fetchAll, isSynced } from "../conversations/sync.js";
import { isPartial } from "../conversations/tables.js";
import { exportChats, importChats } from "../conversations/transfer.js";
import { fill, keep } from "../governance/render.js";
import { $, element, iconButton, isComposing, set } from "../page/dom.js";
import { count } from "../page/format.js";
import { onSearch } from "../page/pager.js";
import { deleteChat } from "./deletion.js";
import { conversation, on, open } from "./session.js";
import { startSyncing } from "./syncing.js";
import { fetchAnswers, startUnseen } from "./unseen.js";

const pageSize = 100, day = 86_400_000;
let wanted = pageSize, drawing = null;
let listed = null;   // a promise of the heads. Reading thousands anew at each change would hold up the writes.

export function startList() {
  on("opened", () => { $("talks").hidePopover(); draw(); });
  onChange(({ id }) => { relist(id); draw(); });
  onNotice(say);
  startSyncing();
  startUnseen();
  onSearch($("chat-search"), () => { wanted = pageSize; draw(); });
  $("more-chats").addEventListener("click", () => { wanted += pageSize; draw(); });
  for (const button of document.querySelectorAll(".export-chats")) button.addEventListener("click", () => report(exportAll()));
  $("import-chats").addEventListener("click", () => $("chat-file").click());
  $("chat-file").addEventListener("change", ({ target }) => {
    if (target.files.length === 0) return;
    say("Importing…");
    report(importChats(target.files[0]));
    target.value = "";
  });
}

const say = (...parts) => $("chats-told").replaceChildren(...parts);
const sayFault = error => say(element("span", { className: "bad", textContent: error.message }));
const report = work => work.then(say, sayFault);

async function exportAll() {
  say("Exporting…");
  const fault = isSynced() && await fetchAll().then(() => null, error => error);
  await fetchAnswers();
  const told = await exportChats((await list()).map(({ id }) => id), `mesh-chats-${new Date().toISOString().slice(0, 10)}`, true);
  return fault ? `${told} Chats of other devices may be missing. ${fault.message}` : told;
}

function relist(id) {
  listed = !id || !listed ? null : listed.then(async heads => {
    const head = await headOf(id);
    return heads.filter(other => other.id !== id).concat(head ?? []).sort((a, b) => b.at - a.at);
  });
}

async function draw() {
  drawing?.abort();
  const { signal } = drawing = new AbortController();
  warn();
  const query = $("chat-search").value.trim();
  const heads = await (query ? list() : listed ??= migrate().then(list));
  const found = query ? await search(heads, query, wanted + 1, signal).catch(sayFault) : heads;
  if (signal.aborted || !found) return;
  let last = "";
  keep($("conversations"), found.slice(0, wanted), ({ id }) => id, () => element("li"), (item, { id, title, at, key, excerpt }) => {
    const age = ageOf(at), shown = { id, title, key, excerpt, age: age === last ? "" : age };
    last = age;
    if (!item.querySelector("input")) fill(item, shown, () => lineOf(shown));
    item.querySelector(".name").ariaCurrent = id === conversation().id ? "true" : null;
  });
  $("more-chats").hidden = found.length <= wanted;
  const unread = query ? heads.filter(isPartial).length : 0;
  set($("no-conversations"), unread > 0 ? `Not searched in full, because they have not come from the mesh yet: ${count(unread, "chat")}.`
    : found.length > 0 ? "" : query ? "No chat has these words." : "No chats yet.");
}

function warn() {
  const [first, ...others] = listUnsaved();
  $("storage-full").hidden = !first;
  set($("unsaved"), !first ? "" : `Browser storage is full or turned off. Not saved: “${first.title}”`
    + `${others.length > 0 ? ` and ${others.length} more` : ""}. Export your chats, or delete some to make room.`);
}

function ageOf(at) {
  const days = Math.ceil((new Date().setHours(0, 0, 0, 0) - at) / day);
  return days <= 0 ? "Today" : days === 1 ? "Yesterday" : days <= 7 ? "Last 7 days" : days <= 30 ? "Last 30 days" : "Older";
}

function lineOf({ id, title, key, excerpt, age }) {
  const onclick = () => { open(id, key); $("question").focus(); };
  const line = element("div", { className: "line" },
    element("button", { type: "button", className: "name", textContent: title, title, "data-act": "open", onclick }),
    iconButton("pencil", `Rename ${title}`, () => askTitle(line, id, title)),
    iconButton("download", `Export ${title}`, () => report(fetchAnswers(id).then(() => exportChats([id], title)))),
    iconButton("bin", `Delete ${title}`, click => deleteChat(id, click).catch(sayFault)));
  return [age && element("h3", { textContent: age }), line, excerpt && element("p", { className: "hint", textContent: excerpt, onclick })];
}

const find = async id => id === conversation().id ? conversation() : loadLocal(id);

function askTitle(line, id, title) {
  const field = element("input", { value: title, maxLength: maxTitle, ariaLabel: "New name", onblur: () => end(true), onkeydown: press });
  line.hidden = true;
  line.after(field);
  field.focus();
  field.select();

  function press(event) {
    if (isComposing(event) || (event.key !== "Enter" && event.key !== "Escape")) return;
    event.preventDefault();
    end(event.key === "Enter");
    line.firstChild.focus();
  }

  function end(isWanted) {
    field.onblur = null;
    field.remove();
    line.hidden = false;
    if (isWanted && field.value !== title) find(id).then(found => found && rename(found, field.value), sayFault);
  }
}
