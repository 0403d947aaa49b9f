// Takes in what the mesh says has changed. Several tabs may do so at once: a reply counts only while the cursor is the one that it answers.

import { resultOf } from "../page/database.js";
import { tellChange, tellDeleted, tellNotice } from "./changes.js";
import { newKey, withAnswers } from "./conversation.js";
import { acknowledge } from "./outbox.js";
import { takeMessages } from "./remote.js";
import { enqueue, forgotten, rangeOf, sentOf, stateOf, transact, unknown, withImages } from "./tables.js";

const firstPart = 150, laterPart = 400;   // chats in a transaction; the page reads between them
const maxTold = 3, partial = Symbol();

const isSame = (a, b) => a.cursor === b.cursor && a.history === b.history;

/** @param asked the state that the request was sent with */
export async function takeReply(asked, parcels, { status, chats, refused }) {
  const byId = new Map(chats.map(chat => [chat.id, chat])), kept = [];
  const stored = parcels.filter(({ write }) => !refused.some(({ id }) => id === write.id));
  const isStale = ({ write }) => !write.deleted && byId.has(write.id) && (byId.get(write.id).deleted || byId.get(write.id).life !== write.life);
  let changed = [];
  for (let start = 0, end = firstPart; start === 0 || start < chats.length; [start, end] = [end, end + laterPart]) {
    const isLast = end >= chats.length;
    const ids = await transact("readwrite", async tables => {
      if (!isSame(await stateOf(tables), asked)) return null;
      const known = chats.length > firstPart && new Set((await Promise.all([tables.heads.getAllKeys(), tables.marks.getAllKeys()].map(resultOf))).flat());
      // Only with the cursor that covers them.
      if (isLast) await Promise.all(stored.filter(parcel => !isStale(parcel)).map(parcel => acknowledge(tables, parcel)));
      const part = chats.slice(start, end), news = await Promise.all(part.map(chat => takeChat(tables, chat, !known || known.has(chat.id), kept)));
      if (isLast) tables.state.put({ ...asked, cursor: status.cursor }, "sync");
      return part.flatMap(({ id }, i) => news[i] === partial ? [undefined] : news[i] ? [id] : []);
    });
    changed.push(...ids ?? []);
    if (start === 0 || isLast || !ids) {
      for (const id of changed.length > maxTold ? [undefined] : changed) tellChange(id, true, true);
      changed = [];
    }
    if (!ids) break;
  }
  kept.push(...chats.filter(chat => !chat.deleted && stored.some(({ write }) => write.deleted && write.id === chat.id && write.seen !== undefined)));
  const { size } = new Set(kept.map(({ id }) => id));
  if (size > 0)
    tellNotice(`${size > 1 ? `${size} chats were` : `“${kept[0].title}” was`} deleted on one device while another wrote there. `
      + "Only the new messages were kept.");
}

/** Returns whether the user would see a difference, or `partial`: that is told without an id, so that all tabs count what they lack. */
async function takeChat(tables, chat, isKnown, kept) {
  const { id, life, deleted, change, title, renamed, at } = chat;
  const [stored, mark] = isKnown ? await Promise.all([tables.heads.get(id), tables.marks.get(id)].map(resultOf)) : [];
  const ownLife = (stored ?? mark)?.life ?? 0;
  if (life < ownLife || (mark && life === ownLife && !deleted)) {
    if (mark?.isSent) enqueue(tables, id);   // a restore has brought it back
    return false;
  }
  if (deleted && !stored) {
    if (mark) tables.marks.put({ id, life, gone: mark.gone, isSent: true });
    if (mark) tables.outbox.delete(id);
    return false;
  }
  let head = stored ?? { id, title, renamed, at, leaf: chat.leaf ?? undefined, images: [], isBare: true, ...(mark && { gone: mark.gone, ...unknown }) };
  if (mark) tables.marks.delete(id);
  const isReborn = stored && (deleted || life > ownLife);
  if (isReborn) head = await dropDeleted(tables, head, deleted, kept);
  if (deleted) return bury(tables, head, life);
  const wereGone = isReborn || mark ? head.gone : [];
  const wasWhole = head.change === undefined || head.have >= head.change;
  const next = { ...head, life, isHeld: false, change: Math.max(change, head.change ?? 0), have: head.have ?? -1 };
  if (renamed > (head.renamed ?? 0)) Object.assign(next, { title, renamed });
  if (at > head.at) Object.assign(next, { at, leaf: chat.leaf ?? undefined });
  const hasNews = chat.messages && await takeMessages(tables, next, chat.messages);
  // Undo would have brought all of them back.
  if (chat.messages && wereGone.length > 0 && next.gone.length === wereGone.length) kept.push(chat);
  if (chat.messages && wasWhole) next.have = Math.max(next.have, change);
  if (head.isHeld) enqueue(tables, id);
  tables.heads.put(next);
  return next.have < next.change ? partial : Boolean(!stored || isReborn || hasNews || next.title !== head.title || next.at !== head.at);
}

/**
 * The messages that the mesh had are deleted. Questions that it never got were written without knowing of that, and stay with their answers.
 * @param isDeleted the mesh has none of the chat now. Else it may still have the question of an answer that it never got.
 */
async function dropDeleted(tables, head, isDeleted, kept) {
  const { id } = head, [all, sent] = await Promise.all([resultOf(tables.messages.getAll(rangeOf(id))), sentOf(tables, id)]);
  const keys = withAnswers(all.map(({ key }) => key).filter(key => sent.keys.has(key)), isDeleted ? all : []);
  const gone = [...keys], left = all.filter(({ key }) => !keys.has(key));
  for (const key of gone) tables.messages.delete([id, key]);
  tables.sent.delete(id);
  if (isDeleted) tellDeleted(all.filter(({ key }) => keys.has(key) && !sent.keys.has(key)));
  if (left.length > 0) enqueue(tables, id);
  if (left.length > 0 && gone.length > 0) kept.push(head);
  return { ...head, ...unknown, gone: [...new Set([...head.gone ?? [], ...gone])], images: withImages([], left), isBare: left.length === 0 };
}

function bury(tables, head, life) {
  if (head.isBare) {
    tables.heads.delete(head.id);
    tables.outbox.delete(head.id);
    tables.marks.put({ id: head.id, life, gone: head.gone, isSent: true });
  } else {
    tables.heads.put({ ...head, life: life + 1 });
  }
  return true;
}

/**
 * The mesh does not know this browser's cursor. After a restore, everything is offered again. If the mesh's copy was deleted on purpose,
 * which a new epoch shows, the chats that it had are held back. So are all chats when sync begins: another person with the same key
 * may have turned it on.
 */
export async function startOver(asked, { sync, epoch }) {
  await transact("readwrite", async tables => {
    if (!isSame(await stateOf(tables), asked)) return;
    const isWiped = asked.isOn && epoch !== asked.epoch, isBegun = sync && !asked.isOn;
    const [heads, marks, ids, sent] = await Promise.all(
      [tables.heads.getAll(), tables.marks.getAll(), tables.sent.getAllKeys(), tables.sent.getAll()].map(resultOf));
    for (const head of heads) {
      if (head.isBare) tables.heads.delete(head.id);
      else if (head.change !== undefined) tables.heads.put({ ...head, ...unknown, isHeld: head.isHeld || isWiped || isBegun });
      else if (isBegun) tables.heads.put({ ...head, isHeld: true });
      if (!head.isBare) enqueue(tables, head.id);
    }
    ids.forEach((id, i) => tables.sent.put(forgotten(sent[i]), id));
    for (const mark of marks) {
      if (isWiped && mark.isSent) tables.marks.delete(mark.id);
      else enqueue(tables, mark.id);
      if (isWiped && !mark.isSent) tables.marks.put({ ...mark, seen: undefined });
    }
    tables.state.put({ isOn: sync, epoch: epoch ?? undefined, history: newKey() }, "sync");
  });
  tellChange();
}

/** Lets the held chats go to the mesh. */
export const release = () => transact("readwrite", async tables => {
  for (const head of (await resultOf(tables.heads.getAll())).filter(({ isHeld }) => isHeld)) {
    tables.heads.put({ ...head, isHeld: false });
    enqueue(tables, head.id);
  }
});
