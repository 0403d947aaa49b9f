// Tells the router that an answer is no longer needed. While it cannot be reached, that waits, also across a reload.

import { isSynced } from "../conversations/sync.js";
import { call } from "../page/client.js";
import { forget, names, read, write } from "../page/store.js";
import { pathOf, sleep } from "./follow.js";

const folder = "answer.";
const timeout = 10_000, pause = 2000, refusalPause = 60_000, maxAge = 3 * 86_400_000;   // ms; the router keeps an answer for three days

/** Other devices may still be reading a synced chat's answer, so that one is only cancelled. */
export function release(id, { isRunning }) {
  if (isSynced() && !isRunning) return;
  const order = { isKept: isSynced(), at: Date.now() };
  write(folder + id, order);
  send(id, order);
}

export function startReleasing() {
  for (const name of names(folder)) send(name.slice(folder.length), read(name) ?? {});
}

async function send(id, { isKept, at }) {
  const [action, method] = isKept ? ["/cancel", "POST"] : ["", "DELETE"];
  while (Date.now() - at < maxAge) {
    const error = await call(`${pathOf(id)}${action}?if_exists=true`, { method, signal: AbortSignal.timeout(timeout) })
      .then(() => null, error => error);
    if (!error || error.status === 404) break;
    await sleep(error.status < 500 ? refusalPause : pause);
  }
  forget(folder + id);
}
