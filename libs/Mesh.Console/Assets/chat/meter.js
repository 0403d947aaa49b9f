// How much of the context the conversation takes, with the question in the box and its files. The question is only estimated until it is sent.

import { post } from "../page/client.js";
import { $, set } from "../page/dom.js";
import { requestOf } from "../settings/settings.js";
import { allModels, contextLength, expertOf, isOnServer, modelOf } from "../experts/experts.js";
import { attachedDocuments } from "./attachments.js";
import { contextOf } from "./chunks.js";
import { promptOf } from "./documents.js";
import { historyOf, imagesOf } from "./history.js";
import { conversation, isRunning, on } from "./session.js";

const pause = 400, timeout = 30_000;   // ms without a key before the router is asked, and for its answer
const answerRoom = 256, bytesPerToken = 4, maxError = 8;   // the guess from bytes is not off by more than this factor
const numbers = new Intl.NumberFormat("en");
const counted = new WeakMap();   // document -> { model, tokens, isGuess, isRefused }, so that it is uploaded once
let timer = 0, frame = 0, counts = 0;
let used = 0, files = [];
let isStale = false, hasFailed = false;   // the count is of another text than the running answer's; the router could not count

export function startMeter() {
  $("question").addEventListener("input", later);
  for (const event of ["opened", "changed", "ended"]) on(event, () => { isStale = true; later(); });
  on("started", () => { used = Math.max(used + sumOf(files), estimate()); files = []; isStale = false; counts++; draw(); });
  on("grew", ({ message, tokens }) => {
    used = contextOf(message) ?? used + tokens.length;
    frame ||= requestAnimationFrame(() => { frame = 0; draw(); });
  });
  document.addEventListener("experts", () => { if (hasFailed) later(); draw(); });
  document.addEventListener("settings", later);
  document.addEventListener("attachments", () => recount());
  later();
}

function later() {
  clearTimeout(timer);
  timer = setTimeout(recount, pause);
}

/** Returns false if the attached files surely do not fit. Where that is only a guess, the router decides. */
export async function recount({ isSent = false } = {}) {
  if (isRunning() && !isStale) return true;
  isStale = hasFailed = false;
  const mine = ++counts, request = requestOf();
  const isGone = allModels().length > 0 && !modelOf(request.model) && !expertOf(request.model);
  const canCount = !isGone && !isOnServer(request.model) && !modelOf(request.model)?.consensus;   // else only the model that answers can
  const [history, ...sizes] = await Promise.all([
    canCount ? countHistory(request, isSent).catch(error => { hasFailed = !(error.status < 500); return estimate(); }) : estimate(),
    ...attachedDocuments().map(file => countFile(file, request.model, canCount)),
  ]);
  if (mine === counts) [used, files] = [history, sizes];
  draw();
  return faultOf(history, sizes.filter(({ isGuess, isRefused }) => isRefused || !isGuess)) === "";
}

/** The last usage, and a guess for what follows it. An answer that was interrupted has no usage. */
function estimate() {
  const { messages } = conversation(), last = messages.findLastIndex(message => message.usage);
  const bytes = new Blob(messages.slice(last + 1).map(({ content }) => content)).size;
  return (contextOf(messages[last]) ?? 0) + Math.ceil(bytes / bytesPerToken);
}

const tokenize = async body => (await (await post("/v1/tokenize", body, AbortSignal.timeout(timeout))).json()).count;

/**
 * Images are not uploaded at every pause in typing, and only the router has the descriptions of its tools.
 * The last answer's usage has their tokens, so only what follows it is counted.
 */
async function countHistory({ model, system, tools }, isSent) {
  const typed = $("question").value.trim(), draft = isSent ? typed : "";
  const unsent = isSent ? 0 : Math.ceil(new Blob([typed]).size / bytesPerToken);
  const all = [...conversation().messages, ...(draft ? [{ role: "user", content: draft }] : [])];
  const measured = all.findLastIndex(message => message.usage);
  const last = imagesOf(all).length > 0 || all[measured]?.context ? measured : -1;
  const messages = historyOf(all.slice(last + 1), last < 0 ? system : "").map(({ images, ...message }) => message);
  const request = { model, messages, tools: last < 0 ? tools : undefined, add_generation_prompt: draft !== "" };
  return (contextOf(all[last]) ?? 0) + (messages.length ? await tokenize(request) : 0) + unsent;
}

async function countFile(file, model, canCount) {
  if (counted.get(file)?.model === model) return counted.get(file);
  const text = promptOf(file);
  const size = { model, name: file.name, tokens: Math.ceil(new Blob([text]).size / bytesPerToken), isGuess: true };
  try {
    size.isRefused = size.tokens > contextLength(model) * maxError;
    if (canCount && !size.isRefused) Object.assign(size, { tokens: await tokenize({ model, text }), isGuess: false });
  } catch (error) {
    size.isRefused = error.status === 413;
  }
  if (size.isRefused || !size.isGuess) counted.set(file, size);
  return size;
}

const sumOf = sizes => sizes.reduce((sum, { tokens }) => sum + tokens, 0);

function faultOf(history, sizes) {
  const limit = contextLength($("model").value) ?? Infinity;
  let room = limit - history - Math.min(answerRoom, Math.floor(limit / 8));
  for (const { name, tokens, isGuess, isRefused } of sizes) {
    if (tokens > room)
      return `${name} ${isGuess && !isRefused ? "probably " : ""}does not fit the context. It has ${isGuess ? "about " : ""}`
        + `${numbers.format(tokens)} tokens, and there is room for ${numbers.format(Math.max(0, room))}. `
        + `Attach a part of it${conversation().messages.length > 0 ? ", start a new chat," : ""} or choose a model with a longer context.`;
    if (isRefused) return `${name} does not fit into one request. Attach a part of it.`;
    room -= tokens;
  }
  return "";
}

function draw() {
  const limit = contextLength($("model").value), total = used + sumOf(files);
  set($("too-long"), faultOf(used, files));
  $("meter").hidden = !limit;
  if (!limit) return;
  const text = `${numbers.format(total)} of ${numbers.format(limit)} tokens`;
  $("meter").style.setProperty("--share", `${Math.min(100, total / limit * 100)}%`);
  $("meter").classList.toggle("full", total >= limit * 0.9);
  set($("meter-text"), text);
  Object.assign($("meter"), { ariaValueNow: Math.min(total, limit), ariaValueMax: limit, ariaValueText: text });
}
