// Where conversations are kept: in IndexedDB, a head for each and a row for each message. Only the user deletes one.

import { subPath } from "../page/address.js";
import { database, resultOf } from "../page/database.js";
import { forget, names, read, write } from "../page/store.js";
import { Conversation, isAhead, isWhole, maxTitle, titleOf } from "./conversation.js";
import { readRecord, recordOf } from "./record.js";

const transact = database("chats", { heads: "id", messages: null });   // a message's key is [conversation, message]
const otherTabs = new BroadcastChannel(`mesh${subPath}.chats`);

// Folders of localStorage: that of earlier releases, and that of a closing page, which cannot wait for IndexedDB.
const released = "chat.", rescued = "unsaved.";

const pending = new Map();   // id -> { conversation, isRenamed, hasFailed }, until it is on disk
const written = new WeakSet();   // of whole messages
const listeners = [];
let persisting = null;

/** The listener gets { id, isElsewhere }. Without an id, any conversation may have changed. */
export const onChange = listener => listeners.push(listener);

otherTabs.onmessage = async ({ data: id }) => {
  listeners.forEach(listener => listener({ id, isElsewhere: true }));
  await saveUnsaved();   // that tab may have made room
};

export function tellChange(id, isStored = true) {
  if (isStored) otherTabs.postMessage(id);
  listeners.forEach(listener => listener({ id }));
}

const rangeOf = id => IDBKeyRange.bound([id], [id, []]);
const imagesOf = ({ all }) => all.flatMap(({ images = [] }) => images.map(({ id }) => id));
const readHeads = () => transact("readonly", heads => resultOf(heads.getAll()));
const waiting = () => [...pending.values()].map(({ conversation }) => conversation);

export const listUnsaved = () => waiting().filter(({ id }) => pending.get(id).hasFailed);

/** { id, title, at } of all, saved or not, newest first. */
export async function list() {
  const heads = await readHeads().catch(() => []);
  return heads.filter(({ id }) => !pending.has(id)).concat(waiting()).sort((a, b) => b.at - a.at);
}

/** The ids of all images in use. Rejects if they are not known. */
export const usedImages = async () => [...(await readHeads()).flatMap(({ images }) => images), ...waiting().flatMap(imagesOf)];

/** Null if there is none. Rejects if storage cannot be read. */
export async function load(id) {
  const reading = transact("readonly", (heads, rows) => Promise.all([heads.get(id), rows.getAll(rangeOf(id))].map(resultOf)));
  const [head, messages = []] = await (pending.has(id) ? reading.catch(() => []) : reading);
  for (const message of messages.filter(isWhole)) written.add(message);
  pending.get(id)?.conversation.merge(messages);
  return pending.get(id)?.conversation ?? (head ? new Conversation({ ...head, messages }) : null);
}

/** Adds what storage lacks of a conversation, and returns whether it lacked a message. Rejects if there is no room. */
export async function put(conversation, isRenamed = false) {
  const { id, title, at, leaf, all } = conversation;
  const whole = all.filter(isWhole);
  const hasNews = await transact("readwrite", async (heads, rows) => {
    const head = await resultOf(heads.get(id));
    const offered = all.filter(message => !head || !written.has(message));
    const known = head ? await Promise.all(offered.map(({ key }) => resultOf(rows.get([id, key])))) : [];
    const news = offered.filter((message, i) => isAhead(message, known[i]));
    for (const message of news) rows.put(message, [id, message.key]);
    const images = [...new Set([...head?.images ?? [], ...imagesOf(conversation)])];
    heads.put({ ...(head?.at > at ? head : { id, at, leaf }), title: head && !isRenamed ? head.title : title, images });
    return news.length > 0;
  });
  for (const message of whole) written.add(message);
  return hasNews;
}

/** False if storage has no room: then the conversation waits in this page until it has. A quiet save is told only if that changes. */
export async function save(conversation, { isRenamed, isQuiet } = {}) {
  const { id } = conversation, before = pending.get(id);
  if (before && before.conversation !== conversation) conversation.merge(before.conversation.all);
  const hadFailed = before?.hasFailed ?? false;
  const entry = { conversation, isRenamed: isRenamed || before?.isRenamed, hasFailed: hadFailed };
  pending.set(id, entry);
  persisting ??= navigator.storage?.persist?.().catch(() => false);   // else a browser may clear the store when its disk fills
  entry.hasFailed = await put(conversation, entry.isRenamed).then(() => false, () => true);
  if (!entry.hasFailed && pending.get(id) === entry) pending.delete(id);
  if (!isQuiet || entry.hasFailed !== hadFailed) tellChange(id, !entry.hasFailed);
  return !entry.hasFailed;
}

export function rename(conversation, title) {
  conversation.title = title.trim().slice(0, maxTitle) || titleOf(conversation.messages[0]);
  return save(conversation, { isRenamed: true });
}

/** Rejects if it stays. */
export async function remove(id) {
  const isUnsaved = pending.get(id)?.hasFailed;
  pending.delete(id);
  for (const folder of [released, rescued]) forget(folder + id);
  const removing = transact("readwrite", (heads, rows) => { heads.delete(id); rows.delete(rangeOf(id)); });
  await (isUnsaved ? removing.catch(() => {}) : removing);
  await saveUnsaved();
  tellChange(id);
}

const saveUnsaved = () => Promise.all(listUnsaved().map(conversation => save(conversation, { isQuiet: true })));

/** Moves conversations from localStorage. Each stays there until IndexedDB has it. */
export async function migrate() {
  await Promise.all([released, rescued].flatMap(names).map(async name => {
    const record = read(name), conversation = readRecord(record);
    const isMoved = conversation && await save(conversation, { isQuiet: true, isRenamed: record.isRenamed });
    if (isMoved && JSON.stringify(read(name)) === JSON.stringify(record)) forget(name);
  }));
}

/** For a page that closes: what is not on disk yet goes to localStorage, which does not wait. */
export function rescue() {
  for (const [id, { conversation, isRenamed }] of pending) {
    conversation.merge(readRecord(read(rescued + id))?.all ?? []);
    const messages = conversation.all.filter(message => !written.has(message) || message.key === conversation.leaf);
    write(rescued + id, { ...recordOf(conversation), messages, isRenamed });
  }
}

addEventListener("beforeunload", event => {
  if (listUnsaved().length > 0) event.preventDefault();
});
