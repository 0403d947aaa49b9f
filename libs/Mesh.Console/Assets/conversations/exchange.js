// Sends this browser's changes and takes the mesh's, until both have the same.

import { localFileOf } from "../images/files.js";
import { startOver, takeReply } from "./inbox.js";
import { collect } from "./outbox.js";
import { exchange, sendImage } from "./remote.js";
import { readState } from "./tables.js";

const fullBudget = 300_000;   // characters; as bytes, less than the 1 MB that proxies commonly allow
const refusalLifetime = 300_000, imageDelay = 10_000;   // ms

const refusals = new Map();   // id -> { message, token, until }
const uploaded = new Set();   // images, which a repeated request need not send again
let usedBytes = 0;

/** Why the mesh does not take some chats. */
export const listRefusals = () => [...refusals.values()].map(({ message }) => message);

export const isRefused = id => refusals.has(id);

/**
 * One call at a time. Returns whether something is left for a call soon.
 * @param status what the mesh has just said; with null, it is asked; without it, it is only asked if there is something to send
 */
export async function exchangeAll(status) {
  const waiting = new Set();
  let state = await readState(), budget = fullBudget;
  let mustAsk = status === null || (status !== undefined && (status.sync !== state.isOn || status.cursor !== (state.cursor ?? "")));
  for (const [id, { until }] of refusals) if (until < Date.now()) refusals.delete(id);
  for (; ; state = await readState()) {
    const collected = state.cursor ? await collect(budget, (id, token) => waiting.has(id) || refusals.get(id)?.token === token) : [], parcels = [];
    if (collected.length === 0 && !mustAsk && !(state.isOn && !state.cursor)) return [...waiting].some(id => !refusals.has(id));
    for (const parcel of collected) {
      refusals.delete(parcel.write.id);
      if (await sendImages(state, parcel).catch(error => refuse(parcel, error))) parcels.push(parcel);
      else waiting.add(parcel.write.id);
    }
    const reply = await exchange(state, parcels.map(({ write }) => write)).catch(error => {
      if (parcels.length === 0 || !isFinal(error)) throw error;
      if (parcels.length > 1 || parcels[0].write.messages?.length > 1) budget = Math.ceil(budget / 4);
      else refuse(parcels[0], error);
    });
    if (!reply) continue;
    mustAsk = false;
    if (reply.reset) uploaded.clear();
    if (reply.reset || reply.status.bytes < usedBytes) [refusals, waiting].forEach(set => set.clear());
    usedBytes = reply.status.bytes;
    for (const { id, message } of reply.refused) note(parcels.find(({ write }) => write.id === id), message);
    await (reply.reset ? startOver(state, reply.status) : takeReply(state, parcels, reply));
  }
}

/** Sending the same again would not help. */
const isFinal = error => error.status === 400 || error.status === 413;

const note = ({ write, token }, message) => refusals.set(write.id, { message, token, until: Date.now() + refusalLifetime });

function refuse(parcel, error) {
  // Sync was turned off, and the exchange will say so.
  if (error.status === 409) return true;
  if (!isFinal(error)) throw error;
  note(parcel, error.message);
  return false;
}

/** False: a file is not stored yet, because that follows its message. One that this browser has lost is left out. */
async function sendImages({ epoch }, { write, images }) {
  for (const { image, order } of images) {
    const name = `${write.id} ${write.life} ${image.id}`, file = uploaded.has(name) ? null : await localFileOf(image);
    if (file === undefined && Math.abs(Date.now() - order) < imageDelay) return false;
    if (!file) continue;
    await sendImage(epoch, write, image.id, file.blob);
    uploaded.add(name);
  }
  return true;
}
