// The conversation in view and the answer that is running, if one is. Who shows them listens to what happens here.

import { Conversation } from "../conversations/conversation.js";
import { list, load, migrate, onChange, rescue, save, usedImages } from "../conversations/store.js";
import { keep, sweep } from "../images/files.js";
import { read, write } from "../page/store.js";
import { begin, finishOf, take } from "./chunks.js";
import { chunksOf, requestFor } from "./request.js";

const saveEvery = 2000;   // ms; a browser that crashes loses this much of an answer

const events = new EventTarget();
export const on = (event, handler) => events.addEventListener(event, ({ detail }) => handler(detail));
const tell = (event, detail) => events.dispatchEvent(new CustomEvent(event, { detail }));

let current = new Conversation();
let running = null, loading = null;

export const conversation = () => current;
export const isRunning = message => running !== null && (!message || running.message === message);

/** A promise while a conversation is being read from storage. Else null. */
export const opening = () => loading;

export function startSession() {
  const migrated = migrate();
  openWhenRead(migrated.then(list).then(heads => {
    const last = read("open", "sessionStorage");
    return heads.length > 0 ? load(heads.some(({ id }) => id === last) ? last : heads[0].id) : null;
  }));
  migrated.then(() => sweep(usedImages));   // not when a conversation is deleted, since that can be undone
  onChange(catchUp);
  // A browser may cut the stream before it hides the page. That is no failure.
  addEventListener("beforeunload", () => { if (running) running.isLeaving = true; });
  addEventListener("pagehide", () => { stop(); rescue(); });
}

/** Shows a conversation, and in it the message of a key. An answer that runs in another ends and keeps what it has. */
export const open = (id, key) => id === current.id ? show(current, key) : openWhenRead(load(id), key);

export const startNew = () => show(new Conversation());

function openWhenRead(reading, key) {
  const mine = loading = reading.then(found => loading === mine && show(found ?? current, key), error => {
    if (loading === mine) show(current);
    tell("fault", `The chat cannot be opened. ${error.message}`);
  });
}

function show(other, key) {
  const isHidden = key !== undefined && !other.messages.some(message => message.key === key);
  if (other !== current || isHidden) stop();
  if (isHidden) other.show(key);
  [current, loading] = [other, null];
  write("open", current.id, "sessionStorage");
  tell("opened", key);
}

/** Takes in what another tab or an import did to the conversation in view. */
async function catchUp({ id, isElsewhere }) {
  await loading;
  const shown = current;
  if (shown.messages.length === 0 || (id && (id !== shown.id || !isElsewhere))) return;
  const stored = await load(shown.id).catch(() => shown);
  if (shown !== current) return;
  if (!stored) return running || loading || startNew();
  Object.assign(shown, { title: stored.title, at: Math.max(shown.at, stored.at) }).merge(stored.all);
  tell("changed");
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

/** The earlier answer stays as a version, unless it is empty. */
export const answerAgain = message => answer(message, message.content || message.thought || message.calls ? {} : { continues: message.key });

export const continueAnswer = message => answer(message, { ...textOf(message), continues: message.key });

export function editAnswer(message, content) {
  stop();
  current.add({ ...textOf(message), content, model: message.model, by: message.by, finish: "edited" }, message);
  changed();
}

const textOf = ({ role, content, thought, label, reason, override }) => ({ role, content, thought, label, reason, override });

/** Goes on with what the functions returned that an answer calls, in their order. */
export function goOn(message, results) {
  current.add({ ...message, calls: message.calls.map((call, i) => ({ ...call, result: results[i] })), continues: message.key }, message);
  return answer();
}

export function showVersion(message) {
  stop();
  current.show(message.key);
  changed();
}

function changed() {
  save(current);
  tell("changed");
}

export function stop() {
  if (!running) return;
  const run = running;
  end(run, "stopped");
  run.controller.abort();
}

async function answer(earlier, start = {}) {
  stop();
  const message = current.add({ role: "assistant", content: "", ...start }, earlier);
  const request = requestFor(current.messages.slice(0, -1), message);
  const restart = () => begin(message, request.model, request.continue_final_message ? earlier : undefined);
  const run = running = { conversation: current, message, request, controller: new AbortController(), since: performance.now() };
  run.saver = setInterval(() => save(run.conversation, { isQuiet: true }), saveEvery);
  restart();
  save(current);
  tell("started", run);
  try {
    for await (const chunk of chunksOf(request, restart, run.controller.signal)) {
      if (running !== run) return;   // what is still on its way belongs to nobody
      if (chunk.prompt_progress) tell("read", chunk.prompt_progress);
      else tell("grew", { message, tokens: take(message, chunk, request) });
    }
    end(run, finishOf(message));
  } catch (error) {
    end(run, run.isLeaving ? "stopped" : "error", error);
  }
}

function end(run, finish, failure) {
  if (running !== run) return;
  running = null;
  clearInterval(run.saver);
  Object.assign(run.message, { finish, seconds: (performance.now() - run.since) / 1000 });
  save(run.conversation);
  tell("ended", { ...run, failure });
}
