// Where conversations are kept: in IndexedDB, a head for each and a row for each message. Only the user deletes one.

import { resultOf } from "../page/database.js";
import { ownFolder } from "../page/spaces.js";
import { forget, names, read, write } from "../page/store.js";
import { onChange, tellChange, tellWritten } from "./changes.js";
import { Conversation, isWhole, maxTitle, titleOf } from "./conversation.js";
import { takeOver } from "./handover.js";
import { readRecord, recordOf } from "./record.js";
import { fetchChats } from "./remote.js";
import { add, erase, isPartial, rangeOf, transact } from "./tables.js";

export { onChange, tellChange };

const openTimeout = { bare: 30_000, partial: 2000 };   // ms; a chat that is here in part does not wait long for the rest

// Folders of localStorage: that of this user's closing pages, which cannot wait for IndexedDB, and all that may hold chats of theirs.
let rescued = null, folders = [], migrated = null;
ownFolder.then(folder => rescued = `${folder}unsaved.`);

const pending = new Map();   // id -> { conversation, isRenamed, isRevived, hasFailed }, until it is on disk
const written = new WeakSet();   // of whole messages
let persisting = null;

onChange(({ isElsewhere }) => isElsewhere && saveUnsaved());   // another tab may have made room

const imagesOf = ({ all }) => all.flatMap(({ images = [] }) => images.map(({ id }) => id));
const readHeads = () => transact("readonly", ({ heads }) => resultOf(heads.getAll()));
const waiting = () => [...pending.values()].map(({ conversation }) => conversation);

export const listUnsaved = () => waiting().filter(({ id }) => pending.get(id).hasFailed);

/** { id, title, at } of all, saved or not, newest first. */
export async function list() {
  const heads = await readHeads().catch(() => []);
  return heads.filter(({ id }) => !pending.has(id)).concat(waiting()).sort((a, b) => b.at - a.at);
}

/** What `list` has of one. Undefined if there is none. */
export const headOf = async id =>
  pending.get(id)?.conversation ?? await transact("readonly", ({ heads }) => resultOf(heads.get(id))).catch(() => undefined);

/** The ids of all images in use. Rejects if they are not known. */
export const usedImages = async () => [...(await readHeads()).flatMap(({ images }) => images), ...waiting().flatMap(imagesOf)];

/** Null if there is none. Rejects if storage cannot be read, or if only the mesh has it and cannot be reached. */
export async function load(id) {
  const local = await loadLocal(id);
  if (!local?.isPartial) return local;
  const isBare = local.all.length === 0;
  await fetchChats([id], isBare ? openTimeout.bare : openTimeout.partial).catch(error => {
    if (isBare) throw new Error(`It has not come from the mesh yet. ${error.message}`);
  });
  const fetched = await loadLocal(id);
  return fetched?.all.length > 0 ? fetched : null;
}

/** What this browser has of it. With `isPartial`, the mesh has more, and it may have no message. `gone` has the keys of deleted ones. */
export async function loadLocal(id) {
  const reading = transact("readonly", ({ heads, messages, marks }) =>
    Promise.all([heads.get(id), messages.getAll(rangeOf(id)), marks.get(id)].map(resultOf)));
  const [head, messages = [], mark] = await (pending.has(id) ? reading.catch(() => []) : reading);
  for (const message of messages.filter(isWhole)) written.add(message);
  pending.get(id)?.conversation.merge(messages);
  const found = pending.get(id)?.conversation ?? (head ? new Conversation({ ...head, messages }) : null);
  const present = new Set(messages.map(({ key }) => key)), gone = pending.get(id)?.isRevived ? [] : (head ?? mark)?.gone ?? [];
  return found && Object.assign(found, { isPartial: Boolean(head) && isPartial(head), gone: gone.filter(key => !present.has(key)) });
}

/**
 * Adds what storage lacks of a conversation, and returns whether it lacked a message. Rejects if there is no room.
 * @param isRevived the user wants the messages back that were deleted from a synced chat
 */
export async function put(conversation, isRenamed = false, isRevived = false) {
  const { id, title, at, leaf, all } = conversation;
  const whole = all.filter(isWhole);
  const hasNews = await transact("readwrite", tables =>
    add(tables, { id, title, at, leaf }, all, { isRenamed, isRevived, isStored: message => !isRevived && written.has(message) }));
  for (const message of whole) written.add(message);
  tellWritten();
  return hasNews;
}

/** False if storage has no room: then the conversation waits in this page until it has. A quiet save is told only if that changes. */
export async function save(conversation, { isRenamed, isRevived, isQuiet } = {}) {
  const { id } = conversation, before = pending.get(id);
  if (before && before.conversation !== conversation) conversation.merge(before.conversation.all);
  const hadFailed = before?.hasFailed ?? false;
  const entry = { conversation, isRenamed: isRenamed || before?.isRenamed, isRevived: isRevived || before?.isRevived, hasFailed: hadFailed };
  pending.set(id, entry);
  persisting ??= navigator.storage?.persist?.().catch(() => false);   // else a browser may clear the store when its disk fills
  entry.hasFailed = await put(conversation, entry.isRenamed, entry.isRevived).then(() => false, () => true);
  if (!entry.hasFailed && pending.get(id) === entry) pending.delete(id);
  if (!isQuiet || entry.hasFailed !== hadFailed) tellChange(id, !entry.hasFailed);
  return !entry.hasFailed;
}

export function rename(conversation, title) {
  conversation.title = title.trim().slice(0, maxTitle) || titleOf(conversation.messages[0] ?? {});
  return save(conversation, { isRenamed: true });
}

/** Rejects if it stays. */
export async function remove(id) {
  const isUnsaved = pending.get(id)?.hasFailed;
  pending.delete(id);
  for (const folder of folders) forget(folder + id);
  const removing = transact("readwrite", tables => erase(tables, id));
  await (isUnsaved ? removing.catch(() => {}) : removing);
  tellWritten();
  await saveUnsaved();
  tellChange(id);
}

const saveUnsaved = () => Promise.all(listUnsaved().map(conversation => save(conversation, { isQuiet: true })));

/** Once the user is known, moves their conversations here from earlier places. Each stays there until IndexedDB has it. */
export const migrate = () => migrated ??= moveAll();

async function moveAll() {
  folders = await takeOver();
  await Promise.all(folders.flatMap(names).map(async name => {
    const record = read(name), conversation = readRecord(record);
    const isMoved = conversation && await save(conversation, { isQuiet: true, isRenamed: record.isRenamed, isRevived: record.isRevived });
    if (isMoved && JSON.stringify(read(name)) === JSON.stringify(record)) forget(name);
  }));
}

/** For a page that closes: what is not on disk yet goes to localStorage, which does not wait. */
export function rescue() {
  for (const [id, { conversation, isRenamed, isRevived }] of rescued ? pending : []) {
    conversation.merge(readRecord(read(rescued + id))?.all ?? []);
    const messages = conversation.all.filter(message => isRevived || !written.has(message) || message.key === conversation.leaf);
    write(rescued + id, { ...recordOf(conversation), messages, isRenamed, isRevived });
  }
}

addEventListener("beforeunload", event => {
  if (listUnsaved().length > 0) event.preventDefault();
});
