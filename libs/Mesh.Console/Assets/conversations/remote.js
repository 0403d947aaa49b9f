// The mesh's routes for chats, and the messages that come from there.

import { call } from "../page/client.js";
import { resultOf } from "../page/database.js";
import { isAhead, isWhole } from "./conversation.js";
import { readMessage } from "./record.js";
import { isPartial, rankOf, readState, sentOf, stateOf, transact, withImages } from "./tables.js";

const path = "/mesh/chats", timeout = { usual: 60_000, watch: 65_000, image: 600_000 };   // ms

// A title that was cut may end in half a character, which the router refuses.
const whole = (_, value) => typeof value === "string" ? value.toWellFormed() : value;

const send = async (method, route, body, limit = timeout.usual) =>
  (await call(path + route, { method, body: JSON.stringify(body, whole), signal: AbortSignal.timeout(limit) })).json();

export const choose = (sync, cursor) => send("PUT", "", { sync, cursor });

export const exchange = ({ epoch, cursor }, chats) => send("POST", "/exchange", { epoch, cursor, chats });

/** With a cursor, the router waits for another one. */
export const readStatus = async (signal, cursor) => (await call(cursor === undefined ? path : `${path}?cursor=${cursor}`,
  { signal: AbortSignal.any([signal, AbortSignal.timeout(timeout.watch)]) })).json();

export const sendImage = (epoch, { id: chat, life }, id, body) => call(`${path}/images/${id}?${new URLSearchParams({ epoch, chat, life })}`,
  { method: "PUT", type: "application/octet-stream", body, signal: AbortSignal.timeout(timeout.image) });

/** Null if the mesh has none. */
export async function fetchImage({ id }) {
  if (!(await readState().catch(() => null))?.isOn) return null;
  try {
    return await (await call(`${path}/images/${encodeURIComponent(id)}`, { signal: AbortSignal.timeout(timeout.image) })).blob();
  } catch (error) {
    if (error.status === 404 || error.status === 400) return null;
    throw error;
  }
}

/** Reads the messages that these chats lack. Returns the ids of those that are whole now: the router sends a page at a time. */
export async function fetchChats(ids, limit) {
  const [before, ...found] = await transact("readonly", tables => Promise.all([stateOf(tables), ...ids.map(id => resultOf(tables.heads.get(id)))]));
  const wanted = new Map(found.filter(head => head && isPartial(head)).map(head => [head.id, head]));
  if (wanted.size === 0) return ids;
  const { chats } = await send("POST", "/read", { chats: [...wanted.values()].map(({ id, have }) => ({ id, after: Math.max(0, have) })) }, limit);
  const taken = await transact("readwrite", async tables => (await stateOf(tables)).history !== before.history ? [] : Promise.all(chats.map(async chat => {
    const head = await resultOf(tables.heads.get(chat.id)), asked = wanted.get(chat.id);
    if (head?.life !== chat.life || asked?.life !== chat.life) return null;
    await takeMessages(tables, head, chat.messages);
    // Not the reply's number: the cursor does not cover that, so a restore could take it back unnoticed.
    tables.heads.put({ ...head, have: Math.max(head.have, asked.change) });
    return chat.id;
  })));
  return [...ids.filter(id => !wanted.has(id)), ...taken.filter(Boolean)];
}

/** Stores what the mesh has sent of a chat, and notes it in the head, which the caller stores. Returns whether anything was new. */
export async function takeMessages(tables, head, values) {
  const given = values.map(readMessage).filter(message => message?.key !== undefined && message.order !== undefined);
  const [sent, ...known] = await Promise.all([
    sentOf(tables, head.id), ...given.map(({ key }) => head.isBare ? undefined : resultOf(tables.messages.get([head.id, key]))),
  ]);
  // Two devices may have ended one answer. The mesh has the first.
  const news = given.filter((message, i) => isAhead(message, known[i])
    || (isWhole(message) && (message.finish !== known[i].finish || message.content !== known[i].content.toWellFormed())));
  for (const message of news) tables.messages.put(message, [head.id, message.key]);
  for (const message of given) sent.keys.set(message.key, Math.max(rankOf(message), sent.keys.get(message.key) ?? 0));
  tables.sent.put({ ...sent, images: withImages(sent.images, given) }, head.id);
  // What the mesh still has was spared by a deletion, or brought back.
  const present = new Set(given.map(({ key }) => key));
  head.gone &&= head.gone.filter(key => !present.has(key));
  Object.assign(head, { images: withImages(head.images, given), isBare: head.isBare && given.length === 0 });
  return news.length > 0;
}
