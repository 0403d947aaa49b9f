// A user's conversations in IndexedDB, and the user's own changes to them.
//   heads     { id, title, at, leaf, images }, and for syncing: life, renamed, change (the mesh's last), have (the last whose messages are here),
//             isBare (no message is here), isHeld (it is not sent until the user says so), gone (keys of deleted messages)
//   messages  by [conversation, key]
//   sent      by conversation, what the mesh has: { keys: Map of key to rank, images, version }. Rank 0: it had it once.
//   marks     deleted conversations: { id, life, gone, seen, isSent }
//   outbox    by conversation, a token that is new at each change that the mesh may lack
//   state     "sync": { isOn, epoch, cursor, history }. The history is a token that is new whenever the mesh has lost what it had.

import { database, resultOf } from "../page/database.js";
import { ownName } from "../page/spaces.js";
import { isAhead, isWhole, newKey } from "./conversation.js";

const stores = { heads: "id", messages: null, sent: null, marks: "id", outbox: null, state: null };

/** As `database`, but `act` gets the stores by name. */
export function tablesOf(name, layout = stores) {
  const open = database(name, layout), names = Object.keys(layout);
  return (mode, act) => open(mode, (...opened) => act(Object.fromEntries(names.map((one, i) => [one, opened[i]]))));
}

export const transact = tablesOf(ownName("chats"));

export const rangeOf = id => IDBKeyRange.bound([id], [id, []]);

export const stateOf = async ({ state }) => await resultOf(state.get("sync")) ?? { isOn: false };

export const readState = () => transact("readonly", stateOf);

export const sentOf = async ({ sent }, id) => await resultOf(sent.get(id)) ?? { keys: new Map(), images: [] };

/** For a mesh that may have lost all of it. */
export const forgotten = ({ keys }) => ({ keys: new Map([...keys.keys()].map(key => [key, 0])), images: [] });

/** The mesh replaces a message only with one of a higher rank. */
export const rankOf = message => isWhole(message) ? 2 : 1;

/** What the mesh knows of a head besides its messages. */
export const versionOf = ({ at, renamed = 0 }) => `${at} ${renamed}`;

export const isPartial = ({ change, have }) => change > 0 && have < change;

/** For a head whose messages must be compared with the mesh's, when that next tells of it. */
export const unknown = { change: 0, have: -1 };

export const enqueue = ({ outbox }, id) => outbox.put(newKey(), id);

export const withImages = (ids = [], messages) => [...new Set([...ids, ...messages.flatMap(({ images = [] }) => images.map(({ id }) => id))])];

/** Returns whether a message was new. A page that still shows a deleted chat adds only what was written after that. */
export async function add(tables, { id, title, at, leaf }, all, { isRenamed, isRevived, isStored = () => false } = {}) {
  const { heads, messages, marks } = tables;
  const [head, mark] = await Promise.all([heads.get(id), marks.get(id)].map(resultOf));
  const gone = new Set(isRevived ? [] : (head ?? mark)?.gone);
  const offered = all.filter(message => !gone.has(message.key) && !(head && isStored(message)));
  const known = head ? await Promise.all(offered.map(({ key }) => resultOf(messages.get([id, key])))) : [];
  const news = offered.filter((message, i) => isAhead(message, known[i]));
  if (!head && news.length === 0) return false;
  for (const message of news) messages.put(message, [id, message.key]);
  const next = { ...head ?? { id, title, ...(mark && { life: mark.life + 1, ...unknown }) }, gone: [...gone], images: withImages(head?.images, news) };
  if (!(head?.at > at)) Object.assign(next, { at, leaf });
  // A device whose clock is behind still wins over the title that it has seen.
  if (isRenamed) Object.assign(next, { title, renamed: Math.max(Date.now(), (head?.renamed ?? 0) + 1) });
  if (news.length > 0) next.isBare = false;
  heads.put(next);
  if (mark) marks.delete(id);
  if (news.length > 0 || isRenamed) enqueue(tables, id);
  return news.length > 0;
}

/** One that the mesh may have leaves a mark. */
export async function erase(tables, id) {
  const { heads, messages, sent, marks, outbox } = tables;
  const [head, keys, { isOn }] = await Promise.all([resultOf(heads.get(id)), resultOf(messages.getAllKeys(rangeOf(id))), stateOf(tables)]);
  if (!head) return;
  for (const store of [heads, sent, outbox]) store.delete(id);
  messages.delete(rangeOf(id));
  if (!isOn && !head.isHeld) return;
  marks.put({ id, life: head.life ?? 0, gone: [...head.gone ?? [], ...keys.map(([, key]) => key)], seen: head.change ?? 0 });
  enqueue(tables, id);
}
