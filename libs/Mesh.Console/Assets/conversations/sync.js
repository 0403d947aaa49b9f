// Keeps this browser's chats and the mesh's the same, for a user who has turned that on. The page never waits for it.

import { download, setImageSource } from "../images/files.js";
import { subPath } from "../page/address.js";
import { resultOf } from "../page/database.js";
import { ownName } from "../page/spaces.js";
import { onChange, onWritten, tellChange } from "./changes.js";
import { exchangeAll, isRefused, listRefusals } from "./exchange.js";
import { release } from "./inbox.js";
import { choose, fetchChats, fetchImage, readStatus } from "./remote.js";
import { loadLocal, migrate } from "./store.js";
import { isPartial, readState, transact } from "./tables.js";

const delay = { push: 30, soon: 500, fetch: 1500, tell: 3000, firstRetry: 1000, maxRetry: 5000 };   // ms
const chatsPerRead = 100;

const listeners = [];
const shown = { isKnown: false, isOn: false, isBusy: true, fault: null, refusals: [], held: 0, missing: 0 };
let queue = Promise.resolve(), fetching = null, pushTimer, fetchTimer, watching = new AbortController();
let heldIds = new Set();

export const isSynced = () => shown.isOn;

/** False for a chat that the page calls "Only in this browser". */
export const isOnMesh = id => shown.isOn && !heldIds.has(id) && !isRefused(id);

/**
 * The listener gets { isKnown, isOn, isBusy, fault, refusals, held, missing }.
 * `held` chats wait for the user's word, and `missing` ones for their messages.
 */
export const onSync = listener => listeners.push(listener);

function show(change) {
  Object.assign(shown, change);
  listeners.forEach(listener => listener(shown));
}

export async function startSync() {
  setImageSource(fetchImage);
  await migrate();
  await count(true).catch(() => {});
  onWritten(() => pushIn(delay.push));
  onChange(({ id, isElsewhere }) => (!id || (!isElsewhere && shown.held > 0)) && count(true).catch(() => {}));
  const restart = () => { watching.abort(); watching = new AbortController(); if (!document.hidden) watch(watching.signal); };
  document.addEventListener("visibilitychange", restart);
  addEventListener("online", restart);
  if (document.hidden) pushIn(0);
  restart();
}

export async function turnOn() {
  await choose(true);
  await sync(null).then(sendHeld).catch(() => {});   // the state tells of a failure
}

export async function sendHeld() {
  await release();
  tellChange();
  pushIn(0);
}

/** @param onProgress gets the share that is here. Null: chats that this browser lacks are lost. */
export async function turnOff(onProgress, signal) {
  let cursor;
  if (onProgress) {
    await sync(null);
    ({ cursor } = await readState());
    await fetchMissing();
    const heads = (await readHeads()).filter(({ images }) => images.length > 0);
    for (const [i, { id }] of heads.entries()) {
      signal.throwIfAborted();
      onProgress(i / heads.length);
      for (const image of (await loadLocal(id))?.all.flatMap(({ images = [] }) => images) ?? []) await download(image);
    }
  }
  signal.throwIfAborted();
  await choose(false, cursor);
  await sync(null);
}

/** Brings the messages of all chats here. Rejects if some are missing then. */
export async function fetchAll() {
  await sync(null);
  await fetchMissing();
}

const readHeads = () => transact("readonly", ({ heads }) => resultOf(heads.getAll()));

async function count(withHeads) {
  const { isOn } = await readState();
  withHeads ||= !isOn || !shown.isOn;
  const heads = isOn && withHeads ? await readHeads() : [];
  if (withHeads) heldIds = new Set(heads.filter(({ isHeld }) => isHeld).map(({ id }) => id));
  show({ isKnown: true, isOn, ...(withHeads && { held: heldIds.size, missing: heads.filter(isPartial).length }) });
  if (shown.missing > 0 && !fetching && !document.hidden) fetchTimer ??= setTimeout(() => { fetchTimer = null; fetchMissing().catch(() => {}); }, delay.fetch);
}

function pushIn(wait) {
  if (!shown.isOn) return;
  clearTimeout(pushTimer);
  pushTimer = setTimeout(() => sync(shown.fault ? null : undefined).catch(() => {}), wait);
}

/** @param status as for `exchangeAll` */
function sync(status) {
  const mine = queue.then(async () => {
    const before = await readState();
    if (status !== undefined) show({ isBusy: status === null || status.cursor !== (before.cursor ?? "") });
    if (await exchangeAll(status)) pushIn(delay.soon);
    const hasAsked = status !== undefined || before.cursor !== (await readState()).cursor;
    show({ isBusy: false, refusals: listRefusals(), ...(hasAsked && { fault: null }) });
    await count(status !== undefined && shown.missing + shown.held > 0);
  });
  queue = mine.catch(error => {
    show({ fault: error.message });
    pushIn(delay.maxRetry);
  });
  return mine;
}

/** Runs while the page is visible. A browser has few connections to a host, so of several windows only one waits at the router. */
async function watch(signal) {
  const pause = wait => new Promise(done => setTimeout(done, wait));
  for (let retry = delay.firstRetry; !signal.aborted;) {
    try {
      await sync(await readStatus(signal));
      retry = delay.firstRetry;
      const follow = async () => {
        for (;;) {
          const { cursor = "" } = await readState(), status = await readStatus(signal, cursor);
          await sync(status);
          if (status.cursor === cursor) await pause(delay.firstRetry);   // a router that stops answers at once
        }
      };
      await (navigator.locks ? navigator.locks.request(subPath + await ownName("watch"), { signal }, follow) : follow());
    } catch (error) {
      if (signal.aborted) return;
      show({ fault: error.message });
      await pause(retry);
      retry = Math.min(retry * 2, delay.maxRetry);
    }
  }
}

/** One call at a time, the newest chats first. */
function fetchMissing() {
  const mine = fetching = Promise.resolve(fetching).catch(() => {}).then(async () => {
    let ids = (await readHeads()).filter(isPartial).sort((a, b) => b.at - a.at).map(({ id }) => id);
    show({ missing: ids.length });
    for (let told = Date.now(); ids.length > 0;) {
      const done = new Set(await fetchChats(ids.slice(0, chatsPerRead)));
      if (done.size === 0) throw new Error("Another device has just changed your chats. Try again.");
      ids = ids.filter(id => !done.has(id));
      show({ missing: ids.length });
      if (ids.length > 0 && Date.now() - told < delay.tell) continue;
      told = Date.now();
      tellChange(undefined, true, true);
    }
  }).finally(() => { if (fetching === mine) fetching = null; });
  return mine;
}
