// How much of the context the conversation takes, the question in the box included.

import { post } from "../page/client.js";
import { $ } from "../page/dom.js";
import { requestOf } from "../settings/settings.js";
import { contextLength, isOnServer, modelOf } from "../experts/experts.js";
import { historyOf, imagesOf } from "./history.js";
import { conversation, isRunning, on } from "./session.js";

const pause = 400;   // ms without a key before the router is asked
let counting = null;
let timer = 0;
let used = 0;

export function startMeter() {
  $("question").addEventListener("input", later);
  for (const event of ["opened", "ended"]) on(event, later);
  on("grew", ({ message, tokens }) => {
    used = message.usage?.total_tokens ?? used + tokens.length;
    draw();
  });
  document.addEventListener("experts", draw);
  document.addEventListener("settings", later);
  later();
}

function later() {
  clearTimeout(timer);
  timer = setTimeout(recount, pause);
}

async function recount() {
  if (isRunning()) return;
  counting?.abort();
  counting = new AbortController();
  const draft = $("question").value.trim();
  const { model, system, tools } = requestOf();
  if (isOnServer(model) || modelOf(model)?.consensus) {
    used = conversation().messages.findLast(message => message.usage)?.usage.total_tokens ?? 0;   // only the model that answers can count
    return draw();
  }
  // Images are not uploaded at every pause in typing. The last answer's usage has their tokens, so only what follows it is counted.
  const all = [...conversation().messages, ...(draft ? [{ role: "user", content: draft }] : [])];
  const last = imagesOf(all).length > 0 ? all.findLastIndex(message => message.usage) : -1;
  const messages = historyOf(all.slice(last + 1), last < 0 ? system : "").map(({ images, ...message }) => message);
  const request = { model, messages, tools: last < 0 ? tools : undefined, add_generation_prompt: draft !== "" };
  try {
    used = (all[last]?.usage.total_tokens ?? 0) + (messages.length ? (await (await post("/v1/tokenize", request, counting.signal)).json()).count : 0);
    draw();
  } catch (error) {
    if (error.name !== "AbortError") $("meter").hidden = true;   // no expert is there yet, or the key is missing: the status says so
  }
}

function draw() {
  const limit = contextLength(requestOf().model);
  $("meter").hidden = !limit;
  if (!limit) return;
  const text = `${used.toLocaleString("en")} of ${limit.toLocaleString("en")} tokens`;
  $("meter").style.setProperty("--share", `${Math.min(100, used / limit * 100)}%`);
  $("meter").classList.toggle("full", used >= limit * 0.9);
  $("meter-text").textContent = text;
  Object.assign($("meter"), { ariaValueNow: Math.min(used, limit), ariaValueMax: limit, ariaValueText: text });
}
