// What this browser has and the mesh lacks.

import { resultOf } from "../page/database.js";
import { isWhole, maxTitle } from "./conversation.js";
import { isName } from "./record.js";
import { rangeOf, rankOf, sentOf, transact, versionOf } from "./tables.js";

const max = { chats: 100, messages: 2000, keys: 10_000 };   // of a request

const timeOf = value => Math.min(Math.max(Math.trunc(value) || 0, 0), Number.MAX_SAFE_INTEGER);

/** Other devices need an unfinished answer only if they can follow it, or if the chat went on after it. */
export const isForMesh = (message, all) => isWhole(message) || message.response !== undefined || all.some(({ parent }) => parent === message.key);

/**
 * The next request's parcels, { write, token, images, version, hasMore }, of about `budget` characters. `write` is what the router gets.
 * @param isSkipped gets a chat's id and its token
 */
export const collect = (budget, isSkipped) => transact("readwrite", async tables => {
  const [ids, tokens] = await Promise.all([tables.outbox.getAllKeys(), tables.outbox.getAll()].map(resultOf));
  const parcels = [], room = { size: budget, messages: max.messages };
  for (const [i, id] of ids.entries()) {
    if (parcels.length >= max.chats || room.size <= 0 || room.messages <= 0) break;
    if (isSkipped(id, tokens[i])) continue;
    const parcel = await parcelOf(tables, id, room, parcels.length === 0);
    if (parcel) parcels.push({ images: [], ...parcel, token: tokens[i] });
    else if (parcel === null) tables.outbox.delete(id);
  }
  return parcels;
});

/** Null: there is nothing to send. Undefined: it does not fit this request. */
async function parcelOf(tables, id, room, isFirst) {
  const [head, mark] = await Promise.all([tables.heads.get(id), tables.marks.get(id)].map(resultOf));
  if (mark) return spend(room, { write: { id, life: mark.life, deleted: true, seen: mark.seen, keys: mark.gone.slice(-max.keys) } });
  if (!head || head.isHeld) return null;
  const [all, sent] = await Promise.all([resultOf(tables.messages.getAll(rangeOf(id))), sentOf(tables, id)]);
  const unsent = all.filter(message => rankOf(message) > (sent.keys.get(message.key) ?? 0) && isForMesh(message, all)).sort((a, b) => a.order - b.order);
  if (unsent.length === 0 && (sent.version === versionOf(head) || !(head.change > 0))) return null;
  const messages = [];
  for (const message of unsent) {
    room.size -= JSON.stringify(message).length;
    if ((room.size < 0 || room.messages <= 0) && !(isFirst && messages.length === 0)) break;
    room.messages--;
    messages.push(message);
  }
  if (messages.length === 0 && unsent.length > 0) return undefined;
  const { life = 0, title, renamed, at, leaf } = head;
  return {
    write: { id, life, title: title.slice(0, maxTitle), renamed: timeOf(renamed), at: timeOf(at), leaf, messages },
    images: messages.flatMap(({ images = [], order }) => images.map(image => ({ image, order })))
      .filter(({ image }) => isName(image.id) && !sent.images.includes(image.id)),
    version: versionOf(head), hasMore: messages.length < unsent.length,
  };
}

function spend(room, parcel) {
  room.size -= JSON.stringify(parcel.write).length;
  return parcel;
}

/** Notes that the mesh has stored a parcel. */
export async function acknowledge(tables, { write, token, images, version, hasMore }) {
  const { id, life, deleted, messages } = write;
  const [head, mark, now] = await Promise.all([tables.heads.get(id), tables.marks.get(id), tables.outbox.get(id)].map(resultOf));
  if (now === token && !hasMore) tables.outbox.delete(id);
  // After a restore it is sent again, and then the numbers are others.
  if (deleted && mark?.life === life) tables.marks.put({ ...mark, seen: undefined, isSent: true });
  if (deleted || !head || (head.life ?? 0) !== life) return;
  const sent = await sentOf(tables, id);
  for (const message of messages) sent.keys.set(message.key, Math.max(rankOf(message), sent.keys.get(message.key) ?? 0));
  tables.sent.put({ keys: sent.keys, images: [...sent.images, ...images.map(({ image }) => image.id)], version }, id);
}
