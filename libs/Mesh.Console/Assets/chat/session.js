// The conversation in view and the answer that is running in it, if one is. Who shows them listens to what happens here.

import { tellNotice } from "../conversations/changes.js";
import { Conversation, isFollowable, isWhole } from "../conversations/conversation.js";
import { list, load, migrate, onChange, rescue, save, usedImages } from "../conversations/store.js";
import { keep, sweep } from "../images/files.js";
import { readOwn, writeOwn } from "../page/spaces.js";
import { choiceOf } from "../tools/choice.js";
import { keptOf, withoutFileSearches } from "../tools/rounds.js";
import { startReleasing } from "./release.js";
import { requestFor } from "./request.js";
import { allRuns, followRun, runOf, startRun } from "./runs.js";

const events = new EventTarget();
export const on = (event, handler) => events.addEventListener(event, ({ detail }) => handler(detail));
const tell = (event, detail) => events.dispatchEvent(new CustomEvent(event, { detail }));
export const tellOfRun = (run, event, detail) => run.conversation === current && tell(event, detail);

let current = new Conversation();
let loading = null;

export const conversation = () => current;
export const isRunning = message => runOf(current.id) !== undefined && (!message || runOf(current.id).message.key === message.key);

/** Why the answer in view stands still, such as a lost network. Else "". */
export const trouble = () => runOf(current.id)?.trouble ?? "";

/** A promise while a conversation is being read from storage. Else null. */
export const opening = () => loading;

export function startSession() {
  const migrated = migrate();
  openWhenRead(migrated.then(list).then(heads => {
    const last = readOwn("open", "sessionStorage");
    return heads.length > 0 ? load(heads.some(({ id }) => id === last) ? last : heads[0].id) : null;
  }));
  migrated.then(() => sweep(usedImages));   // not when a conversation is deleted, since that can be undone
  onChange(catchUp);
  startReleasing();
  // A browser may cut the stream before it hides the page. That is no failure.
  addEventListener("beforeunload", () => { for (const run of allRuns()) run.isLeaving = !run.id; });
  addEventListener("pagehide", () => {
    for (const run of allRuns())
      if (run.id) run.save(); else run.stop();
    rescue();
  });
}

/** Shows a conversation, and in it the message of a key. An answer that runs in another goes on. */
export const open = (id, key) => id === current.id ? show(current, key) : openWhenRead(load(id), key);

export const startNew = () => show(new Conversation());

function openWhenRead(reading, key) {
  const mine = loading = reading.then(found => loading === mine && show(found ? withRun(found) : current, key), error => {
    if (loading === mine) show(current);
    tell("fault", `The chat cannot be opened. ${error.message}`);
  });
}

/** The conversation that a run writes into, if there is one, with the news of its stored copy. */
function withRun(stored) {
  const live = runOf(stored.id)?.conversation;
  if (live) update(live, stored);
  return live ?? stored;
}

/** The text that a run has stays in view, with its tokens, until a finished message comes. */
function update(live, stored) {
  const run = runOf(live.id);
  Object.assign(live, { title: stored.title, at: Math.max(live.at, stored.at) })
    .merge(stored.all.filter(message => isWhole(message) || message.key !== run?.message.key));
  run?.yieldToWhole();
}

function show(other, key) {
  if (key !== undefined && !other.messages.some(message => message.key === key)) other.show(key);
  [current, loading] = [other, null];
  writeOwn("open", current.id, "sessionStorage");
  resume();
  resume(current.all);   // an answer goes on in a version that is out of view
  tell("opened", key);
}

function resume(messages = current.messages) {
  const unfinished = messages.findLast(isFollowable);
  if (unfinished && !isRunning()) followRun(current, unfinished, tellOfRun);
}

/** An answer out of view must not bring back its deleted conversation, and yields to a finished message too. */
async function catchUpUnseen(run) {
  const stored = await load(run.conversation.id).catch(() => run.conversation);
  if (runOf(run.conversation.id) !== run || run.conversation === current) return;
  dropDeleted(run.conversation, stored);
  if (runOf(run.conversation.id) !== run) tellNotice(deletionOf(run.conversation, true));
  else update(run.conversation, stored);
}

/** Takes away the messages that another tab or device has deleted, and ends an answer among them. Returns whether there were any. */
function dropDeleted(live, stored) {
  const gone = new Set(stored?.isPartial ? [] : stored?.gone), run = runOf(live.id);
  const deleted = live.all.filter(({ key }) => !stored || gone.has(key));
  if (deleted.some(({ key }) => key === run?.message.key)) run.discard();
  live.remove(deleted);
  return deleted.length > 0;
}

const deletionOf = ({ title }, wasRunning) => `“${title}” was deleted in another tab or on another device.${wasRunning ? " Its answer was stopped." : ""}`;

/** Takes in what another tab or an import did to the conversation in view. */
async function catchUp({ id, isElsewhere }) {
  for (const run of allRuns().filter(({ conversation }) => conversation !== current && (!id || (isElsewhere && id === conversation.id))))
    catchUpUnseen(run);
  await loading;
  const shown = current;
  if (shown.messages.length === 0 || (id && (id !== shown.id || !isElsewhere))) return;
  const stored = await load(shown.id).catch(() => shown);
  if (shown !== current) return;
  const wasRunning = isRunning(), hasLost = dropDeleted(shown, stored);
  if (stored) update(shown, stored);
  if (shown.messages.length === 0) {
    if (loading || !hasLost) return;
    tell("deleted");
    startNew();
    return tell("fault", deletionOf(shown, wasRunning));
  }
  resume();
  tell("changed");
  if (hasLost) tell("fault", "The earlier messages of this chat were deleted on another device.");
}

/** @param question { content, images, documents } @param earlier the question that this is a new version of */
export function ask({ content, images, documents }, earlier) {
  stop();
  current.add({ role: "user", content, ...(images.length > 0 && { images }), ...(documents.length > 0 && { documents }) }, earlier);
  // The images come second, because another tab may sweep those that no stored message has.
  save(current, { isQuiet: true }).then(() => keep(images))
    .catch(error => tell("fault", `${error.message} The images will be lost when you leave this conversation.`));
  return answer();
}

/** The earlier answer stays as a version, unless it is empty. Only collections are searched again: of other calls, it takes the results. */
export const answerAgain = message => answer(message, {
  ...keptOf(withoutFileSearches(message)), ...message.content || message.thought || message.calls ? {} : { continues: message.key },
});

export const continueAnswer = message => answer(message, { ...keptOf(message), ...textOf(message), continues: message.key });

export function editAnswer(message, content) {
  stop();
  current.add({ ...keptOf(message), ...textOf(message), content, model: message.model, by: message.by, finish: "edited" }, message);
  changed();
}

const textOf = ({ role, content, thought, label, reason, override }) => ({ role, content, thought, label, reason, override });

/** Goes on with what the typed functions returned that an answer calls, in their order, and with the decisions on its waiting calls. */
export function goOn(message, results, decisions) {
  if (current.messages.at(-1).key !== message.key) return;
  if (message.sharesRound || decisions.size > 0) {
    const typed = results.map((output, i) => ({ ...message.calls[i], status: "completed", output }));
    return answer(message, { ...keptOf(message, decisions, typed), continues: message.key });
  }
  const calls = message.calls.map((call, i) => ({ ...call, result: results[i] }));
  current.add({ ...message, calls, picked: undefined, continues: message.key }, message);
  return answer();
}

export function showVersion(message) {
  current.show(message.key);
  changed();
}

function changed() {
  save(current);
  resume();
  tell("changed");
}

/** @param id of a conversation */
export function stop(id = current.id) {
  runOf(id)?.stop();
}

function answer(earlier, start = {}) {
  stop();
  const message = current.add({ role: "assistant", content: "", ...start, picked: choiceOf(current) }, earlier);
  const request = requestFor(current, message);
  return startRun({ conversation: current, message, request, earlier: request.continue_final_message ? earlier : undefined, tell: tellOfRun });
}
