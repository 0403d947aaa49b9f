// Has the model read the conversation and the attached files while the question is typed. The text in the box is never sent.

import { isOnServer, modelOf } from "../experts/experts.js";
import { post } from "../page/client.js";
import { $ } from "../page/dom.js";
import { choiceOf } from "../tools/choice.js";
import { attachedDocuments, attachedImages } from "./attachments.js";
import { documentsOf, imagesOf, withFiles } from "./history.js";
import { recount } from "./meter.js";
import { requestFor } from "./request.js";
import { conversation, isRunning, on } from "./session.js";

const pause = 300;   // ms, so that nothing is read for a chat that is only passed
const minCharacters = 1000;   // fewer are read in a moment anyway
let timer = 0, reading = null;
let isChosen = false;   // then the model may have to be loaded, which is worth it for any text

export function startReadingAhead() {
  on("opened", later);
  document.addEventListener("attachments", later);
  $("model").addEventListener("input", () => { isChosen = true; later(); });
  // The model has cached such an answer with its reasoning, or with an empty block for it. The next prompt has neither.
  on("ended", ({ message, request, failure }) => { if (!failure && (message.thought || request.enable_thinking === false)) later(); });
  on("started", () => { isChosen = false; stop(); });
}

function stop() {
  clearTimeout(timer);
  reading?.abort();
}

function later() {
  stop();
  timer = setTimeout(() => read().catch(() => { /* the question will say itself what is wrong */ }), pause);
}

async function read() {
  const name = $("model").value, chat = conversation(), wasChosen = isChosen;
  isChosen = false;
  if (isRunning() || isOnServer(name) || modelOf(name)?.consensus) return;
  const images = attachedImages(), answer = { role: "assistant", content: "", picked: choiceOf(chat) };
  // A question with a file or an image is told even without a text. One with neither must be added.
  const question = { role: "user", content: "", documents: attachedDocuments(), ...(images.length > 0 && { images }) };
  const request = requestFor({ id: chat.id, messages: [...chat.messages, question, answer] }, answer);
  if (images.length + question.documents.length === 0) request.messages.push({ role: "user", content: "" });
  const characters = [...request.messages, ...documentsOf(request.messages)]
    .reduce((sum, { content, text }) => sum + ((content ?? text)?.length ?? 0), 0);
  if (!wasChosen && characters < minCharacters && imagesOf(request.messages).length === 0) return;
  const { signal } = reading = new AbortController();
  // What the model reads of a file that does not fit depends on the question.
  if ((!wasChosen && chat.messages.at(-1)?.searched) || (question.documents.length > 0 && !await recount())) return;
  const body = { ...request, messages: await withFiles(request.messages), mesh: { ...request.mesh, detach: undefined, read_ahead: true } };
  await (await post("/v1/chat/completions", body, signal)).text();
}
