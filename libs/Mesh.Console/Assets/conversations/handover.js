// When the user of this browser changes: who gets the chats that were stored under no name or another one, and whose copy goes.

import { subPath } from "../page/address.js";
import { database, destroy, mayExist, resultOf } from "../page/database.js";
import { folderOf, idsOf, ownName } from "../page/spaces.js";
import { forget, names, read, write } from "../page/store.js";
import { signedOut, user } from "../page/user.js";
import { tellNotice } from "./changes.js";
import { isForMesh } from "./outbox.js";
import { add, enqueue, forgotten, rangeOf, sentOf, stateOf, tablesOf, transact, unknown } from "./tables.js";

const heirName = "chats-heir", usersName = "chats-users";
const chatsPerMove = 50, rollCallTime = 500;   // ms

let ownId = null;

// Two tabs may have two users. Each says so when asked.
const rollCall = () => new BroadcastChannel(`mesh${subPath}.chats-users`);
const answering = Object.assign(rollCall(), { onmessage: ({ data }) => data === null && ownId && answering.postMessage(ownId) });

document.addEventListener("user", () => { if (!ownId && signedOut()?.isFinal) clearOthers(); });

/**
 * Moves here what belongs to the user: the chats of users who were joined to them, and those of earlier releases if they are the first user
 * since. Returns the folders of localStorage that may hold chats of theirs.
 */
export async function takeOver() {
  const own = idsOf(await user), [id] = own;
  ownId = id;
  const isHeir = (await user).role !== "guest" && own.includes(read(heirName) ?? id);
  if (isHeir) write(heirName, id);
  write(usersName, [...new Set([...usersHere(), id])]);
  try {
    if (isHeir) await move("", { heads: "id", messages: null });
    for (const other of own.slice(1)) await move(folderOf(other));
  } catch (error) {
    tellNotice(`Some earlier chats of this browser are not shown yet. ${error.message} Make room, and load the page again.`);
  }
  // Chats may have filled localStorage, and are about to leave it.
  if (isHeir) addEventListener("pagehide", () => read(heirName) ?? write(heirName, id));
  clearOthers(own);
  return [...own.map(one => `${folderOf(one)}unsaved.`), ...isHeir ? ["chat.", "unsaved."] : []];
}

const usersHere = () => [read(usersName)].flat().filter(id => typeof id === "string");

async function move(folder, layout) {
  for (const name of folder ? names(`${folder}draft.`) : [])
    if (write(folderOf(ownId) + name.slice(folder.length), read(name))) forget(name);
  if (await mayExist(`${folder}chats`).catch(() => false)) {
    await moveChats(tablesOf(`${folder}chats`, layout));
    destroy(`${folder}chats`);
  }
  // Images come after their chats, or another tab would sweep them.
  for (const name of folder ? ["images", "drafts"] : ["images"]) {
    if (!await mayExist(folder + name).catch(() => false)) continue;
    const [from, to] = [folder + name, ownName(name)].map(one => database(one, { files: null }));
    for (const key of await from("readonly", files => resultOf(files.getAllKeys()))) {
      const file = await from("readonly", files => resultOf(files.get(key)));
      if (file) await to("readwrite", files => { files.put(file, key); });
      await from("readwrite", files => { files.delete(key); });
    }
    destroy(folder + name);
  }
}

/** A part at a time, so it needs little more room than the chats have. */
async function moveChats(from) {
  for (;;) {
    const part = await from("readonly", async tables => Promise.all((await resultOf(tables.heads.getAll(null, chatsPerMove))).map(async head =>
      ({ head, all: await resultOf(tables.messages.getAll(rangeOf(head.id))), sent: tables.sent && await sentOf(tables, head.id) }))));
    if (part.length === 0) break;
    await transact("readwrite", tables => Promise.all(part.filter(({ all }) => all.length > 0).map(chat => moveChat(tables, chat))));
    await from("readwrite", ({ heads, messages }) => part.forEach(({ head }) => { heads.delete(head.id); messages.delete(rangeOf(head.id)); }));
  }
  const marks = await from("readonly", tables => tables.marks ? resultOf(tables.marks.getAll()) : []);
  await transact("readwrite", tables => Promise.all(marks.filter(({ isSent }) => !isSent).map(async mark => {
    if (await resultOf(tables.heads.get(mark.id))) return;
    tables.marks.put({ ...mark, seen: undefined });
    enqueue(tables, mark.id);
  })));
}

/** Where either user syncs, it is held until the user sends it, or the mesh shows that it has it. */
async function moveChat(tables, { head, all, sent }) {
  const [known, mark] = await Promise.all([tables.heads.get(head.id), tables.marks.get(head.id)].map(resultOf)), { isOn } = await stateOf(tables);
  if (known || mark) return add(tables, head, all.filter(({ key }) => !mark || !sent?.keys.has(key)));
  for (const message of all) tables.messages.put(message, [head.id, message.key]);
  tables.heads.put(head.change === undefined ? { ...head, isHeld: isOn } : { ...head, ...unknown, isHeld: true });
  if (sent) tables.sent.put(forgotten(sent), head.id);
  enqueue(tables, head.id);
}

/** Removes the copies of the users who have left, if the mesh has all of it. */
async function clearOthers(own = []) {
  const left = new Set(usersHere().filter(id => !own.includes(id)));
  if (left.size === 0) return;
  const asking = Object.assign(rollCall(), { onmessage: ({ data }) => left.delete(data) });
  asking.postMessage(null);
  await new Promise(done => setTimeout(done, rollCallTime));
  asking.close();
  for (const id of left) if (id !== ownId) await clear(folderOf(id)).catch(() => {});   // without storage there is no copy
}

async function clear(folder) {
  if (names(`${folder}unsaved.`).length > 0 || !await mayExist(`${folder}chats`)) return;
  const isCleared = await tablesOf(`${folder}chats`)("readwrite", async tables => {
    const state = await stateOf(tables);
    if (!state.cursor || await resultOf(tables.outbox.count()) > 0) return false;
    for (const head of (await resultOf(tables.heads.getAll())).filter(({ isBare }) => !isBare)) {
      const [all, sent] = await Promise.all([resultOf(tables.messages.getAll(rangeOf(head.id))), sentOf(tables, head.id)]);
      if (head.isHeld || all.some(message => !sent.keys.get(message.key) && (message.content || message.thought || isForMesh(message, all)))) return false;
    }
    // The marks stay. They hold no text, and after a restore they delete again.
    for (const name of ["heads", "messages", "sent"]) tables[name].clear();
    tables.state.put({ ...state, cursor: undefined }, "sync");
    return true;
  });
  if (isCleared) destroy(`${folder}images`);
}
