// Tells the router that answers are no longer needed. While it cannot be reached, that waits, also across a reload.

import { onDeleted } from "../conversations/changes.js";
import { newKey } from "../conversations/conversation.js";
import { isName } from "../conversations/record.js";
import { call } from "../page/client.js";
import { ownFolder, readOwn, writeOwn } from "../page/spaces.js";
import { names } from "../page/store.js";
import { pathOf, sleep } from "./follow.js";

const folder = "answer.", idsPerCall = 1000;
const timeout = 10_000, pause = 2000, refusalPause = 60_000, maxAge = 3 * 86_400_000;   // ms; the router keeps an answer for three days

/** Stops an answer. Unless it `isKept`, the router also deletes it. */
export const release = (id, { isKept = false } = {}) => order(id, { isKept });

/** Of deleted messages, the router ends and deletes the answers, and the texts that it keeps for ratings and corrections. */
function forgetAnswers(messages) {
  const ids = messages.flatMap(({ id, response }) => [id, response]).filter(isName);
  for (let start = 0; start < ids.length; start += idsPerCall) order(newKey(), { answers: ids.slice(start, start + idsPerCall) });
  // A machine that was alone has its own answers, which its door finds only by this route.
  for (const { response } of messages) if (response) release(response);
}

export async function startReleasing() {
  onDeleted(forgetAnswers);
  const own = await ownFolder + folder;
  for (const id of names(own).map(name => name.slice(own.length))) send(id, readOwn(folder + id) ?? {});
}

function order(id, fields) {
  const order = { ...fields, at: Date.now() };
  writeOwn(folder + id, order);
  send(id, order);
}

async function send(id, { isKept, answers, at }) {
  const [method, path, body] = answers ? ["POST", "/mesh/chats/forget", JSON.stringify({ answers })]
    : isKept ? ["POST", `${pathOf(id)}/cancel?if_exists=true`] : ["DELETE", `${pathOf(id)}?if_exists=true`];
  // The texts of ratings do not expire.
  for (let wait = pause; answers || Date.now() - at < maxAge; wait = answers ? Math.min(2 * wait, refusalPause) : pause) {
    const error = await call(path, { method, body, signal: AbortSignal.timeout(timeout) }).then(() => null, error => error);
    if (!error || error.status === 400 || error.status === 404 || (error.status === 403 && error.code !== "not_admitted")) break;
    await sleep(error.status < 500 ? refusalPause : wait);
  }
  if (readOwn(folder + id)?.at === at) writeOwn(folder + id, undefined);
}
