// How much of the context the conversation takes, with the question in the box and its files. The question is only estimated until it is sent.

import { post } from "../page/client.js";
import { $, set } from "../page/dom.js";
import { requestOf } from "../settings/settings.js";
import { allModels, contextLength, expertOf, isOnServer, modelOf } from "../experts/experts.js";
import { choiceOf } from "../tools/choice.js";
import { attachedDocuments } from "./attachments.js";
import { contextOf } from "./chunks.js";
import { documentsOf, historyOf, imagesOf } from "./history.js";
import { conversation, isRunning, on } from "./session.js";

const pause = 400, timeout = 30_000;   // ms without a key before the router is asked, and for its answer
const usualAnswer = 2048, bytesPerToken = 4, maxError = 8;   // the guess from bytes is not off by more than this factor
const numbers = new Intl.NumberFormat("en");
const counted = new WeakMap();   // document -> { model, name, tokens, isGuess, isHuge }, so that it is uploaded once
let timer = 0, frame = 0, counts = 0;
let used = 0, files = [];
let isStale = false, hasFailed = false;   // the count is of another text than the running answer's; the router could not count

export function startMeter() {
  $("question").addEventListener("input", later);
  for (const event of ["opened", "changed", "ended"]) on(event, () => { isStale = true; later(); });
  on("started", () => { used = Math.max(used + fit(used, files).tokens, estimate()); files = []; isStale = false; counts++; draw(); });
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

/** Returns whether the attached files fit. */
export async function recount() {
  if (isRunning() && !isStale) return true;
  isStale = hasFailed = false;
  const mine = ++counts, request = requestOf();
  const isGone = allModels().length > 0 && !modelOf(request.model) && !expertOf(request.model);
  const canCount = !isGone && !isOnServer(request.model) && !modelOf(request.model)?.consensus;   // else only the model that answers can
  const [history, ...sizes] = await Promise.all([
    canCount ? countHistory(request).catch(error => { hasFailed = !(error.status < 500); return estimate(); }) : estimate(),
    ...attachedDocuments().map(file => countFile(file, request.model, canCount)),
  ]);
  if (mine === counts) [used, files] = [history, sizes];
  draw();
  return fit(history, sizes).tooLong.length === 0;
}

/** The last usage, and a guess for what follows it. An answer that was interrupted has no usage. */
function estimate() {
  const { messages } = conversation(), last = messages.findLastIndex(message => message.usage);
  const bytes = new Blob(messages.slice(last + 1).map(({ content }) => content)).size;
  return (contextOf(messages[last]) ?? 0) + Math.ceil(bytes / bytesPerToken);
}

const tokenize = async body => (await (await post("/v1/tokenize", body, AbortSignal.timeout(timeout))).json()).count;

/**
 * Files are not uploaded at every pause in typing, and only the router has the descriptions of its tools.
 * The last answer's usage has their tokens, so only what follows it is counted.
 */
async function countHistory({ model, system, tools }) {
  const unsent = Math.ceil(new Blob([$("question").value.trim()]).size / bytesPerToken);
  const all = conversation().messages, measured = all.findLastIndex(message => message.usage);
  const last = imagesOf(all).length > 0 || documentsOf(all).length > 0 || all[measured]?.context ? measured : -1;
  const history = historyOf(all.slice(last + 1), last < 0 ? system : ""), messages = history.map(({ images, documents, ...message }) => message);
  const request = { model, messages, tools: last < 0 ? tools : undefined, add_generation_prompt: false };
  const tokens = (contextOf(all[last]) ?? 0) + (messages.length ? await tokenize(request) : 0) + unsent;
  return tokens + fit(tokens, await Promise.all(documentsOf(history).map(file => countFile(file, model, true)))).tokens;
}

async function countFile(file, model, canCount) {
  if (counted.get(file)?.model === model) return counted.get(file);
  const { name, text } = file, size = { model, name, tokens: Math.ceil(new Blob([text]).size / bytesPerToken), isGuess: true };
  size.isHuge = size.tokens > contextLength(model) * maxError;
  try {
    if (canCount && !size.isHuge) Object.assign(size, { tokens: await tokenize({ model, text }), isGuess: false });
  } catch (error) {
    size.isHuge = error.status === 413;
  }
  if (size.isHuge || !size.isGuess) counted.set(file, size);
  return size;
}

/** The tokens of the files that fit after a history, and the files that the router will search instead. It follows the router's FileRoom. */
function fit(history, sizes) {
  const limit = contextLength($("model").value), { servers, search, collections } = choiceOf(conversation()) ?? {};
  const reserved = Math.min(Math.max(usualAnswer, limit / 8), limit / 4) + (servers?.length || search || collections?.length ? limit / 4 : 0);
  const room = limit ? Math.max(limit - reserved - history, limit / 2) : Infinity;   // old messages give way
  const found = { tokens: 0, tooLong: [] };
  for (const size of sizes)
    if (found.tokens + size.tokens > room) found.tooLong.push(size); else found.tokens += size.tokens;
  return found;
}

function noticeOf(tooLong) {
  const names = new Intl.ListFormat("en").format(tooLong.map(({ name }) => name));
  const doubt = tooLong.some(({ isGuess, isHuge }) => isGuess && !isHuge) ? "probably " : "";
  return names && `${names} ${doubt}will not fit the model's context. The mesh will search ${tooLong.length > 1 ? "them" : "it"} for your question, `
    + "and the model will read only the passages that match best.";
}

function draw() {
  const limit = contextLength($("model").value), { tokens, tooLong } = fit(used, files), total = used + tokens;
  set($("too-long"), noticeOf(tooLong));
  $("meter").hidden = !limit;
  if (!limit) return;
  const text = `${numbers.format(total)} of ${numbers.format(limit)} tokens`;
  $("meter").style.setProperty("--share", `${Math.min(100, total / limit * 100)}%`);
  $("meter").classList.toggle("full", total >= limit * 0.9);
  set($("meter-text"), text);
  Object.assign($("meter"), { ariaValueNow: Math.min(total, limit), ariaValueMax: limit, ariaValueText: text });
}
