// What the model is shown of a conversation.

import { dataUrlOf } from "../images/files.js";
import { checkTotal } from "../images/read.js";
import { tellRounds, wireOf, withoutFileSearches } from "../tools/rounds.js";
import { partOf } from "./documents.js";

/** An answer that was cut off inside of a call has none that could be told. */
const callsOf = message => message.finish === "tool_calls" ? message.calls ?? [] : [];

const hasText = message => message.content !== "" || message.images?.length > 0 || message.documents?.length > 0 || callsOf(message).length > 0;

/** What the page shows of an answer and later requests lack, besides the reasoning before a text. Empty if there is nothing. */
export const untoldOf = message => message.calls?.length > callsOf(message).length ? "The model does not get this unfinished call with later questions."
  : message.thought && !hasText(message) ? "The model does not get this reasoning with later questions." : "";

/** The system prompt and every question, also one that got no answer, and the answers with their calls and results. */
export function historyOf(messages, system) {
  const question = messages.findLastIndex(({ role }) => role === "user");
  const told = messages.flatMap((message, i) =>
    [...tellRounds(i < question ? withoutFileSearches(message) : message), ...hasText(message) ? tell(message) : []]);
  return [...(system ? [{ role: "system", content: system }] : []), ...told];
}

export const imagesOf = messages => messages.flatMap(message => message.images ?? []);

export const documentsOf = messages => messages.flatMap(message => message.documents ?? []);

/** A history as it is sent: each question's images and documents, and then its text. */
export function withFiles(history) {
  checkTotal(imagesOf(history));
  return Promise.all(history.map(async ({ images = [], documents = [], ...message }) => {
    const pictures = (await Promise.all(images.map(dataUrlOf))).map(url => ({ type: "image_url", image_url: { url } }));
    const parts = [...pictures, ...await Promise.all(documents.map(partOf))];
    if (parts.length === 0) return message;
    return { ...message, content: message.content ? [...parts, { type: "text", text: message.content }] : parts };
  }));
}

function tell(message) {
  const { role, content, images, documents } = message;
  const calls = callsOf(message);
  if (calls.length === 0) return [{ role, content, images, documents }];
  const results = calls.filter(call => call.result !== undefined);
  return [
    { role, content, tool_calls: calls.map(wireOf) },
    ...results.map(call => ({ role: "tool", tool_call_id: call.id, content: call.result })),
  ];
}
