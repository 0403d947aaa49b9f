// The answers of the chats that are out of view. They are read in the background, so that a search and an export have all of them.

import { isFollowable } from "../conversations/conversation.js";
import { list, loadLocal, migrate, onChange } from "../conversations/store.js";
import { sleep } from "./follow.js";
import { allRuns, followRun, runOf } from "./runs.js";
import { conversation, on, opening, tellOfRun } from "./session.js";

const maxUnseen = 2;   // a browser opens only six connections to a router, for all its tabs
const maxAge = 4 * 86_400_000;   // ms since a chat's last question; then the router no longer has its answer
const fetchTime = 3000;   // ms in which an answer that has ended arrives

const waiting = new Set();   // the ids of chats that may have an unfinished answer which nobody here reads
let queue = Promise.resolve(), shown = null;

const unseen = () => allRuns().filter(run => run.conversation !== conversation());
const inTurn = work => queue = queue.then(opening).then(work).catch(() => {});   // without storage no answer is known

export function startUnseen() {
  const lookAtAll = () => inTurn(async () => { await noteRecent(); await fill(); });
  migrate().then(lookAtAll);
  onChange(({ id }) => {
    if (!id) return lookAtAll();
    waiting.add(id);
    inTurn(fill);
  });
  on("opened", () => {
    if (shown) waiting.add(shown);
    shown = conversation().id;
    unseen().filter(({ id }) => id).slice(0, -maxUnseen).forEach(putOff);
    inTurn(fill);
  });
  document.addEventListener("visibilitychange", () => document.hidden ? unseen().filter(({ isFollower }) => isFollower).forEach(putOff) : inTurn(fill));
}

/** Saves all that the router has of unfinished answers by now. @param only the id of one chat */
export const fetchAnswers = only => inTurn(async () => {
  const isMeant = id => !only || id === only;
  await noteRecent();
  await Promise.all(allRuns().filter(run => run.isFollower && isMeant(run.conversation.id)).map(awhile));
  for (const id of [...waiting].filter(isMeant)) {
    const run = await follow(id);
    if (run) await awhile(run);
    if (run && unseen().length > maxUnseen && unseen().includes(run)) putOff(run);
  }
  for (const run of allRuns()) run.save();
});

const awhile = run => Promise.race([run.closed, sleep(fetchTime)]);

async function noteRecent() {
  for (const { id, at } of await list()) if (Date.now() - at < maxAge) waiting.add(id);
}

async function fill() {
  for (const id of waiting) {
    if (document.hidden || unseen().length >= maxUnseen) return;
    await follow(id);
  }
}

/** The run, if it has begun one. */
async function follow(id) {
  waiting.delete(id);
  if (runOf(id)) return null;
  const stored = await loadLocal(id), unfinished = stored?.all.findLast(isFollowable);
  if (!unfinished || runOf(id) || id === conversation().id) return null;
  return followRun(stored, unfinished, tellOfRun);
}

/** Its answer goes on at the router. */
function putOff(run) {
  run.save();
  run.leave();
  waiting.add(run.conversation.id);
}
